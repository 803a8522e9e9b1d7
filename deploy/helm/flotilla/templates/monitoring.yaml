{{- $labels := include "flotilla.chartLabels" . }}
{{- with .Values.monitoring.serviceMonitor }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "flotilla.fullname" $ | quote }}
  labels: {{- merge (fromYaml $labels) .labels ($.Values.commonLabels | default dict) | toYaml | nindent 4 }}
spec:
  # The headless Services list every pod once, even while the pod is not ready.
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ $.Release.Name | quote }}
      flotilla/metrics: 'true'
  endpoints:
    - port: admin
      path: /metrics
      interval: {{ .interval }}
      relabelings:
        # The alert rules and Grafana dashboards select this job name.
        - { action: replace, targetLabel: job, replacement: flotilla }
        # Unlike its IP address, a pod's name survives a restart.
        - action: replace
          sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
          separator: /
          targetLabel: instance
{{- if and $.Values.backup.enabled (dig "alert" true $.Values.backup) }}
{{- $cronJob := printf `{namespace="%s",cronjob="%s-backup"}` $.Release.Namespace (include "flotilla.fullname" $) }}
---
# Unlike the other alerts, this one belongs to a release, because only its name identifies the CronJob.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "flotilla.fullname" $ }}-backup
  labels: {{- merge (fromYaml $labels) .labels ($.Values.commonLabels | default dict) | toYaml | nindent 4 }}
spec:
  groups:
    - name: flotilla-backup
      rules:
        - alert: FlotillaBackupFailed
          # The last scheduled run has not succeeded. A long run is not a failure, and a short one does not resolve the alert.
          expr: >-
            (min_over_time(kube_cronjob_status_active{{ $cronJob }}[15m]) == 0
            and kube_cronjob_status_last_schedule_time)
            unless kube_cronjob_status_last_successful_time >= kube_cronjob_status_last_schedule_time
            unless kube_cronjob_spec_suspend == 1
          for: 20m
          labels: { severity: warning }
          annotations:
            summary: the last run of the CronJob {{ $.Release.Namespace }}/{{ include "flotilla.fullname" $ }}-backup failed, so the backup is out of date
            runbook: docs/runbooks/backup-failed.md
{{- end }}
{{- if .alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "flotilla.fullname" $ | quote }}
  labels: {{- merge (fromYaml $labels) .labels ($.Values.commonLabels | default dict) | toYaml | nindent 4 }}
spec: {{- $.Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.monitoring.grafana }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "flotilla.fullname" $ }}-grafana
  labels: {{- merge (fromYaml $labels) .labels ($.Values.commonLabels | default dict) | toYaml | nindent 4 }}
data:
  {{- range $path, $_ := $.Files.Glob "files/grafana/*.json" }}
  flotilla-{{ base $path }}: {{ $.Files.Get $path | toJson }}
  {{- end }}
{{- end }}
{{- end }}
