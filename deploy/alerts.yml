# Prometheus alerting rules for mts. They need the jobs of prometheus.yml. See docs/guides/monitoring.md.
groups:
  - name: mts
    rules:
      - alert: MtsScrapeFailing
        expr: up{job=~"minio-job.*"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}.
          action: Check that the server runs, and that the bearer token of job {{ $labels.job }} is valid.

      # The next two rules cover every check of docs/reference/checks.md that the server evaluates: nodes, drives, quorum,
      # space, lost versions, clocks, certificates, replication and more. Route or silence them by the label `check`.
      - alert: MtsCheckCritical
        expr: max by (job, check) (mts_health_check{severity="critical"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The health check {{ $labels.check }} has found a critical problem.
          action: Run `mts cluster status ALIAS` for the cause and the next step.

      - alert: MtsCheckWarning
        expr: max by (job, check) (mts_health_check{severity!="critical"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The health check {{ $labels.check }} has found a problem, or could not run.
          action: Run `mts cluster status ALIAS` for the cause and the next step.

      # These two cannot wait for five minutes.
      - alert: MtsWriteQuorumLost
        expr: min by (job, pool, set) (minio_cluster_health_erasure_set_status) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Erasure set {{ $labels.set }} of pool {{ $labels.pool }} rejects writes.
          action: Run `mts cluster status ALIAS` to see which drives are offline, read-only or full.

      - alert: MtsVersionsLost
        expr: max by (job) (mts_cluster_lost_versions) > 0
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} object versions are lost.'
          action: Run `mts cluster losses ALIAS`, and restore them before your backups expire.

      - alert: MtsNoDriveTolerance
        # Sets of one or two drives have no tolerance even when they are healthy. A cordoned node's absence is expected.
        expr: >-
          min by (job, pool, set) (mts_erasure_set_write_tolerance) == 0
          and max by (job, pool, set) (mts_erasure_set_degraded) == 1
          unless max by (job, pool, set) (mts_erasure_set_in_maintenance) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Erasure set {{ $labels.set }} of pool {{ $labels.pool }} will reject writes if one more drive fails.
          action: Run `mts cluster status ALIAS` and repair the drives or links that it names.

      - alert: MtsMissedWritesNotHealed
        expr: max by (job, server, drive) (mts_drive_missed_writes) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Drive {{ $labels.drive }} of {{ $labels.server }} still lacks {{ $value }} writes.
          action: Run `mts heal ALIAS` to see what blocks healing.

      - alert: MtsRebuildStalled
        expr: >-
          max by (job, server, drive) (mts_drive_rebuilding) == 1
          unless on (job, server) changes(mts_drive_rebuild_versions_done[30m]) > 0
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: The rebuild of drive {{ $labels.drive }} of {{ $labels.server }} makes no progress.
          action: Run `mts heal ALIAS` to see what blocks it.

      - alert: MtsRebuildNotFinished
        expr: max by (job, server, drive) (mts_drive_rebuilding) == 1
        for: 24h
        labels:
          severity: warning
        annotations:
          summary: Drive {{ $labels.drive }} of {{ $labels.server }} has been rebuilding for more than a day.
          action: Run `mts heal ALIAS` for the time left and for failed objects.

      - alert: MtsBucketQuotaNearlyReached
        expr: max by (job, bucket) (minio_bucket_usage_total_bytes / minio_bucket_quota_total_bytes) > 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Bucket {{ $labels.bucket }} uses {{ $value | humanizePercentage }} of its quota.
          action: Delete objects, or raise the quota with `mts quota set`.

      - alert: MtsServerErrors
        expr: >-
          sum by (job, server) (rate(minio_s3_requests_5xx_errors_total[5m]))
            / sum by (job, server) (rate(minio_s3_requests_total[5m])) > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | humanizePercentage }} of the S3 requests to {{ $labels.server }} fail with a 5xx status.'
          action: Run `mts admin trace --errors ALIAS` and `mts admin logs ALIAS`.

      - alert: MtsHealingFailed
        expr: sum by (job, server) (increase(minio_heal_objects_errors_total[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.server }} could not heal some objects in the last hour.'
          action: Run `mts heal ALIAS` to list them.

      - alert: MtsEventsDropped
        expr: sum by (job, server, target_name, target_id) (increase(mts_target_dropped_events_total[1h])) > 0
        labels:
          severity: critical
        annotations:
          summary: Events for the target {{ $labels.target_name }}:{{ $labels.target_id }} were lost in the last hour.
          action: Bring the target back, or raise its queue limit.
