# Scrape jobs for alerts.yml and grafana-dashboard.json. See docs/guides/monitoring.md.
# Any node reports on the whole cluster, so the target is the load balancer or one node.
global:
  scrape_interval: 30s
  evaluation_interval: 30s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: minio-job
    metrics_path: /minio/v2/metrics/cluster
    # Contains the token that `mts admin prometheus generate ALIAS` prints.
    bearer_token_file: mts.token
    static_configs:
      - targets: ['localhost:9000']

  - job_name: minio-job-bucket
    metrics_path: /minio/v2/metrics/bucket
    bearer_token_file: mts.token
    static_configs:
      - targets: ['localhost:9000']
