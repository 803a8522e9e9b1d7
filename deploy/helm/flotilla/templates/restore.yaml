{{- with .Values.restore }}
{{- if .enabled }}
{{- $restore := . }}
{{- if eq (empty .sourceCluster) (empty .claimName) }}
  {{- fail "restore.enabled requires either restore.sourceCluster, to restore from the archive, or restore.claimName, the PersistentVolumeClaim that holds a backup" }}
{{- end }}
{{- if and .claimName (or .takeOver .histories) }}
  {{- fail "restore.takeOver and restore.histories apply only to the archive; remove them, or set restore.sourceCluster instead of restore.claimName" }}
{{- end }}
{{- if and .sourceCluster (not (include "flotilla.archiveUrl" $)) }}
  {{- fail "restore.sourceCluster requires the original release's archive.url or archive.claimName" }}
{{- end }}
{{- if and (eq (.sourceCluster | default "") (include "flotilla.cluster" $)) (not .takeOver) }}
  {{- fail "the new cluster has the original cluster's name; choose another name for a drill, or confirm with restore.takeOver that the original cluster is lost" }}
{{- end }}
{{- if and .takeOver ($.Values.archive).readOnly }}
  {{- fail "restore.takeOver writes to the archive, so it cannot be combined with archive.readOnly" }}
{{- end }}
{{- range keys (.histories | default dict) }}
  {{- if not (hasKey $.Values.brokerGroups .) }}
    {{- fail (printf "restore.histories names %s, which is not in brokerGroups" .) }}
  {{- end }}
{{- end }}
{{- $archive := include "flotilla.archiveConfig" $ | fromYaml }}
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
    # Argo CD ignores Helm's annotation when it prunes, and this claim leaves the manifests when the restore ends.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec: {{- include "flotilla.claimSpec" $group.storage | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "flotilla.fullname" $ }}-{{ $name }}-restore
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  # Each attempt resumes the previous one.
  backoffLimit: 3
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
            {{- if $restore.sourceCluster }}
            - {{ include "flotilla.archiveUrl" $ | quote }}
            {{- else }}
            - /var/lib/flotilla-backup/{{ required "restore.claimName requires restore.directory, which by default is the original cluster's name" $restore.directory }}/{{ $name }}
            {{- end }}
            - /var/lib/flotilla
            - --cluster={{ include "flotilla.cluster" $ }}
            - --name={{ include "flotilla.fullname" $ }}-{{ $name }}-0
            {{- with $restore.at }}
            - {{ print "--at=" . | quote }}
            {{- end }}
            {{- with $restore.sourceCluster }}
            - --source-cluster={{ . }}
            - --group={{ $name }}
            {{- with get ($restore.histories | default dict) $name }}
            - --history={{ . }}
            {{- end }}
            {{- range $key, $option := dict "endpoint" "endpoint" "region" "region" "pathStyle" "path-style" "credentialsFile" "archive-credentials" "caFile" "archive-ca" }}
            {{- if hasKey $archive $key }}
            - {{ printf "--%s=%v" $option (get $archive $key) | quote }}
            {{- end }}
            {{- end }}
            {{- end }}
            {{- if $restore.takeOver }}
            - --take-over
            {{- end }}
            {{- if or $restore.takeOver $restore.reuseClusterName }}
            - --yes
            {{- end }}
          {{- include "flotilla.container" (list $ $.Values.jobs) | nindent 10 }}
            {{- if $restore.sourceCluster }}
            {{- include "flotilla.archiveMounts" (list $ (not $restore.takeOver)) | indent 12 }}
            {{- else }}
            - { name: backup, mountPath: /var/lib/flotilla-backup, readOnly: true }
            {{- end }}
            - { name: data, mountPath: /var/lib/flotilla }
      volumes:
        {{- include "flotilla.items" $.Values.jobs.extraVolumes | indent 8 }}
        {{- if $restore.sourceCluster }}
        {{- include "flotilla.archiveVolumes" $ | indent 8 }}
        {{- else }}
        - name: backup
          persistentVolumeClaim: { claimName: {{ quote $restore.claimName }} }
        {{- end }}
        - name: data
          persistentVolumeClaim: { claimName: data-{{ include "flotilla.fullname" $ }}-{{ $name }}-0 }
{{- end }}
{{- end }}
{{- end }}
