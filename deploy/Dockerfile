# Build from the repository root: docker build -f deploy/Dockerfile -t mts .
FROM node:22-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
# Dependencies get their own layer. Scripts are skipped because the build needs the sources.
RUN npm ci --ignore-scripts
COPY . .
RUN npm run build && npm prune --omit=dev --ignore-scripts

FROM node:22-bookworm-slim
LABEL org.opencontainers.image.title="mts" \
      org.opencontainers.image.description="S3 server on MinIO's drive format, and its operations toolkit" \
      org.opencontainers.image.licenses="Apache-2.0"
WORKDIR /opt/mts
COPY --from=build /build/package.json /build/oclif.manifest.json /build/LICENSE ./
COPY --from=build /build/bin ./bin
COPY --from=build /build/deploy/health.cjs ./deploy/health.cjs
COPY --from=build /build/dist ./dist
COPY --from=build /build/node_modules ./node_modules
# Volumes inherit the owner of these directories. For TLS, put public.crt and private.key in /config/.minio/certs.
RUN ln -s /opt/mts/bin/run.js /usr/local/bin/mts \
 && mkdir -p /data1 /data2 /config/.minio/certs \
 && chown -R node:node /data1 /data2 /config
ENV HOME=/config \
    NODE_ENV=production \
    MINIO_VOLUMES=/data1
# The user "node", as a numeric ID so that Kubernetes can verify runAsNonRoot.
USER 1000:1000
VOLUME ["/data1", "/data2", "/config"]
EXPOSE 9000
# Liveness only: a node that is waiting for its peers must not be restarted.
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 CMD ["node", "/opt/mts/deploy/health.cjs"]
ENTRYPOINT ["mts"]
CMD ["server"]
