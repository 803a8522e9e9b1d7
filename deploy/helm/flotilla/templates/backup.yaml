{{- with .Values.backup }}
{{- if .enabled }}
{{- $keep := empty .keep | ternary "" (print " --keep " .keep) }}
{{- $directory := .directory | default (include "flotilla.cluster" $) -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "flotilla.fullname" $ }}-backup
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  schedule: {{ quote .schedule }}
  suspend: {{ or $.Values.restore.enabled ($.Values.site).standby false }}
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels: {{- include "flotilla.labels" $ | nindent 8 }}
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ int .timeoutSeconds }}
      template:
        metadata:
          labels: {{- include "flotilla.podLabels" (list $ (include "flotilla.selector" (list $ "backup")) $.Values.jobs) | nindent 12 }}
          annotations: {{- toYaml $.Values.jobs.podAnnotations | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- include "flotilla.podSpec" (list $ $.Values.jobs) | nindent 10 }}
          {{- include "flotilla.fields" (dict "initContainers" $.Values.jobs.extraInitContainers) | indent 10 }}
          # One pod backs up all broker groups, so a ReadWriteOnce volume is enough.
          containers:
            {{- range $name, $_ := $.Values.brokerGroups }}
            {{- include "flotilla.cliContainer" (list $ $name (printf "backup create /var/lib/flotilla-backup/%s/%s --group %s%s" $directory $name $name $keep)) | nindent 12 }}
                - { name: backup, mountPath: /var/lib/flotilla-backup }
            {{- end }}
          volumes:
            {{- include "flotilla.items" $.Values.jobs.extraVolumes | indent 12 }}
            - name: backup
              persistentVolumeClaim:
                claimName: {{ required "backup.enabled requires backup.claimName, the name of an existing PersistentVolumeClaim" .claimName | quote }}
            {{- include "flotilla.secretVolumes" (list $ "client") | indent 12 }}
{{- end }}
{{- end }}
