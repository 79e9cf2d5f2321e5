# Gives the names of chronik's histograms a value of their own, so that they can be queried as summaries and gauges are:
#   chronik_raft_commit_latency_ms{quantile="0.99"}    chronik_raft_election_latency_ms{partition="0"}
# No rule writes to a name that the broker exports, so sums over exported series stay right.
groups:
  - name: chronik-recording
    rules:
      - record: chronik_raft_commit_latency_ms
        expr: histogram_quantile(0.5, rate(chronik_raft_commit_latency_ms_bucket[5m]))
        labels: {quantile: "0.5"}
      - record: chronik_raft_commit_latency_ms
        expr: histogram_quantile(0.95, rate(chronik_raft_commit_latency_ms_bucket[5m]))
        labels: {quantile: "0.95"}
      - record: chronik_raft_commit_latency_ms
        expr: histogram_quantile(0.99, rate(chronik_raft_commit_latency_ms_bucket[5m]))
        labels: {quantile: "0.99"}
      # A partition has too few elections for a histogram, so its quantiles are those of the last one's duration over an hour.
      - record: chronik_raft_election_latency_ms
        expr: >-
          histogram_quantile(0.5, rate(chronik_raft_election_latency_ms_bucket[5m]))
          or quantile_over_time(0.5, chronik_raft_last_election_latency_ms[1h])
        labels: {quantile: "0.5"}
      - record: chronik_raft_election_latency_ms
        expr: >-
          histogram_quantile(0.95, rate(chronik_raft_election_latency_ms_bucket[5m]))
          or quantile_over_time(0.95, chronik_raft_last_election_latency_ms[1h])
        labels: {quantile: "0.95"}
      - record: chronik_raft_election_latency_ms
        expr: >-
          histogram_quantile(0.99, rate(chronik_raft_election_latency_ms_bucket[5m]))
          or quantile_over_time(0.99, chronik_raft_last_election_latency_ms[1h])
        labels: {quantile: "0.99"}
      - record: chronik_raft_snapshot_apply_latency_ms
        expr: histogram_quantile(0.5, rate(chronik_raft_snapshot_apply_latency_ms_bucket[5m]))
        labels: {quantile: "0.5"}
      - record: chronik_raft_snapshot_apply_latency_ms
        expr: histogram_quantile(0.95, rate(chronik_raft_snapshot_apply_latency_ms_bucket[5m]))
        labels: {quantile: "0.95"}
      - record: chronik_raft_snapshot_apply_latency_ms
        expr: histogram_quantile(0.99, rate(chronik_raft_snapshot_apply_latency_ms_bucket[5m]))
        labels: {quantile: "0.99"}
      - record: chronik_raft_rpc_latency_ms
        expr: label_replace(histogram_quantile(0.5, rate(chronik_raft_rpc_latency_ms_bucket[5m])), "rpc", "AppendEntries", "rpc", "append_entries")
        labels: {quantile: "0.5"}
      - record: chronik_raft_rpc_latency_ms
        expr: label_replace(histogram_quantile(0.95, rate(chronik_raft_rpc_latency_ms_bucket[5m])), "rpc", "AppendEntries", "rpc", "append_entries")
        labels: {quantile: "0.95"}
      - record: chronik_raft_rpc_latency_ms
        expr: label_replace(histogram_quantile(0.99, rate(chronik_raft_rpc_latency_ms_bucket[5m])), "rpc", "AppendEntries", "rpc", "append_entries")
        labels: {quantile: "0.99"}
      - record: chronik_raft_election_latency_ms
        expr: chronik_raft_last_election_latency_ms
      - record: chronik_raft_snapshot_size_bytes
        expr: chronik_raft_last_snapshot_size_bytes
      - record: chronik_raft_snapshot_apply_latency_ms
        expr: chronik_raft_last_snapshot_apply_latency_ms
      - record: chronik_raft_follower_lag
        expr: label_replace(chronik_raft_follower_lag_entries, "follower_id", "$1", "follower", "(.*)")
