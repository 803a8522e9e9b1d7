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
