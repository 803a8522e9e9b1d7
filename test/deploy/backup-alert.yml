# For `promtool test rules`. chart-archive.test.ts puts this file beside the rule that the chart renders.
rule_files: [rules.json]
evaluation_interval: 1m
tests:
  - name: two hourly runs fail, and the third succeeds
    interval: 1m
    input_series:
      - series: 'kube_cronjob_status_active{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '0x59 1x2 0x56 1x2 0x56 1x2 0x20'
      - series: 'kube_cronjob_status_last_schedule_time{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '0x59 3600x59 7200x59 10800x23'
      - series: 'kube_cronjob_status_last_successful_time{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '60x182 10980x20'
    alert_rule_test:
      - { eval_time: 59m, alertname: FlotillaBackupFailed, exp_alerts: [] }
      - eval_time: 90m
        alertname: FlotillaBackupFailed
        exp_alerts: &failed
          - exp_labels: { severity: warning, namespace: flotilla, cronjob: flotilla-backup }
            exp_annotations:
              summary: the last run of the CronJob flotilla/flotilla-backup failed, so the backup is out of date
              runbook: docs/runbooks/backup-failed.md
      - eval_time: 121m
        alertname: FlotillaBackupFailed
        exp_alerts: *failed
      - { eval_time: 190m, alertname: FlotillaBackupFailed, exp_alerts: [] }

  - name: the first run fails
    interval: 1m
    input_series:
      - series: 'kube_cronjob_status_active{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '1x2 0x40'
      - series: 'kube_cronjob_status_last_schedule_time{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '60x43'
    alert_rule_test:
      - eval_time: 30m
        alertname: FlotillaBackupFailed
        exp_alerts: *failed

  - name: a long run has not failed
    interval: 1m
    input_series:
      - series: 'kube_cronjob_status_active{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '0x59 1x120'
      - series: 'kube_cronjob_status_last_schedule_time{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '0x59 3600x120'
      - series: 'kube_cronjob_status_last_successful_time{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '60x180'
    alert_rule_test:
      - { eval_time: 79m, alertname: FlotillaBackupFailed, exp_alerts: [] }
      - { eval_time: 170m, alertname: FlotillaBackupFailed, exp_alerts: [] }

  - name: a suspended CronJob and another application's CronJob are ignored
    interval: 1m
    input_series:
      - series: 'kube_cronjob_status_active{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '0x40'
      - series: 'kube_cronjob_status_last_schedule_time{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '60x40'
      - series: 'kube_cronjob_spec_suspend{namespace="flotilla",cronjob="flotilla-backup"}'
        values: '1x40'
      - series: 'kube_cronjob_status_active{namespace="flotilla",cronjob="db-backup"}'
        values: '0x40'
      - series: 'kube_cronjob_status_last_schedule_time{namespace="flotilla",cronjob="db-backup"}'
        values: '60x40'
    alert_rule_test:
      - { eval_time: 30m, alertname: FlotillaBackupFailed, exp_alerts: [] }
