{{/* The archive's URL, or nothing if the release has no archive. */}}
{{- define "flotilla.archiveUrl" -}}
{{- with .Values.archive }}
{{- if .claimName }}file:///var/lib/flotilla-archive{{ else }}{{ .url | default "" }}{{ end }}
{{- end }}
{{- end }}

{{/* The brokers' archive.* keys. Without a url, a broker uploads nothing, but still reads the messages that were archived. */}}
{{- define "flotilla.archiveConfig" -}}
{{- if include "flotilla.archiveUrl" . }}
{{- with .Values.archive }}
{{- include "flotilla.fields" (pick . "endpoint" "region") }}
{{- if not .readOnly }}
url: {{ include "flotilla.archiveUrl" $ | quote }}
{{- include "flotilla.fields" (pick . "interval" "restoreWindow") }}
{{- end }}
{{- if kindIs "bool" .pathStyle }}
pathStyle: {{ .pathStyle }}
{{- end }}
{{- if .secretName }}
credentialsFile: /etc/flotilla-archive-key/s3.key
{{- end }}
{{- if .caSecretName }}
caFile: /etc/flotilla-archive-ca/ca.crt
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "flotilla.archiveVolumes" -}}
{{- include "flotilla.secretVolumes" (list . "archive") }}
{{- with (.Values.archive).claimName }}
- name: archive
  persistentVolumeClaim: { claimName: {{ quote . }} }
{{- end }}
{{- end }}

{{/* Takes (list ROOT IS_READ_ONLY). */}}
{{- define "flotilla.archiveMounts" -}}
{{- include "flotilla.secretMounts" (list (first .) "archive") }}
{{- if ((first .).Values.archive).claimName }}
- { name: archive, mountPath: /var/lib/flotilla-archive, readOnly: {{ last . | default false }} }
{{- end }}
{{- end }}
