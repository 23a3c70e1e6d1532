# Unit tests of the alerts, for `promtool test rules`. alerts.test.ts runs them where promtool is installed.
rule_files:
  - ../../docs/grafana/alerts.yml
evaluation_interval: 1m
tests:
  - name: a cluster without a leader, beside one that has one
    interval: 1m
    input_series:
      - series: holdfast_node_has_leader{node="a", cluster="one"}
        values: 1 1 0 0 0 0
      - series: holdfast_node_has_leader{node="b", cluster="one"}
        values: 0 1 1 0 0 0
      - series: holdfast_node_has_leader{node="a", cluster="two"}
        values: 1 1 1 1 1 1
      - series: holdfast_node_has_leader{node="blank"}
        values: 0 0 0 0 0 0
    alert_rule_test:
      - eval_time: 3m
        alertname: HoldfastNoLeader
        exp_alerts: []
      - eval_time: 5m
        alertname: HoldfastNoLeader
        exp_alerts:
          - exp_labels:
              cluster: one
              severity: critical
            exp_annotations:
              summary: No node of cluster one knows a leader
              description: Nothing is granted or released. Start the missing nodes on their disks, in any order.

  - name: a voter is missing; a single node has never had a spare one
    interval: 1m
    input_series:
      - series: holdfast_cluster_spare_voters{node="a", cluster="one"}
        values: 1 0x20
      - series: holdfast_cluster_members{node="a", cluster="one", role="voter"}
        values: 3x21
      - series: holdfast_cluster_spare_voters{node="a", cluster="single"}
        values: 0x21
      - series: holdfast_cluster_members{node="a", cluster="single", role="voter"}
        values: 1x21
    alert_rule_test:
      - eval_time: 10m
        alertname: HoldfastNoSpareVoter
        exp_alerts: []
      - eval_time: 12m
        alertname: HoldfastNoSpareVoter
        exp_alerts:
          - exp_labels:
              cluster: one
              severity: warning
            exp_annotations:
              summary: Cluster one does not survive the loss of another voter
              description: A voter is missing. Start it again, or replace it.

  - name: a lock is lost once; locks that end with their process are no reason for an alert
    interval: 1m
    input_series:
      - series: holdfast_holds_lost_total{client="worker", reason="deadline"}
        values: 0 0 1x20
      - series: holdfast_holds_lost_total{client="worker", reason="closed"}
        values: 0+1x20
    alert_rule_test:
      - eval_time: 1m
        alertname: HoldfastLocksLost
        exp_alerts: []
      - eval_time: 3m
        alertname: HoldfastLocksLost
        exp_alerts:
          - exp_labels:
              client: worker
              reason: deadline
              severity: warning
            exp_annotations:
              summary: "worker has lost locks while it worked (reason: deadline)"
              description: Look for a blocked event loop, a paused machine or a slow network, and check that stale writes were rejected.
      - eval_time: 10m
        alertname: HoldfastLocksLost
        exp_alerts: []

  - name: a long wait, and a disk that fills up
    interval: 1m
    input_series:
      - series: holdfast_cluster_oldest_wait_seconds{node="a", cluster="one"}
        values: 0+60x20
      - series: holdfast_node_disk_free_bytes{node="a", cluster="one"}
        values: 130000000x20
      - series: holdfast_node_disk_reserve_bytes{node="a", cluster="one"}
        values: 67108864x20
    alert_rule_test:
      - eval_time: 10m
        alertname: HoldfastWaitingLong
        exp_alerts: []
      - eval_time: 12m
        alertname: HoldfastWaitingLong
        exp_alerts:
          - exp_labels:
              cluster: one
              severity: warning
            exp_annotations:
              summary: Somebody has been waiting for a lock of cluster one for 12m 0s
              description: "`holdfast locks` shows who holds the lock and who waits."
      - eval_time: 12m
        alertname: HoldfastDiskLow
        exp_alerts:
          - exp_labels:
              node: a
              cluster: one
              severity: warning
            exp_annotations:
              summary: The disk of node a has only 124MiB left
              description: Below the reserve, the node refuses new locks. Free some space outside of the data directory.

  - name: the heap of one node is almost full, that of another only before each garbage collection
    interval: 1m
    input_series:
      - series: holdfast_node_heap_used_bytes{node="a", cluster="one"}
        values: 838860800x30
      - series: holdfast_node_heap_used_bytes{node="b", cluster="one"}
        values: 838860800x4 104857600 838860800x4 104857600 838860800x4 104857600 838860800x4 104857600 838860800x9
      - series: holdfast_node_heap_limit_bytes{node="a", cluster="one"}
        values: 1073741824x30
      - series: holdfast_node_heap_limit_bytes{node="b", cluster="one"}
        values: 1073741824x30
    alert_rule_test:
      - eval_time: 25m
        alertname: HoldfastMemoryLow
        exp_alerts:
          - exp_labels:
              node: a
              cluster: one
              severity: warning
            exp_annotations:
              summary: Node a never uses less than 800MiB, which is near a limit of its memory
              description: The process ends when a heap or its container is full, and its log says which is low. Raise --max-old-space-size or the limit of the container, and look for locks, results and registers that pile up.

  - name: the heap of an application with a thread is almost full, and so is the container of another node
    interval: 1m
    input_series:
      - series: holdfast_node_application_heap_used_bytes{node="a", cluster="one"}
        values: 838860800x30
      - series: holdfast_node_application_heap_limit_bytes{node="a", cluster="one"}
        values: 1073741824x30
      - series: holdfast_node_container_used_bytes{node="b", cluster="one"}
        values: 943718400x30
      - series: holdfast_node_container_limit_bytes{node="b", cluster="one"}
        values: 1073741824x30
    alert_rule_test:
      - eval_time: 25m
        alertname: HoldfastMemoryLow
        exp_alerts:
          - exp_labels:
              node: a
              cluster: one
              severity: warning
            exp_annotations:
              summary: Node a never uses less than 800MiB, which is near a limit of its memory
              description: The process ends when a heap or its container is full, and its log says which is low. Raise --max-old-space-size or the limit of the container, and look for locks, results and registers that pile up.
          - exp_labels:
              node: b
              cluster: one
              severity: warning
            exp_annotations:
              summary: Node b never uses less than 900MiB, which is near a limit of its memory
              description: The process ends when a heap or its container is full, and its log says which is low. Raise --max-old-space-size or the limit of the container, and look for locks, results and registers that pile up.

  - name: a certificate ends in ten days, another one in a year
    interval: 1m
    input_series:
      - series: holdfast_node_certificate_expiry_timestamp_seconds{node="a", cluster="one"}
        values: 864060x2
      - series: holdfast_node_certificate_expiry_timestamp_seconds{node="b", cluster="one"}
        values: 31536000x2
    alert_rule_test:
      - eval_time: 1m
        alertname: HoldfastCertificateEnds
        exp_alerts:
          - exp_labels:
              node: a
              cluster: one
              severity: warning
            exp_annotations:
              summary: The certificate of node a expires in 10d 0h 0m 0s
              description: Replace the files of the certificate. The node reads them again by itself.

  - name: a node ends, then the whole cluster; a node with another address is the same one
    interval: 1m
    input_series:
      - series: holdfast_node_has_leader{node="a", cluster="one", instance="10.0.0.1"}
        values: 1x20 stale
      - series: holdfast_node_has_leader{node="b", cluster="one", instance="10.0.0.2"}
        values: 1 1 stale
      - series: holdfast_node_has_leader{node="c", cluster="one", instance="10.0.0.3"}
        values: 1 1 stale
      - series: holdfast_node_has_leader{node="c", cluster="one", instance="10.0.0.4"}
        values: _ _ 1x18 stale
    alert_rule_test:
      - eval_time: 10m
        alertname: HoldfastNodeGone
        exp_alerts:
          - exp_labels:
              node: b
              cluster: one
              severity: warning
            exp_annotations:
              summary: Node b of cluster one does not report any more
              description: Look at its process and its log. `holdfast status` says whether locks are granted, and what to do.
      - eval_time: 20m
        alertname: HoldfastClusterGone
        exp_alerts: []
      - eval_time: 24m
        alertname: HoldfastClusterGone
        exp_alerts:
          - exp_labels:
              cluster: one
              severity: critical
            exp_annotations:
              summary: No node of cluster one reports any more
              description: Look at the processes and their logs. If they run, `holdfast status` says what to do.

  - name: a leader that changes every minute, and one that changes once
    interval: 1m
    input_series:
      - series: holdfast_node_leader_changes_total{node="a", cluster="one"}
        values: 0+1x20
      - series: holdfast_node_leader_changes_total{node="a", cluster="two"}
        values: 1x10 2x10
    alert_rule_test:
      - eval_time: 20m
        alertname: HoldfastLeaderUnstable
        exp_alerts:
          - exp_labels:
              cluster: one
              severity: warning
            exp_annotations:
              summary: Cluster one has changed its leader 15 times in 15 minutes
              description: Look for a slow disk, a busy or paused process, and a bad network. The logs of the nodes name pauses.

  - name: one quota that fills up, as two nodes report it
    interval: 1m
    input_series:
      - series: holdfast_cluster_quota_used{node="a", cluster="one", quota="leases"}
        values: 199999x5 200000x5
      - series: holdfast_cluster_quota_limit{node="a", cluster="one", quota="leases"}
        values: 250000x11
      - series: holdfast_cluster_quota_used{node="b", cluster="one", quota="leases"}
        values: 199999x5 200000x5
      - series: holdfast_cluster_quota_limit{node="b", cluster="one", quota="leases"}
        values: 250000x11
      - series: holdfast_cluster_quota_used{node="a", cluster="one", quota="locks"}
        values: 200000x11
      - series: holdfast_cluster_quota_limit{node="a", cluster="one", quota="locks"}
        values: 2000000x11
    alert_rule_test:
      - eval_time: 5m
        alertname: HoldfastQuotaLow
        exp_alerts: []
      - eval_time: 8m
        alertname: HoldfastQuotaLow
        exp_alerts:
          - exp_labels:
              cluster: one
              quota: leases
              severity: warning
            exp_annotations:
              summary: Cluster one uses 80% of its quota of leases
              description: All programs share this limit. `holdfast doctor` says what happens when it is reached, and how to make room.
