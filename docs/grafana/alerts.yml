# Prometheus' alert rules for dcp: a name in rule_files of prometheus.yml. Limits are where people usually want to know; change them to yours.
groups:
  - name: dcp
    rules:
      - alert: DcpAbsent
        expr: absent(dcp_build_info)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No dcp answers
          description: Look whether dcp runs, whether [web] can be reached, and whether the token is right.
      - alert: DcpDown
        expr: up{job=~".*dcp.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: dcp on {{ $labels.instance }} does not answer
          description: Look at its log. Clients of its own address are not served; other dcp may do its work.
      - alert: DcpRestarted
        expr: process_uptime_seconds{job=~".*dcp.*"} < 300
        labels: { severity: info }
        annotations:
          summary: dcp on {{ $labels.instance }} has restarted
          description: It has been up for {{ $value | humanizeDuration }}. If that was not planned, its log has the reason.
      - alert: DcpNotReady
        expr: dcp_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: dcp on {{ $labels.instance }} has taken no new clients for five minutes
          description: It shuts down and waits for clients, or an address is drained. SHOW CLIENTS has those that are left.
      - alert: DcpPaused
        expr: dcp_paused == 1 or on (instance, db_namespace, db_client_connection_pool_name) dcp_pool_paused == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: dcp on {{ $labels.instance }} is paused {{ $labels.db_namespace }}
          description: Clients wait until an administrator gives RESUME on the console.
      - alert: DcpHostProblem
        # A queue has alerts of its own.
        expr: dcp_problem_count{kind!~"pool|busy|pinned"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: dcp on {{ $labels.instance }} reports a problem ({{ $labels.kind }})
          description: SHOW PROBLEMS on its console has the details. dcp serves as far as that is possible.
      - alert: DcpClientsNearLimit
        expr: dcp_client_count / dcp_client_limit > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: dcp on {{ $labels.instance }} has nearly as many clients as it may
          description: "{{ $value | humanizePercentage }} of max_client_conn are connected. Raise it, or find out who connects."
      - alert: DcpClientsWaitLong
        expr: dcp_pool_wait_max_seconds > 5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Clients of {{ $labels.db_client_connection_pool_name }} wait for a server
          description: The first one has waited for {{ $value | humanizeDuration }}. The database is slow or away, or the pool is too small. SHOW POOLS tells which.
      - alert: DcpPoolSaturated
        expr: |
          db_client_connection_pending_requests > 0
            and ignoring (db_client_connection_state) (db_client_connection_count{db_client_connection_state="idle"} == 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Pool {{ $labels.db_client_connection_pool_name }} has had no free server for ten minutes
          description: "{{ $value }} clients wait. Look for long transactions first. A larger pool helps only if the database has cores to spare."
      - alert: DcpWaitIsSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, db_client_connection_pool_name, le)
            (rate(db_client_connection_wait_time_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One of a hundred clients of {{ $labels.db_client_connection_pool_name }} waits longer than a second
          description: The 99th percentile of the wait for a server is {{ $value | humanizeDuration }}. See DcpPoolSaturated.
      - alert: DcpTargetDown
        expr: dcp_target_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.owner }}/{{ $labels.target }} is down"
          description: dcp on {{ $labels.instance }} sends nothing to {{ $labels.address }}. SHOW TARGETS has the result of the last check.
      - alert: DcpNoTargetUp
        expr: sum by (instance, kind, owner) (dcp_target_up) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.owner }} has no host left"
          description: dcp on {{ $labels.instance }} finds every one of them down. If they answer otherwise, the check is wrong.
      - alert: DcpTargetFlaps
        expr: increase(dcp_target_downs_total[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.owner }}/{{ $labels.target }} comes and goes"
          description: It was found down {{ $value | humanize }} times in a quarter of an hour. The host is too busy, or rise and fall are too small.
      - alert: DcpConnectErrors
        expr: rate(dcp_target_connect_errors_total[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Connections to {{ $labels.owner }}/{{ $labels.target }} fail
          description: "{{ $value | humanize }} attempts a second. The log has the reason."
      - alert: DcpFrontendErrors
        expr: rate(dcp_frontend_errors_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Clients of frontend {{ $labels.frontend }} get no server
          description: "{{ $value | humanize }} a second. SHOW TARGETS has the state of its servers."
      - alert: DcpPausesForMemory
        expr: rate(dcp_gc_pause_time_seconds_total[5m]) > 0.01
        for: 15m
        labels: { severity: info }
        annotations:
          summary: Memory management stops dcp on {{ $labels.instance }} for more than 1 % of the time
          description: "{{ $value | humanizePercentage }}. Queries allocate nothing, so this is a fault of dcp: please report it."
