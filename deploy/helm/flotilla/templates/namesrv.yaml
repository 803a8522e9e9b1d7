{{- $namesrv := .Values.namesrv }}
{{- $selector := include "flotilla.selector" (list . "namesrv") }}
{{- $config := include "flotilla.namesrvConfig" . -}}
# Headless Service that gives each pod a DNS name, even before the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "flotilla.fullname" $ }}-namesrvs
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    flotilla/metrics: 'true'
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $selector | nindent 4 }}
  ports:
    - { name: tcp-client, port: 9876, appProtocol: tcp }
    - { name: admin, port: 9877 }
---
# Clients inside Kubernetes connect to this Service at {{ include "flotilla.address" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "flotilla.fullname" $ | quote }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  selector: {{- $selector | nindent 4 }}
  ports: [{ name: tcp-client, port: 9876, appProtocol: tcp }]
---
# The dashboard. A login is valid on one NameServer only, so each client stays on one pod.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "flotilla.fullname" $ }}-dashboard
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  sessionAffinity: ClientIP
  selector: {{- $selector | nindent 4 }}
  ports: [{ name: admin, port: 9877 }]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "flotilla.fullname" $ }}-namesrv
  labels: {{- include "flotilla.labels" . | nindent 4 }}
data:
  namesrv.yaml: |
    {{- $config | nindent 4 }}
{{- if $namesrv.disruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "flotilla.fullname" $ }}-namesrv
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ $namesrv.disruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
---
# NameServers store no data. They use a StatefulSet for its stable names, because brokers register with each NameServer.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "flotilla.fullname" $ }}-namesrv
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  replicas: {{ $namesrv.replicas }}
  serviceName: {{ include "flotilla.fullname" $ }}-namesrvs
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- include "flotilla.podLabels" (list $ $selector $namesrv) | nindent 8 }}
      annotations: {{- merge (dict "checksum/config" (sha256sum $config)) $namesrv.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "flotilla.podSpec" (list . (include "flotilla.withSpread" (list $namesrv $selector) | fromYaml)) | nindent 6 }}
      terminationGracePeriodSeconds: {{ int $namesrv.terminationGracePeriodSeconds }}
      {{- include "flotilla.fields" (dict "initContainers" $namesrv.extraInitContainers) | indent 6 }}
      containers:
        - name: namesrv
          args: [namesrv, start, -c, /etc/flotilla/namesrv.yaml]
          ports:
            - { name: tcp-client, containerPort: 9876 }
            - { name: admin, containerPort: 9877 }
          {{- include "flotilla.lifecycle" (list $namesrv "/readyz?routed") | nindent 10 }}
          {{- include "flotilla.container" (list . $namesrv) | nindent 10 }}
            - { name: config, mountPath: /etc/flotilla, readOnly: true }
            {{- include "flotilla.secretMounts" (list . "server") | indent 12 }}
        {{- include "flotilla.items" $namesrv.extraContainers | indent 8 }}
      volumes:
        {{- include "flotilla.items" $namesrv.extraVolumes | indent 8 }}
        - name: config
          configMap: { name: {{ include "flotilla.fullname" $ }}-namesrv }
        {{- include "flotilla.secretVolumes" (list . "server") | indent 8 }}
