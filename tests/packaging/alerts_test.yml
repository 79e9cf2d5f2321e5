# For `promtool test rules`. Every fault begins at minute 20: each alert is silent before, and fires after.
rule_files: [../../packaging/prometheus/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_brokers{job="chronik",instance="n1"}', values: 3x80}
      - {series: 'chronik_cluster_live_brokers{job="chronik",instance="n1"}', values: 3x19 2x60}
    alert_rule_test:
      - {alertname: ChronikNodeDown, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikNodeDown
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik}
            exp_annotations: {summary: 'A node of chronik is down or cut off', runbook: 'docs/troubleshooting.md#chroniknodedown'}
  - interval: 1m
    input_series:
      - {series: 'up{job="chronik",instance="n1"}', values: 1x19 0x60}
    alert_rule_test:
      - {alertname: ChronikScrapeFailing, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikScrapeFailing
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, instance: n1}
            exp_annotations: {summary: 'n1 cannot be scraped', runbook: 'docs/troubleshooting.md#chronikscrapefailing'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_offline_partitions{job="chronik",instance="n1"}', values: 0x19 4x60}
    alert_rule_test:
      - {alertname: ChronikOfflinePartitions, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikOfflinePartitions
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronik}
            exp_annotations: {summary: 'Partitions of chronik have no leader', runbook: 'docs/troubleshooting.md#chronikofflinepartitions'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_under_min_isr_partitions{job="chronik",instance="n1"}', values: 0x19 4x60}
    alert_rule_test:
      - {alertname: ChronikUnderMinIsr, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikUnderMinIsr
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronik}
            exp_annotations: {summary: 'Partitions of chronik reject acks=all', runbook: 'docs/troubleshooting.md#chronikunderminisr'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_under_replicated_partitions{job="chronik",instance="n1"}', values: 0x19 4x60}
    alert_rule_test:
      - {alertname: ChronikUnderReplicated, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikUnderReplicated
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik}
            exp_annotations: {summary: 'Replicas of chronik are not in sync', runbook: 'docs/troubleshooting.md#chronikunderreplicated'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_metadata_has_leader{job="chronik",instance="n1"}', values: 1x19 0x60}
    alert_rule_test:
      - {alertname: ChronikNoMetadataLeader, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikNoMetadataLeader
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronik}
            exp_annotations: {summary: 'The metadata of chronik has no leader', runbook: 'docs/troubleshooting.md#chroniknometadataleader'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_health_reasons{kind="full_disk",job="chronik",instance="n1"}', values: _x20 2x60}
    alert_rule_test:
      - {alertname: ChronikReplicaFault, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikReplicaFault
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronik, kind: full_disk}
            exp_annotations: {summary: 'chronik reports full_disk', runbook: 'docs/troubleshooting.md#chronikreplicafault'}
  - interval: 1m
    input_series:
      - {series: 'chronik_disk_total_bytes{job="chronik",instance="n1"}', values: 100x80}
      - {series: 'chronik_disk_available_bytes{job="chronik",instance="n1"}', values: 50x19 10x60}
      - {series: 'chronik_store_total_bytes{store="default",job="chronik",instance="n1"}', values: 100x80}
      - {series: 'chronik_store_total_bytes{store="nvme",job="chronik",instance="n1"}', values: 100x80}
      - {series: 'chronik_store_available_bytes{store="default",job="chronik",instance="n1"}', values: 50x19 10x60}
      - {series: 'chronik_store_available_bytes{store="nvme",job="chronik",instance="n1"}', values: 50x19 10x60}
    alert_rule_test:
      - {alertname: ChronikDiskAlmostFull, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikDiskAlmostFull
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, instance: n1}
            exp_annotations: {summary: 'The disk of n1 is more than 85 % full', runbook: 'docs/troubleshooting.md#chronikdiskalmostfull'}
          - exp_labels: {severity: warning, job: chronik, instance: n1, store: nvme}
            exp_annotations: {summary: 'The disk of store nvme on n1 is more than 85 % full', runbook: 'docs/troubleshooting.md#chronikdiskalmostfull'}
  - interval: 1m
    input_series:
      - {series: 'chronik_disk_available_bytes{job="chronik",instance="n1"}', values: 1000x19 1000-10x60}
      - {series: 'chronik_store_available_bytes{store="default",job="chronik",instance="n1"}', values: 1000x19 1000-10x60}
      - {series: 'chronik_store_available_bytes{store="nvme",job="chronik",instance="n1"}', values: 1000x19 1000-10x60}
    alert_rule_test:
      - {alertname: ChronikDiskFillingUp, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikDiskFillingUp
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, instance: n1}
            exp_annotations: {summary: 'The disk of n1 will be full within four hours', runbook: 'docs/troubleshooting.md#chronikdiskfillingup'}
          - exp_labels: {severity: warning, job: chronik, instance: n1, store: nvme}
            exp_annotations: {summary: 'The disk of store nvme on n1 will be full within four hours', runbook: 'docs/troubleshooting.md#chronikdiskfillingup'}
  - interval: 1m
    input_series:
      - {series: 'chronik_raft_election_count{topic="t",partition="0",job="chronik",instance="n1"}', values: 1x19 1+1x60}
    alert_rule_test:
      - {alertname: ChronikFrequentElections, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikFrequentElections
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik}
            exp_annotations: {summary: 'Leaders of chronik change often', runbook: 'docs/troubleshooting.md#chronikfrequentelections'}
  - interval: 1m
    input_series:
      - {series: 'chronik_raft_commit_latency_ms_bucket{le="500",job="chronik",instance="n1"}', values: 0+60x19 1140x60}
      - {series: 'chronik_raft_commit_latency_ms_bucket{le="1000",job="chronik",instance="n1"}', values: 0+60x80}
      - {series: 'chronik_raft_commit_latency_ms_bucket{le="+Inf",job="chronik",instance="n1"}', values: 0+60x80}
    alert_rule_test:
      - {alertname: ChronikSlowCommits, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikSlowCommits
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, instance: n1}
            exp_annotations: {summary: 'Commits on n1 take more than 500 ms', runbook: 'docs/troubleshooting.md#chronikslowcommits'}
  - interval: 1m
    input_series:
      - {series: 'chronik_request_errors_total{api="Produce",error="KAFKA_STORAGE_ERROR",job="chronik",instance="n1"}', values: 0x19 0+60x60}
    alert_rule_test:
      - {alertname: ChronikRequestErrors, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikRequestErrors
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, error: KAFKA_STORAGE_ERROR}
            exp_annotations: {summary: 'Clients of chronik get KAFKA_STORAGE_ERROR', runbook: 'docs/troubleshooting.md#chronikrequesterrors'}
  - interval: 1m
    input_series:
      - {series: 'chronik_consumer_group_lag{group="g",topic="t",job="chronik",instance="n1"}', values: 0x19 2000+100x60}
    alert_rule_test:
      - {alertname: ChronikConsumerLagGrowing, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikConsumerLagGrowing
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, group: g, topic: t}
            exp_annotations: {summary: 'Group g falls behind on t', runbook: 'docs/troubleshooting.md#chronikconsumerlaggrowing'}
  - interval: 1m
    input_series:
      - {series: 'chronik_consumer_group_uncommitted_records{group="g",topic="t",job="chronik",instance="n1"}', values: 5000x60}
    alert_rule_test:
      - {alertname: ChronikConsumerNeverCommits, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikConsumerNeverCommits
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, group: g, topic: t}
            exp_annotations: {summary: 'Group g has committed nothing for partitions of t', runbook: 'docs/troubleshooting.md#chronikconsumernevercommits'}
  - interval: 1m
    input_series:
      - {series: 'chronik_consumer_group_missed_records{group="g",topic="t",job="chronik",instance="n1"}', values: _x10 7x60}
    alert_rule_test:
      - {alertname: ChronikConsumerMissedRecords, eval_time: 9m, exp_alerts: []}
      - {alertname: ChronikConsumerMissedRecords, eval_time: 40m, exp_alerts: []}
      - alertname: ChronikConsumerMissedRecords
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, group: g, topic: t}
            exp_annotations:
              summary: 'Records of t were deleted before group g had read them'
              runbook: 'docs/troubleshooting.md#chronikconsumermissedrecords'
  - interval: 1m
    input_series:
      - {series: 'chronik_raft_snapshot_sink_failing{job="chronik",instance="n1"}', values: 0x9 1 0x8 1x60}
    alert_rule_test:
      - {alertname: ChronikArchiveFailing, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikArchiveFailing
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, instance: n1}
            exp_annotations: {summary: 'n1 cannot use its snapshot sink', runbook: 'docs/troubleshooting.md#chronikarchivefailing'}
  - interval: 1m
    input_series:
      - {series: 'chronik_datacenter_lag_seconds{job="chronik",instance="n1",datacenter="west"}', values: 0x9 0+60x60}
      - {series: 'chronik_datacenter_lag_seconds{job="chronik",instance="n1",datacenter="east"}', values: 0x70}
      - {series: 'chronik_datacenter_lag_seconds{job="chronik",instance="n3",datacenter="east"}', values: 0x9 0+60x60}
    alert_rule_test:
      - {alertname: ChronikDatacenterLagging, eval_time: 12m, exp_alerts: []}
      - alertname: ChronikDatacenterLagging
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, datacenter: west}
            exp_annotations:
              summary: 'Datacenter west lacks records that are over a minute old'
              runbook: 'docs/troubleshooting.md#chronikdatacenterlagging'
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_health_conditions{job="chronik",kind="link_stuck"}', values: 0x19 1x60}
    alert_rule_test:
      - {alertname: ChronikLinkStuck, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikLinkStuck
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik}
            exp_annotations: {summary: 'A link of chronik cannot copy', runbook: 'docs/troubleshooting.md#chroniklinkstuck'}
  - interval: 1m
    input_series:
      - {series: 'chronik_link_lag_seconds{job="chronik",instance="n1",link="records"}', values: 0x19 90x60}
      - {series: 'chronik_link_group_lag_seconds{job="chronik",instance="n1",link="records"}', values: 3x80}
      - {series: 'chronik_link_lag_seconds{job="chronik",instance="n1",link="offsets"}', values: 0x80}
      - {series: 'chronik_link_group_lag_seconds{job="chronik",instance="n1",link="offsets"}', values: 3x19 90x60}
      - {series: 'chronik_link_lag_seconds{job="chronik",instance="n1",link="unknown"}', values: 0x19 +Inf +Inf +Inf +Inf +Inf +Inf +Inf +Inf}
      - {series: 'chronik_link_group_lag_seconds{job="chronik",instance="n1",link="unknown"}', values: 3x80}
      - {series: 'chronik_link_lag_seconds{job="chronik",instance="n1",link="current"}', values: 1x80}
      - {series: 'chronik_link_group_lag_seconds{job="chronik",instance="n1",link="current"}', values: 3x80}
    alert_rule_test:
      - {alertname: ChronikLinkLagging, eval_time: 24m, exp_alerts: []}
      - alertname: ChronikLinkLagging
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, link: records}
            exp_annotations: {summary: 'Link records lacks records or group offsets that are over a minute old', runbook: 'docs/troubleshooting.md#chroniklinklagging'}
          - exp_labels: {severity: warning, job: chronik, link: offsets}
            exp_annotations: {summary: 'Link offsets lacks records or group offsets that are over a minute old', runbook: 'docs/troubleshooting.md#chroniklinklagging'}
          - exp_labels: {severity: warning, job: chronik, link: unknown}
            exp_annotations: {summary: 'Link unknown lacks records or group offsets that are over a minute old', runbook: 'docs/troubleshooting.md#chroniklinklagging'}
  - interval: 1m
    input_series:
      - {series: 'chronik_tls_certificate_expiry_timestamp_seconds{listener="SSL",job="chronik",instance="n1"}', values: 606600x80}
    alert_rule_test:
      - {alertname: ChronikCertificateExpiring, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikCertificateExpiring
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, instance: n1, listener: SSL}
            exp_annotations: {summary: 'The certificate of SSL on n1 expires within a week', runbook: 'docs/troubleshooting.md#chronikcertificateexpiring'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_health_conditions{job="chronik",alert="ChronikDependencyFailing",kind="token_keys_failing"}', values: 0x19 1x60}
    alert_rule_test:
      - {alertname: ChronikDependencyFailing, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikDependencyFailing
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronik, kind: token_keys_failing}
            exp_annotations: {summary: 'chronik reports token_keys_failing', runbook: 'docs/troubleshooting.md#chronikdependencyfailing'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_health_conditions{job="chronik",alert="ChronikUnhealthy",kind="broken_link"}', values: 0x19 1x60}
    alert_rule_test:
      - {alertname: ChronikUnhealthy, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikUnhealthy
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, kind: broken_link}
            exp_annotations: {summary: 'chronik reports broken_link', runbook: 'docs/troubleshooting.md#chronikunhealthy'}
  - interval: 1m
    input_series:
      - {series: 'chronik_cluster_health_conditions{job="chronik",alert="ChronikHealthWarning",kind="settings_differ"}', values: 0x19 1x60}
    alert_rule_test:
      - {alertname: ChronikHealthWarning, eval_time: 19m, exp_alerts: []}
      - alertname: ChronikHealthWarning
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronik, kind: settings_differ}
            exp_annotations: {summary: 'chronik reports settings_differ', runbook: 'docs/troubleshooting.md#chronikhealthwarning'}
