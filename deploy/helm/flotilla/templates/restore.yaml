{{- with .Values.restore }}
{{- if .enabled }}
{{- $directory := required "restore.enabled requires restore.directory, which by default is the original cluster's name" .directory }}
{{- $groups := include "flotilla.groups" $ | fromYaml }}
{{- range $name, $group := $groups }}
---
# The StatefulSet uses this claim for its first pod, because the claim has the name that the StatefulSet would choose.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ include "flotilla.fullname" $ }}-{{ $name }}-0
  labels: {{- merge (include "flotilla.selector" (list $ "broker" $name) | fromYaml) ($.Values.commonLabels | default dict) | toYaml | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec: {{- include "flotilla.claimSpec" $group.storage | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "flotilla.fullname" $ }}-{{ $name }}-restore
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  # A second attempt would fail, because the command refuses a volume that is not empty.
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "flotilla.podLabels" (list $ (include "flotilla.selector" (list $ "restore")) $.Values.jobs) | nindent 8 }}
      annotations: {{- toYaml $.Values.jobs.podAnnotations | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- /* The volume may be bound to the node or zone of its first pod, so this pod is placed like the group's brokers. */}}
      {{- include "flotilla.podSpec" (list $ $group) | nindent 6 }}
      {{- include "flotilla.fields" (dict "initContainers" $.Values.jobs.extraInitContainers) | indent 6 }}
      containers:
        - name: restore
          args:
            - backup
            - restore
            - /var/lib/flotilla-backup/{{ $directory }}/{{ $name }}
            - /var/lib/flotilla
            - --cluster={{ include "flotilla.cluster" $ }}
            - --name={{ include "flotilla.fullname" $ }}-{{ $name }}-0
            {{- if $.Values.restore.reuseClusterName }}
            - --yes
            {{- end }}
          {{- include "flotilla.container" (list $ $.Values.jobs) | nindent 10 }}
            - { name: backup, mountPath: /var/lib/flotilla-backup, readOnly: true }
            - { name: data, mountPath: /var/lib/flotilla }
      volumes:
        {{- include "flotilla.items" $.Values.jobs.extraVolumes | indent 8 }}
        - name: backup
          persistentVolumeClaim:
            claimName: {{ required "restore.enabled requires restore.claimName, the PersistentVolumeClaim that holds the backup" $.Values.restore.claimName | quote }}
        - name: data
          persistentVolumeClaim: { claimName: data-{{ include "flotilla.fullname" $ }}-{{ $name }}-0 }
{{- end }}
{{- end }}
{{- end }}
