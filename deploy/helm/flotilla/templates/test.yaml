# `helm test` checks the cluster's health, and then passes a message through a temporary topic.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "flotilla.fullname" $ }}-test
  labels: {{- include "flotilla.podLabels" (list $ (include "flotilla.selector" (list . "test")) .Values.jobs) | nindent 4 }}
  annotations: {{- merge (dict "helm.sh/hook" "test") .Values.jobs.podAnnotations | toYaml | nindent 4 }}
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 280
  {{- include "flotilla.podSpec" (list . .Values.jobs) | nindent 2 }}
  # The image has no shell, so each step is a container. Init containers run in order and stop at the first failure.
  initContainers:
    {{- include "flotilla.items" .Values.jobs.extraInitContainers | indent 4 }}
    {{- include "flotilla.cliContainer" (list . "health" "cluster health --wait 3m") | nindent 4 }}
    {{- include "flotilla.cliContainer" (list . "create" "topic create flotilla-helm-test --queues 1") | nindent 4 }}
    {{- include "flotilla.cliContainer" (list . "produce" "produce flotilla-helm-test hello") | nindent 4 }}
    {{- include "flotilla.cliContainer" (list . "consume" "consume flotilla-helm-test --group flotilla-helm-test --max 1 --follow") | nindent 4 }}
  containers:
    {{- include "flotilla.cliContainer" (list . "delete" "topic delete flotilla-helm-test --yes") | nindent 4 }}
  volumes:
    {{- include "flotilla.items" .Values.jobs.extraVolumes | indent 4 }}
    {{- include "flotilla.secretVolumes" (list . "client") | indent 4 }}
