# Generated from deploy/prometheus/alerts.yml by `npm run docs`.
# Each alert has a runbook in docs/runbooks. The thresholds are starting points; tune them to your service level objectives.
groups:
  - name: flotilla
    rules:
      - alert: FlotillaProcessDown
        expr: up{job="flotilla"} == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is not responding'
          runbook: docs/runbooks/process-down.md

      - alert: FlotillaNoLeader
        expr: flotilla_raft_has_leader == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no leader, so its broker group cannot store or deliver messages'
          runbook: docs/runbooks/no-leader.md

      - alert: FlotillaLeaderChanges
        expr: increase(flotilla_raft_leader_changes_total[1h]) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} saw {{ $value | printf "%.0f" }} leader changes in the last hour'
          runbook: docs/runbooks/leader-changes.md

      - alert: FlotillaFollowerBehind
        # Standbys have their own alerts, because a distant site always lags by some entries.
        expr: >-
          (flotilla_raft_peer_silence_seconds > 10
          or (min_over_time(flotilla_raft_peer_lag_entries[5m]) > 100
          and delta(flotilla_raft_peer_lag_entries[5m]) > 0))
          unless on (instance, peer) label_replace(flotilla_standby_lag_seconds, "peer", "$1", "broker", "(.*)")
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} is falling behind its leader {{ $labels.instance }}'
          runbook: docs/runbooks/follower-behind.md

      - alert: FlotillaSlowDisk
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(flotilla_log_fsync_duration_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'p99 disk sync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}'
          runbook: docs/runbooks/slow-disk.md

      - alert: FlotillaDiskFillsUp
        expr: flotilla_disk_used_percent > 85
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the disk of {{ $labels.instance }} is {{ $value | printf "%.0f" }} % full'
          runbook: docs/runbooks/disk-full.md

      - alert: FlotillaDiskFull
        expr: flotilla_disk_full > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot store messages because its disk is full'
          runbook: docs/runbooks/disk-full.md

      - alert: FlotillaBacklogFillsDisk
        expr: flotilla_disk_full_in_seconds < 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} may refuse sends within a day; `flotilla topic sizes` shows who holds the disk'
          runbook: docs/runbooks/disk-full.md

      - alert: FlotillaTopicsRefused
        expr: flotilla_disk_refused_topics > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses sends to the topics that hold the most disk space'
          runbook: docs/runbooks/disk-full.md

      - alert: FlotillaMessagesDiscarded
        expr: increase(flotilla_messages_discarded_total{reason=~"retention|no-consumer|dead-letter-retention|filter-expired"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} deleted unread messages ({{ $labels.reason }})'
          runbook: docs/runbooks/messages-discarded.md

      - alert: FlotillaFilterConflict
        expr: flotilla_filter_problems > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has a consumer group whose different filters skip or block messages'
          runbook: docs/runbooks/filter-conflict.md

      - alert: FlotillaDeadLettersExpiring
        expr: flotilla_dead_letters_expiring > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} will soon delete pending dead letters'
          runbook: docs/runbooks/dead-letters.md

      - alert: FlotillaQuotaNearlyFull
        expr: flotilla_quota_used_ratio > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} will soon refuse new {{ $labels.table }}'
          runbook: docs/runbooks/quota-full.md

      - alert: FlotillaPrefixQuotaNearlyFull
        expr: max without (instance, pod) (flotilla_prefix_quota_used_ratio) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the topics with the prefix {{ $labels.prefix }} have used 80 % of their {{ $labels.limit }}'
          runbook: docs/runbooks/quota-full.md

      - alert: FlotillaStateMismatch
        expr: flotilla_store_mismatch > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'the replicated state of {{ $labels.instance }} differs from that of {{ $labels.peer }}'
          runbook: docs/runbooks/state-mismatch.md

      - alert: FlotillaLogDamaged
        expr: flotilla_log_faulty + flotilla_log_damaged_ranges + flotilla_log_unreadable_ranges > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'the log of {{ $labels.instance }} is damaged, and has not been repaired from other brokers yet'
          runbook: docs/runbooks/log-damaged.md

      - alert: FlotillaArchiveBehind
        # The threshold must be well above archive.interval.
        expr: flotilla_archive_lag_seconds > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'the archive of {{ $labels.instance }} lacks the writes of the last {{ $value | humanizeDuration }}'
          runbook: docs/runbooks/archive-behind.md

      - alert: FlotillaArchiveProblem
        expr: flotilla_archive_problems > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has a problem with its archive; `flotilla cluster health` shows the cause'
          runbook: docs/runbooks/archive-problem.md

      - alert: FlotillaStandbyBehind
        expr: >-
          flotilla_standby_lag_seconds > 30
          unless on (instance, broker) label_replace(flotilla_raft_peer_silence_seconds > 30, "broker", "$1", "peer", "(.*)")
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'standby {{ $labels.broker }} at site {{ $labels.site }} is {{ $value | humanizeDuration }} behind'
          runbook: docs/runbooks/standby-behind.md

      - alert: FlotillaStandbyUnreachable
        # The lag alone would miss this, because it stays at zero in an idle broker group.
        expr: >-
          flotilla_standby_lag_seconds
          and on (instance, broker) label_replace(flotilla_raft_peer_silence_seconds > 30, "broker", "$1", "peer", "(.*)")
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'standby {{ $labels.broker }} at site {{ $labels.site }} does not respond to its leader {{ $labels.instance }}'
          runbook: docs/runbooks/standby-behind.md

      - alert: FlotillaConsumerBehind
        expr: flotilla_consumer_lag_seconds > 300 unless ignoring (topic) flotilla_consumer_paused
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'consumer group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }}'
          runbook: docs/runbooks/consumer-behind.md

      - alert: FlotillaConsumerPaused
        expr: max by (job, group) (flotilla_consumer_paused) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'consumer group {{ $labels.group }} has been paused for over an hour'
          runbook: docs/runbooks/consumer-behind.md

      - alert: FlotillaDeadLetters
        # A series first appears with the first message of a consumer group, so it can start above 0, which increase() misses.
        expr: >-
          increase(flotilla_messages_dead_lettered_total[15m]) > 0
          or (flotilla_messages_dead_lettered_total > 0 unless flotilla_messages_dead_lettered_total offset 15m)
        labels: { severity: warning }
        annotations:
          summary: 'consumer group {{ $labels.group }} dead-lettered messages from {{ $labels.topic }}'
          runbook: docs/runbooks/dead-letters.md

      - alert: FlotillaRequestsRefused
        expr: sum by (instance, reason) (rate(flotilla_refused_total[5m])) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is refusing requests: {{ $labels.reason }}'
          runbook: docs/runbooks/requests-refused.md

      - alert: FlotillaEventLoopBlocked
        # Startup briefly blocks the event loop, so the first 5 minutes are ignored.
        expr: >-
          avg_over_time(nodejs_eventloop_lag_seconds{job="flotilla"}[5m]) > 0.2
          and time() - process_start_time_seconds{job="flotilla"} > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is overloaded: its event loop delay is {{ $value | humanizeDuration }}'
          runbook: docs/runbooks/event-loop-blocked.md

      - alert: FlotillaWorkersRestarting
        expr: increase(flotilla_gateway_worker_restarts_total[15m]) > 2.5
        labels: { severity: warning }
        annotations:
          summary: 'The gateway workers of {{ $labels.instance }} keep restarting, which disconnects their clients'
          runbook: docs/runbooks/workers-restarting.md

      - alert: FlotillaMemoryBudget
        expr: rate(flotilla_memory_refusals_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses clients, because its memory budget for {{ $labels.use }} is exhausted'
          runbook: docs/runbooks/memory-budget.md

      - alert: FlotillaMemoryNearlyFull
        expr: flotilla_memory_needed_ratio > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is near its memory limit, at which a leader refuses new topics, consumer groups and sessions'
          runbook: docs/runbooks/memory-limit.md

      - alert: FlotillaOpenFiles
        expr: process_open_fds{job="flotilla"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is close to its open file limit and will soon refuse connections'
          runbook: docs/runbooks/open-files.md

      - alert: FlotillaClockSkew
        expr: abs(flotilla_clock_skew_seconds) > 5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.instance }} differs from its broker group by {{ $value | humanizeDuration }}'
          runbook: docs/runbooks/wrong-clock.md

      - alert: FlotillaCertificateExpiring
        # Short-lived certificates are typically renewed when a third of their lifetime is left.
        expr: >-
          flotilla_tls_certificate_expiry_seconds > 0 < 14 * 86400
          and flotilla_tls_certificate_expiry_seconds < flotilla_tls_certificate_lifetime_seconds / 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.file }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          runbook: docs/runbooks/certificate-expiry.md

      - alert: FlotillaCertificateExpired
        expr: flotilla_tls_certificate_expiry_seconds <= 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.file }} on {{ $labels.instance }} has expired, so new TLS connections fail'
          runbook: docs/runbooks/certificate-expiry.md

      - alert: FlotillaIssuerKeysStale
        expr: flotilla_issuer_fetch_failing == 1 and flotilla_issuer_signing_keys > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot refresh the signing keys of {{ $labels.issuer }}, and uses the earlier ones'
          runbook: docs/runbooks/issuer-keys.md

      - alert: FlotillaIssuerKeysMissing
        expr: flotilla_issuer_signing_keys == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no signing keys of {{ $labels.issuer }}, so it refuses its tokens'
          runbook: docs/runbooks/issuer-keys.md
