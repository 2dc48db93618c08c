# For promtool test rules.
rule_files: [../../../../module/monitoring/alerts.yml]
tests:
  - name: short disturbances fire nothing
    interval: 1m
    input_series:
      - { series: 'up{job="vmproxy"}', values: '1x70' }
      - { series: 'vmproxy_network_damaged', values: '0x70' }
      - { series: 'vmproxy_network_blocked', values: '0 1 0x68' }
      - { series: 'vmproxy_state_unsaved', values: '0x70' }
      - { series: 'vmproxy_version_healthy', values: '1 0 1x68' }
      - { series: 'vmproxy_version_restarts_total', values: '5x70' }
      - { series: 'vmproxy_requests_total', values: '0+100x70' }
      - { series: 'vmproxy_request_errors_total', values: '0+4x70' }
      - { series: 'vmproxy_request_duration_seconds_bucket{le="1"}', values: '0+96x70' }
      - { series: 'vmproxy_request_duration_seconds_bucket{le="2"}', values: '0+100x70' }
      - { series: 'vmproxy_request_duration_seconds_bucket{le="+Inf"}', values: '0+100x70' }
      - { series: 'vmproxy_clients_paused', values: '0 1 0x68' }
      - { series: 'vmproxy_rollback_broken', values: '0 1 0x68' }
      - { series: 'vmproxy_rollout_failed', values: '0 1 0x68' }
      - { series: 'vmproxy_rollout_updated_timestamp_seconds', values: '0x70' }
      - { series: 'vmproxy_rollout_state{state="Completed"}', values: '1x70' }
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[2h]))
        eval_time: 65m
        exp_samples: []
  - name: lasting faults fire every alert
    interval: 1m
    input_series:
      - { series: 'up{job="vmproxy"}', values: '0x70' }
      - { series: 'vmproxy_network_damaged', values: '0x70' }
      - { series: 'vmproxy_network_blocked', values: '1x70' }
      - { series: 'vmproxy_state_unsaved', values: '1x70' }
      - { series: 'vmproxy_version_healthy', values: '0x70' }
      - { series: 'vmproxy_version_restarts_total', values: '0+1x70' }
      - { series: 'vmproxy_requests_total', values: '0+100x70' }
      - { series: 'vmproxy_request_errors_total', values: '0+6x70' }
      - { series: 'vmproxy_request_duration_seconds_bucket{le="1"}', values: '0+90x70' }
      - { series: 'vmproxy_request_duration_seconds_bucket{le="2"}', values: '0+100x70' }
      - { series: 'vmproxy_request_duration_seconds_bucket{le="+Inf"}', values: '0+100x70' }
      - { series: 'vmproxy_clients_paused', values: '1x70' }
      - { series: 'vmproxy_rollback_broken', values: '1x70' }
      - { series: 'vmproxy_rollout_failed', values: '1x70' }
      - { series: 'vmproxy_rollout_updated_timestamp_seconds', values: '0x70' }
      - { series: 'vmproxy_rollout_state{state="Paused"}', values: '1x70' }
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[2h]))
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="VmNodeDown"}', value: 1 }
          - { labels: '{alertname="VmNetworkDamaged"}', value: 1 }
          - { labels: '{alertname="VmStateUnsaved"}', value: 1 }
          - { labels: '{alertname="AppUnhealthy"}', value: 1 }
          - { labels: '{alertname="AppCrashLooping"}', value: 1 }
          - { labels: '{alertname="AppErrorRateHigh"}', value: 1 }
          - { labels: '{alertname="AppLatencyHigh"}', value: 1 }
          - { labels: '{alertname="AppClientsPaused"}', value: 1 }
          - { labels: '{alertname="AppQuickRollbackLost"}', value: 1 }
          - { labels: '{alertname="RolloutCanaryFailed"}', value: 1 }
          - { labels: '{alertname="RolloutStalled"}', value: 1 }
