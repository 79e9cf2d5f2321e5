# Alerts for chronik. Each has a section in docs/troubleshooting.md. A Prometheus job is taken to be one cluster.
# The Helm chart has a copy of packaging/prometheus/alerts.yml in its folder `files`; keep the two equal.
groups:
  - name: chronik
    rules:
      - alert: ChronikNodeDown
        expr: max by (job) (chronik_cluster_brokers - chronik_cluster_live_brokers) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A node of {{ $labels.job }} is down or cut off'
          runbook: docs/troubleshooting.md#chroniknodedown
      - alert: ChronikScrapeFailing
        expr: up{job=~".*chronik.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped'
          runbook: docs/troubleshooting.md#chronikscrapefailing
      - alert: ChronikOfflinePartitions
        expr: max by (job) (chronik_cluster_offline_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Partitions of {{ $labels.job }} have no leader'
          runbook: docs/troubleshooting.md#chronikofflinepartitions
      - alert: ChronikUnderMinIsr
        expr: max by (job) (chronik_cluster_under_min_isr_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Partitions of {{ $labels.job }} reject acks=all'
          runbook: docs/troubleshooting.md#chronikunderminisr
      - alert: ChronikUnderReplicated
        expr: max by (job) (chronik_cluster_under_replicated_partitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Replicas of {{ $labels.job }} are not in sync'
          runbook: docs/troubleshooting.md#chronikunderreplicated
      - alert: ChronikNoMetadataLeader
        expr: max by (job) (chronik_cluster_metadata_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The metadata of {{ $labels.job }} has no leader'
          runbook: docs/troubleshooting.md#chroniknometadataleader
      - alert: ChronikReplicaFault
        expr: max by (job, kind) (chronik_cluster_health_reasons{kind=~"failed_disk|full_disk|hung_disk|refused_writes|store_offline|stuck|unreadable_tier"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} reports {{ $labels.kind }}'
          runbook: docs/troubleshooting.md#chronikreplicafault
      - alert: ChronikDiskAlmostFull
        # The store "default" is on the disk of the data directory, which every node reports.
        expr: >-
          chronik_disk_available_bytes / chronik_disk_total_bytes < 0.15
          or chronik_store_available_bytes{store!="default"} / chronik_store_total_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ with $labels.store }}store {{ . }} on {{ end }}{{ $labels.instance }} is more than 85 % full'
          runbook: docs/troubleshooting.md#chronikdiskalmostfull
      - alert: ChronikDiskFillingUp
        expr: >-
          predict_linear(chronik_disk_available_bytes[30m], 4 * 3600) < 0
          or predict_linear(chronik_store_available_bytes{store!="default"}[30m], 4 * 3600) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ with $labels.store }}store {{ . }} on {{ end }}{{ $labels.instance }} will be full within four hours'
          runbook: docs/troubleshooting.md#chronikdiskfillingup
      - alert: ChronikFrequentElections
        expr: count by (job) (sum by (job, topic, partition) (increase(chronik_raft_election_count{partition!=""}[10m])) > 5)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Leaders of {{ $labels.job }} change often'
          runbook: docs/troubleshooting.md#chronikfrequentelections
      - alert: ChronikSlowCommits
        expr: histogram_quantile(0.99, rate(chronik_raft_commit_latency_ms_bucket[5m])) > 500
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Commits on {{ $labels.instance }} take more than 500 ms'
          runbook: docs/troubleshooting.md#chronikslowcommits
      - alert: ChronikRequestErrors
        expr: sum by (job, error) (rate(chronik_request_errors_total{error=~"UNKNOWN_SERVER_ERROR|KAFKA_STORAGE_ERROR|REQUEST_TIMED_OUT|CORRUPT_MESSAGE"}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Clients of {{ $labels.job }} get {{ $labels.error }}'
          runbook: docs/troubleshooting.md#chronikrequesterrors
      - alert: ChronikConsumerLagGrowing
        expr: max by (job, group, topic) (chronik_consumer_group_lag > 1000 and deriv(chronik_consumer_group_lag[15m]) > 0)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} falls behind on {{ $labels.topic }}'
          runbook: docs/troubleshooting.md#chronikconsumerlaggrowing
      - alert: ChronikConsumerNeverCommits
        expr: max by (job, group, topic) (chronik_consumer_group_uncommitted_records > 1000)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has committed nothing for partitions of {{ $labels.topic }}'
          runbook: docs/troubleshooting.md#chronikconsumernevercommits
      - alert: ChronikConsumerMissedRecords
        # The count is kept, so only its growth alerts.
        expr: >-
          max by (job, group, topic) (max_over_time(chronik_consumer_group_missed_records[15m]))
          unless max by (job, group, topic) (max_over_time(chronik_consumer_group_missed_records[15m]))
          <= max by (job, group, topic) (max_over_time(chronik_consumer_group_missed_records[1h] offset 15m))
        labels: {severity: warning}
        annotations:
          summary: 'Records of {{ $labels.topic }} were deleted before group {{ $labels.group }} had read them'
          runbook: docs/troubleshooting.md#chronikconsumermissedrecords
      - alert: ChronikArchiveFailing
        expr: avg_over_time(chronik_raft_snapshot_sink_failing[5m]) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot use its snapshot sink'
          runbook: docs/troubleshooting.md#chronikarchivefailing
      - alert: ChronikDatacenterLagging
        expr: min by (job, datacenter) (chronik_datacenter_lag_seconds) > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Datacenter {{ $labels.datacenter }} lacks records that are over a minute old'
          runbook: docs/troubleshooting.md#chronikdatacenterlagging
      - alert: ChronikLinkStuck
        expr: max by (job) (chronik_cluster_health_conditions{kind="link_stuck"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A link of {{ $labels.job }} cannot copy'
          runbook: docs/troubleshooting.md#chroniklinkstuck
      - alert: ChronikLinkLagging
        expr: max by (job, link) (chronik_link_lag_seconds > 60 or chronik_link_group_lag_seconds > 60)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Link {{ $labels.link }} lacks records or group offsets that are over a minute old'
          runbook: docs/troubleshooting.md#chroniklinklagging
      - alert: ChronikCertificateExpiring
        expr: chronik_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of {{ $labels.listener }} on {{ $labels.instance }} expires within a week'
          runbook: docs/troubleshooting.md#chronikcertificateexpiring
      - alert: ChronikDependencyFailing
        expr: max by (job, kind) (chronik_cluster_health_conditions{alert="ChronikDependencyFailing"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} reports {{ $labels.kind }}'
          runbook: docs/troubleshooting.md#chronikdependencyfailing
      - alert: ChronikUnhealthy
        expr: max by (job, kind) (chronik_cluster_health_conditions{alert="ChronikUnhealthy"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} reports {{ $labels.kind }}'
          runbook: docs/troubleshooting.md#chronikunhealthy
      - alert: ChronikHealthWarning
        expr: max by (job, kind) (chronik_cluster_health_conditions{alert="ChronikHealthWarning"}) > 0
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} reports {{ $labels.kind }}'
          runbook: docs/troubleshooting.md#chronikhealthwarning
