# For `promtool test rules`.
rule_files: [../../deploy/prometheus/alerts.yml]
evaluation_interval: 15s
tests:
  - name: a dead-letter counter that starts above zero on a new leader
    interval: 15s
    input_series:
      - series: 'flotilla_messages_dead_lettered_total{job="flotilla",instance="a",topic="orders",group="billing"}'
        values: '_x8 3x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: FlotillaDeadLetters
        exp_alerts:
          - exp_labels: { severity: warning, job: flotilla, instance: a, topic: orders, group: billing }
            exp_annotations:
              summary: consumer group billing dead-lettered messages from orders
              runbook: docs/runbooks/dead-letters.md
      - eval_time: 20m
        alertname: FlotillaDeadLetters
        exp_alerts: []

  - name: gateway workers that restart three times on one broker, and twice on another
    interval: 15s
    input_series:
      - series: 'flotilla_gateway_worker_restarts_total{instance="a"}'
        values: '0x60 1x8 2x8 3x100'
      - series: 'flotilla_gateway_worker_restarts_total{instance="b"}'
        values: '0x60 2x118'
    alert_rule_test:
      - eval_time: 21m
        alertname: FlotillaWorkersRestarting
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'The gateway workers of a keep restarting, which disconnects their clients'
              runbook: docs/runbooks/workers-restarting.md
      - eval_time: 40m
        alertname: FlotillaWorkersRestarting
        exp_alerts: []

  - name: a broker group without a leader
    interval: 15s
    input_series:
      - series: 'flotilla_raft_has_leader{job="flotilla",instance="a"}'
        values: '1x4 0x20'
    alert_rule_test:
      - eval_time: 1m15s
        alertname: FlotillaNoLeader
        exp_alerts: []
      - eval_time: 2m
        alertname: FlotillaNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, job: flotilla, instance: a }
            exp_annotations:
              summary: 'a has no leader, so its broker group cannot store or deliver messages'
              runbook: docs/runbooks/no-leader.md

  - name: a consumer group with sustained lag
    interval: 15s
    input_series:
      - series: 'flotilla_consumer_lag_seconds{job="flotilla",instance="a",topic="orders",group="billing"}'
        values: '0+15x100'
    alert_rule_test:
      - eval_time: 9m
        alertname: FlotillaConsumerBehind
        exp_alerts: []
      - eval_time: 11m
        alertname: FlotillaConsumerBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: flotilla, instance: a, topic: orders, group: billing }
            exp_annotations:
              summary: consumer group billing is 11m 0s behind on orders
              runbook: docs/runbooks/consumer-behind.md

  - name: a paused consumer group
    interval: 1m
    input_series:
      - series: 'flotilla_consumer_lag_seconds{job="flotilla",instance="a",topic="orders",group="billing"}'
        values: '0+60x70'
      - series: 'flotilla_consumer_paused{job="flotilla",instance="a",group="billing"}'
        values: '1x70'
    alert_rule_test:
      - eval_time: 30m
        alertname: FlotillaConsumerBehind
        exp_alerts: []
      - eval_time: 61m
        alertname: FlotillaConsumerPaused
        exp_alerts:
          - exp_labels: { severity: warning, job: flotilla, group: billing }
            exp_annotations:
              summary: consumer group billing has been paused for over an hour
              runbook: docs/runbooks/consumer-behind.md

  - name: a certificate near its expiry, a short-lived one and an expired one
    interval: 1m
    input_series:
      - series: 'flotilla_tls_certificate_expiry_seconds{instance="a",file="old.crt"}'
        values: '864000x10'
      - series: 'flotilla_tls_certificate_lifetime_seconds{instance="a",file="old.crt"}'
        values: '7776000x10'
      - series: 'flotilla_tls_certificate_expiry_seconds{instance="a",file="daily.crt"}'
        values: '43200x10'
      - series: 'flotilla_tls_certificate_lifetime_seconds{instance="a",file="daily.crt"}'
        values: '86400x10'
      - series: 'flotilla_tls_certificate_expiry_seconds{instance="a",file="expired.crt"}'
        values: '-60x10'
    alert_rule_test:
      - eval_time: 6m
        alertname: FlotillaCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, file: old.crt }
            exp_annotations:
              summary: old.crt on a expires in 10d 0h 0m 0s
              runbook: docs/runbooks/certificate-expiry.md
      - eval_time: 1m
        alertname: FlotillaCertificateExpired
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, file: expired.crt }
            exp_annotations:
              summary: expired.crt on a has expired, so new TLS connections fail
              runbook: docs/runbooks/certificate-expiry.md

  - name: an issuer that fails for a process with keys, for one without, and briefly for a third
    interval: 1m
    input_series:
      - series: 'flotilla_issuer_signing_keys{instance="a",issuer="login"}'
        values: '2x15'
      - series: 'flotilla_issuer_fetch_failing{instance="a",issuer="login"}'
        values: '1x15'
      - series: 'flotilla_issuer_signing_keys{instance="b",issuer="login"}'
        values: '0x15'
      - series: 'flotilla_issuer_fetch_failing{instance="b",issuer="login"}'
        values: '1x15'
      - series: 'flotilla_issuer_signing_keys{instance="c",issuer="login"}'
        values: '2x15'
      - series: 'flotilla_issuer_fetch_failing{instance="c",issuer="login"}'
        values: '0x8 1x6'
    alert_rule_test:
      - eval_time: 11m
        alertname: FlotillaIssuerKeysStale
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, issuer: login }
            exp_annotations:
              summary: a cannot refresh the signing keys of login, and uses the earlier ones
              runbook: docs/runbooks/issuer-keys.md
      - eval_time: 2m
        alertname: FlotillaIssuerKeysMissing
        exp_alerts:
          - exp_labels: { severity: critical, instance: b, issuer: login }
            exp_annotations:
              summary: b has no signing keys of login, so it refuses its tokens
              runbook: docs/runbooks/issuer-keys.md

  - name: a replica whose state differs from one peer's
    interval: 1m
    input_series:
      - series: 'flotilla_store_mismatch{instance="a",peer="b"}'
        values: '0x5'
      - series: 'flotilla_store_mismatch{instance="a",peer="c"}'
        values: '1x5'
    alert_rule_test:
      - eval_time: 3m
        alertname: FlotillaStateMismatch
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, peer: c }
            exp_annotations:
              summary: the replicated state of a differs from that of c
              runbook: docs/runbooks/state-mismatch.md

  - name: a clock that is behind
    interval: 1m
    input_series:
      - series: 'flotilla_clock_skew_seconds{instance="a"}'
        values: '-3600x5'
      - series: 'flotilla_clock_skew_seconds{instance="b"}'
        values: '1x5'
    alert_rule_test:
      - eval_time: 3m
        alertname: FlotillaClockSkew
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The clock of a differs from its broker group by 1h 0m 0s
              runbook: docs/runbooks/wrong-clock.md

  - name: a growing backlog, refused topics, and unread messages that are deleted
    interval: 1m
    input_series:
      - series: 'flotilla_disk_full_in_seconds{instance="a"}'
        values: '7200x20'
      - series: 'flotilla_disk_full_in_seconds{instance="b"}'
        values: '700000x20'
      - series: 'flotilla_disk_refused_topics{instance="a"}'
        values: '2x20'
      - series: 'flotilla_quota_used_ratio{instance="a",table="sessions",user="fleet"}'
        values: '0.9x20'
      - series: 'flotilla_quota_used_ratio{instance="a",table="sessions"}'
        values: '0.72x20'
      - series: 'flotilla_prefix_quota_used_ratio{instance="a",prefix="shop-",limit="max-held"}'
        values: '0.8x20'
      - series: 'flotilla_prefix_quota_used_ratio{instance="b",prefix="shop-",limit="max-held"}'
        values: '0.9x20'
      - series: 'flotilla_prefix_quota_used_ratio{instance="a",prefix="shop-",limit="max-topics"}'
        values: '0.7x20'
      - series: 'flotilla_memory_needed_ratio{instance="a"}'
        values: '0.81x20'
      - series: 'flotilla_memory_needed_ratio{instance="b"}'
        values: '0.79x20'
      - series: 'flotilla_dead_letters_expiring{instance="a"}'
        values: '1x20'
      - series: 'flotilla_messages_discarded_total{instance="a",reason="no-consumer"}'
        values: '0x10 5x10'
      - series: 'flotilla_filter_problems{instance="a"}'
        values: '1+0x20'
      - series: 'flotilla_messages_discarded_total{instance="a",reason="backlog-limit"}'
        values: '0+9x20'
    alert_rule_test:
      - eval_time: 16m
        alertname: FlotillaBacklogFillsDisk
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a may refuse sends within a day; `flotilla topic sizes` shows who holds the disk
              runbook: docs/runbooks/disk-full.md
      - eval_time: 16m
        alertname: FlotillaTopicsRefused
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: a refuses sends to the topics that hold the most disk space
              runbook: docs/runbooks/disk-full.md
      - eval_time: 16m
        alertname: FlotillaFilterConflict
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a has a consumer group whose different filters skip or block messages
              runbook: docs/runbooks/filter-conflict.md
      - eval_time: 16m
        alertname: FlotillaMessagesDiscarded
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, reason: no-consumer }
            exp_annotations:
              summary: a deleted unread messages (no-consumer)
              runbook: docs/runbooks/messages-discarded.md
      - eval_time: 16m
        alertname: FlotillaMemoryNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a is near its memory limit, at which a leader refuses new topics, consumer groups and sessions
              runbook: docs/runbooks/memory-limit.md
      - eval_time: 16m
        alertname: FlotillaQuotaNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, table: sessions, user: fleet }
            exp_annotations:
              summary: a will soon refuse new sessions
              runbook: docs/runbooks/quota-full.md
      - eval_time: 16m
        alertname: FlotillaPrefixQuotaNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, prefix: shop-, limit: max-held }
            exp_annotations:
              summary: the topics with the prefix shop- have used 80 % of their max-held
              runbook: docs/runbooks/quota-full.md
      - eval_time: 16m
        alertname: FlotillaDeadLettersExpiring
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a will soon delete pending dead letters
              runbook: docs/runbooks/dead-letters.md

  - name: an archive that falls behind, and one that recovers from a short outage
    interval: 1m
    input_series:
      - { series: 'flotilla_archive_lag_seconds{instance="a"}', values: '0+60x10' }
      - { series: 'flotilla_archive_problems{instance="a"}', values: '0 1x9' }
      - { series: 'flotilla_archive_lag_seconds{instance="b"}', values: '1x4 60 120 1x4' }
      - { series: 'flotilla_archive_problems{instance="b"}', values: '0x4 1 1 0x4' }
    alert_rule_test:
      - eval_time: 6m
        alertname: FlotillaArchiveBehind
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: the archive of a lacks the writes of the last 6m 0s
              runbook: docs/runbooks/archive-behind.md
      - eval_time: 6m
        alertname: FlotillaArchiveProblem
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a has a problem with its archive; `flotilla cluster health` shows the cause
              runbook: docs/runbooks/archive-problem.md

  - name: each member that lags or is unreachable causes exactly one alert
    interval: 1m
    input_series:
      - { series: 'flotilla_raft_peer_silence_seconds{instance="a",peer="voter"}', values: '0+60x10' }
      - { series: 'flotilla_standby_lag_seconds{instance="a",broker="near",site="dr"}', values: '0.1x10' }
      - { series: 'flotilla_raft_peer_lag_entries{instance="a",peer="near"}', values: '200+1x10' }
      - { series: 'flotilla_standby_lag_seconds{instance="a",broker="slow",site="dr"}', values: '45x10' }
      - { series: 'flotilla_raft_peer_silence_seconds{instance="a",peer="slow"}', values: '0x10' }
      - { series: 'flotilla_standby_lag_seconds{instance="a",broker="down",site="dr"}', values: '0+60x10' }
      - { series: 'flotilla_raft_peer_silence_seconds{instance="a",peer="down"}', values: '0+60x10' }
      - { series: 'flotilla_standby_lag_seconds{instance="idle",broker="off",site="dr"}', values: '0x10' }
      - { series: 'flotilla_raft_peer_silence_seconds{instance="idle",peer="off"}', values: '0+60x10' }
    alert_rule_test:
      - eval_time: 8m
        alertname: FlotillaFollowerBehind
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, peer: voter }
            exp_annotations:
              summary: voter is falling behind its leader a
              runbook: docs/runbooks/follower-behind.md
      - eval_time: 8m
        alertname: FlotillaStandbyBehind
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, broker: slow, site: dr }
            exp_annotations:
              summary: standby slow at site dr is 45s behind
              runbook: docs/runbooks/standby-behind.md
      - eval_time: 8m
        alertname: FlotillaStandbyUnreachable
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, broker: down, site: dr }
            exp_annotations:
              summary: standby down at site dr does not respond to its leader a
              runbook: docs/runbooks/standby-behind.md
          - exp_labels: { severity: warning, instance: idle, broker: 'off', site: dr }
            exp_annotations:
              summary: standby off at site dr does not respond to its leader idle
              runbook: docs/runbooks/standby-behind.md
