# Rules for Prometheus. Each alert is about a state that needs somebody; none counts refused requests, which are normal.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNoLeader
        expr: max by (cluster) (holdfast_node_has_leader{cluster!=""}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No node of cluster {{ $labels.cluster }} knows a leader
          description: Nothing is granted or released. Start the missing nodes on their disks, in any order.

      - alert: HoldfastClusterGone
        # Also if its nodes run, but have lost their data.
        expr: |
          max by (cluster) (last_over_time(holdfast_node_has_leader{cluster!=""}[1h]))
            unless max by (cluster) (holdfast_node_has_leader)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No node of cluster {{ $labels.cluster }} reports any more
          description: Look at the processes and their logs. If they run, `holdfast status` says what to do.

      - alert: HoldfastNodeGone
        expr: |
          max by (cluster, node) (last_over_time(holdfast_node_has_leader{cluster!=""}[1h]))
            unless max by (cluster, node) (holdfast_node_has_leader)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} of cluster {{ $labels.cluster }} does not report any more
          description: Look at its process and its log. `holdfast status` says whether locks are granted, and what to do.

      - alert: HoldfastLeaderUnstable
        expr: max by (cluster) (increase(holdfast_node_leader_changes_total[15m])) > 5
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} has changed its leader {{ $value | humanize }} times in 15 minutes
          description: Look for a slow disk, a busy or paused process, and a bad network. The logs of the nodes name pauses.

      - alert: HoldfastNoSpareVoter
        expr: |
          max by (cluster) (holdfast_cluster_spare_voters) == 0
            and max by (cluster) (holdfast_cluster_members{role="voter"}) > 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} does not survive the loss of another voter
          description: A voter is missing. Start it again, or replace it.

      - alert: HoldfastLocksLost
        expr: |
          sum by (cluster, node, client, reason) (
            increase(holdfast_holds_lost_total{reason=~"deadline|session|failed|overdue"}[5m])
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }}{{ $labels.client }} has lost locks while it worked (reason: {{ $labels.reason }})"
          description: Look for a blocked event loop, a paused machine or a slow network, and check that stale writes were rejected.

      - alert: HoldfastWaitingLong
        # Set the limit to what is too long for your locks, in seconds.
        expr: max by (cluster) (holdfast_cluster_oldest_wait_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Somebody has been waiting for a lock of cluster {{ $labels.cluster }} for {{ $value | humanizeDuration }}
          description: "`holdfast locks` shows who holds the lock and who waits."

      - alert: HoldfastQuotaLow
        expr: max by (cluster, quota) (holdfast_cluster_quota_used / holdfast_cluster_quota_limit) >= 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its quota of {{ $labels.quota }}
          description: All programs share this limit. `holdfast doctor` says what happens when it is reached, and how to make room.

      - alert: HoldfastDiskLow
        expr: holdfast_node_disk_free_bytes < 2 * holdfast_node_disk_reserve_bytes
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of node {{ $labels.node }} has only {{ $value | humanize1024 }}B left
          description: Below the reserve, the node refuses new locks. Free some space outside of the data directory.

      - alert: HoldfastMemoryLow
        # Memory contains garbage before each collection, so only its least size counts.
        expr: |
          min_over_time(holdfast_node_heap_used_bytes[10m]) > 0.7 * holdfast_node_heap_limit_bytes
          or min_over_time(holdfast_node_application_heap_used_bytes[10m]) > 0.7 * holdfast_node_application_heap_limit_bytes
          or min_over_time(holdfast_node_container_used_bytes[10m]) > 0.8 * holdfast_node_container_limit_bytes
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} never uses less than {{ $value | humanize1024 }}B, which is near a limit of its memory
          description: The process ends when a heap or its container is full, and its log says which is low. Raise --max-old-space-size or the limit of the container, and look for locks, results and registers that pile up.

      - alert: HoldfastCertificateEnds
        expr: holdfast_node_certificate_expiry_timestamp_seconds - time() < 14 * 24 * 3600
        labels:
          severity: warning
        annotations:
          summary: The certificate of node {{ $labels.node }} expires in {{ $value | humanizeDuration }}
          description: Replace the files of the certificate. The node reads them again by itself.
