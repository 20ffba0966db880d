# Build from the repository root: docker build -f deploy/Dockerfile -t mts .
# A test compares this version with .node-version.
FROM node:24.24.1-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
# Dependencies get their own layer. Scripts are skipped because the build needs the sources.
RUN npm ci --ignore-scripts
COPY . .
RUN npm run build:package \
 && npm run release:files \
 && install -D release/mts-linux-* /opt/mts/mts \
 && cp LICENSE release/THIRD-PARTY-LICENSES release/sbom-* /opt/mts

FROM debian:bookworm-slim
LABEL org.opencontainers.image.title="mts" \
      org.opencontainers.image.description="S3 server on MinIO's drive format, and its operations toolkit" \
      org.opencontainers.image.licenses="Apache-2.0"
# Health checks written for MinIO's image call curl. Debian removes old versions, so none is pinned.
# hadolint ignore=DL3008
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates curl \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /opt/mts /opt/mts
COPY deploy/docker-entrypoint.sh /usr/bin/docker-entrypoint.sh
COPY deploy/minio.sh /usr/bin/minio
# The executable acts as the command whose name it is started with. Scripts written for MinIO's image expect sh to be
# bash. New volumes inherit the mode of these directories, so that any user can write to them.
RUN chmod 755 /usr/bin/docker-entrypoint.sh /usr/bin/minio \
 && ln -s mts /opt/mts/minio \
 && ln -s /opt/mts/mts /usr/local/bin/mts \
 && ln -s /opt/mts/mts /usr/bin/mc \
 && ln -sf bash /usr/bin/sh \
 && install -d -m 777 /data /data1 /data2 \
 && install -d -o 1000 -g 1000 /config /config/.minio /config/.minio/certs
ENV MC_CONFIG_DIR=/tmp/.mc
# The default credentials work only through the container's own localhost, not through a published port.
ENV MTS_REQUIRE_CREDENTIALS=on
# There is no USER: volumes that MinIO's image wrote belong to root. Any other user works with volumes that it owns.
VOLUME ["/data"]
EXPOSE 9000
ENTRYPOINT ["/usr/bin/docker-entrypoint.sh"]
CMD ["server"]
