# Three nodes with two drives each behind nginx. See docs/guides/deployment.md.
x-node: &node
  # Each node gets an image name of its own, because concurrent builds of one name can fail. They share all layers.
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  environment:
    MINIO_VOLUMES: http://node{1...3}:9000/data{1...2}
    MINIO_ROOT_USER: ${MINIO_ROOT_USER:?choose at least 3 characters}
    MINIO_ROOT_PASSWORD: ${MINIO_ROOT_PASSWORD:?choose at least 8 characters}
    MTS_APPLY_FILE: /etc/mts/storage.yaml
    MTS_TRUSTED_PROXIES: 172.29.90.2
  networks:
    - mts
  user: '1000:1000'
  restart: unless-stopped
  # Liveness only: a node that is waiting for its peers must not be restarted.
  healthcheck:
    test:
      - CMD-SHELL
      - curl -fsk https://127.0.0.1:9000/minio/health/live || curl -fs http://127.0.0.1:9000/minio/health/live
    interval: 10s
    timeout: 5s
    start_period: 30s
    retries: 3
  # Covers 30 s for requests in flight (MINIO_SHUTDOWN_TIMEOUT) and the cleanup of completed writes.
  stop_grace_period: 60s
  ulimits:
    nofile: 1048576
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true

name: mts

services:
  balancer:
    image: nginx:1.28-alpine
    depends_on:
      - node1
      - node2
      - node3
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf:ro
    ports:
      - '0.0.0.0:9000:80'
    networks:
      mts:
        # A fixed address, so that the nodes can trust the forwarded headers of this container only.
        ipv4_address: 172.29.90.2
    restart: unless-stopped
    healthcheck:
      test: [CMD, wget, -qO/dev/null, http://127.0.0.1/minio/health/live]
      interval: 10s
      timeout: 5s
      retries: 3

  node1:
    volumes:
      - node1-data1:/data1
      - node1-data2:/data2
      - node1-config:/config
      - ./storage.yaml:/etc/mts/storage.yaml:ro
    <<: *node

  node2:
    volumes:
      - node2-data1:/data1
      - node2-data2:/data2
      - node2-config:/config
      - ./storage.yaml:/etc/mts/storage.yaml:ro
    <<: *node

  node3:
    volumes:
      - node3-data1:/data1
      - node3-data2:/data2
      - node3-config:/config
      - ./storage.yaml:/etc/mts/storage.yaml:ro
    <<: *node

networks:
  mts:
    ipam:
      config:
        - subnet: 172.29.90.0/24
          ip_range: 172.29.90.128/25

volumes:
  node1-config:
  node1-data1:
  node1-data2:
  node2-config:
  node2-data1:
  node2-data2:
  node3-config:
  node3-data1:
  node3-data2:
