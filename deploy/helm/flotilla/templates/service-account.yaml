{{- if (.Values.serviceAccount).create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "flotilla.serviceAccount" . | quote }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
  {{- include "flotilla.fields" (pick .Values.serviceAccount "annotations") | indent 2 }}
{{- end }}
