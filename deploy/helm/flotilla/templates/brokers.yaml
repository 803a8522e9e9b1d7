# Headless Service that gives each pod a DNS name. A new group's brokers must reach each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "flotilla.fullname" $ }}-brokers
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    flotilla/metrics: 'true'
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "flotilla.selector" (list . "broker") | nindent 4 }}
  # A service mesh infers the protocol from the name or appProtocol, and the client port carries more than gRPC.
  ports:
    - { name: tcp-client, port: 10911, appProtocol: tcp }
    - { name: tcp-vip, port: 10909, appProtocol: tcp }
    - { name: peer, port: 10912 }
    - { name: admin, port: 10913 }
---
# Routes to the ready brokers, for clients that do not use a NameServer.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "flotilla.fullname" $ }}-ready-brokers
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  selector: {{- include "flotilla.selector" (list . "broker") | nindent 4 }}
  ports: [{ name: tcp-client, port: 10911, appProtocol: tcp }{{ range $protocol, $port := include "flotilla.protocolPorts" $ | fromYaml }}, { name: {{ $protocol }}, port: {{ $port }} }{{ end }}]
{{- range $name, $group := include "flotilla.groups" . | fromYaml }}
{{- $setName := print (include "flotilla.fullname" $) "-" $name }}
{{- $selector := include "flotilla.selector" (list $ "broker" $name) }}
{{- $config := include "flotilla.brokerConfig" (list $ $name $group) }}
{{- $pod := include "flotilla.brokerPod" (list $ $name $group) }}
{{- $topology := include "flotilla.topologyConfig" (list $ $name $group) }}
---
# The broker group's address in classic routes. Unlike a pod's address, it stays valid when a broker stops.
apiVersion: v1
kind: Service
metadata:
  name: {{ $setName }}-client
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  selector: {{- $selector | nindent 4 }}
  ports:
    - { name: tcp-client, port: 10911, appProtocol: tcp }
    # rocketmq-dashboard and old Java clients connect to the client port minus 2.
    - { name: tcp-vip, port: 10909, appProtocol: tcp }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $setName }}
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
data:
  broker.yaml: |
    # Configuration shared by the brokers of one group. Each broker's name is its pod name (FLOTILLA_NAME).
    {{- mergeOverwrite (fromYaml $config) (fromYaml $topology) | toYaml | nindent 4 }}
{{- if $group.disruptionBudget.enabled }}
---
# Evictions must leave a majority of the broker group running.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $setName }}
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  maxUnavailable: {{ $group.disruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $setName }}
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
  annotations:
    flotilla/cluster: {{ include "flotilla.cluster" $ | quote }}
    flotilla/pod-checksum: {{ sha256sum $pod | quote }}
    flotilla/storage: {{ toJson $group.storage | quote }}
spec:
  replicas: {{ ternary 0 $group.size $.Values.restore.enabled }}
  serviceName: {{ include "flotilla.fullname" $ }}-brokers
  # Starting the pods in order would deadlock, because the first pod is not ready until the group has a leader.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template: {{- $pod | nindent 4 }}
  # The volumes are retained when the pods or the StatefulSet are deleted.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{- include "flotilla.claimSpec" $group.storage | nindent 8 }}
{{- end }}
