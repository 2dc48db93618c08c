# Prometheus alert rules for VersionManager. The scrape job must be named vmproxy.
groups:
  - name: versionmanager-nodes
    rules:
      - alert: VmNodeDown
        expr: up{job="vmproxy"} == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "The daemon on {{ $labels.instance }} does not respond." }
      - alert: VmNetworkDamaged
        expr: vmproxy_network_damaged + vmproxy_network_blocked > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} cannot route its guests' traffic. See Test-VmNode." }
      - alert: VmStateUnsaved
        expr: vmproxy_state_unsaved > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} cannot save its state. Check its disk." }

  - name: versionmanager-applications
    rules:
      - alert: AppUnhealthy
        expr: vmproxy_version_healthy == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.application }} {{ $labels.version }} is unhealthy. See Get-AppHealth." }
      - alert: AppCrashLooping
        expr: increase(vmproxy_version_restarts_total[15m]) >= 3
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.application }} {{ $labels.version }} keeps crashing. See Get-VmLog." }
      - alert: AppErrorRateHigh
        expr: >
          sum by (application, version) (rate(vmproxy_request_errors_total[5m]))
          / (sum by (application, version) (rate(vmproxy_requests_total[5m])) > 0.1) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "Over 5 % of the requests to {{ $labels.application }} {{ $labels.version }} fail." }
      - alert: AppLatencyHigh
        expr: >
          histogram_quantile(0.95, sum by (application, version, le) (rate(vmproxy_request_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Over 5 % of the requests to {{ $labels.application }} {{ $labels.version }} take over 1 s." }
      - alert: AppClientsPaused
        expr: vmproxy_clients_paused == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "No version of {{ $labels.application }} accepts clients. See Get-AppTraffic." }
      - alert: AppQuickRollbackLost
        expr: vmproxy_rollback_broken == 1
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "The quick rollback of {{ $labels.application }} is lost or at risk. See Get-AppTraffic." }

  - name: versionmanager-rollouts
    rules:
      - alert: RolloutCanaryFailed
        expr: vmproxy_rollout_failed == 1
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.application }} {{ $labels.version }} failed, and its rollout is still open." }
      - alert: RolloutStalled
        expr: >
          time() - max by (application, version) (vmproxy_rollout_updated_timestamp_seconds) > 3600
          and on (application, version) vmproxy_rollout_state{state!~"Completed|RolledBack"}
        labels: { severity: warning }
        annotations: { summary: "The rollout of {{ $labels.application }} {{ $labels.version }} has not changed for an hour." }
