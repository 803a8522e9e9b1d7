image:
  repository: flotilla
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
nameOverride: queue
fullnameOverride: mq
commonLabels: { team: payments }
serviceAccount: { create: true, annotations: { example.com/role: mq } }
security:
  auth: { secretName: flotilla-keys }
backup: { enabled: true, claimName: flotilla-backup }
apply:
  topics: { orders: { retention: 1w }, events: null }
  users: { alice: { secretFile: /etc/flotilla-secrets/users/alice } }
  secrets: [users]
broker: &pod
  extraEnv: &env [{ name: TZ, value: UTC }]
  extraEnvFrom: &envFrom [{ configMapRef: { name: mq-text } }]
  extraVolumes: &volumes [{ name: scratch, emptyDir: {} }]
  extraVolumeMounts: &mounts [{ name: scratch, mountPath: /scratch }]
  extraInitContainers: &init
    - name: prepare
      image: tools
      securityContext: &restricted { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
  extraContainers: [{ name: sidecar, image: tools, securityContext: *restricted }]
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: room, whenUnsatisfiable: ScheduleAnyway }]
  affinity: &affinity
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{ matchExpressions: [{ key: ssd, operator: Exists }] }]
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - { topologyKey: rack, labelSelector: { matchLabels: { app: database } } }
namesrv: *pod
jobs:
  extraEnv: *env
  extraEnvFrom: *envFrom
  extraVolumes: *volumes
  extraVolumeMounts: *mounts
  extraInitContainers: *init
  affinity: *affinity
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata: { name: '{{ include "flotilla.fullname" . }}-mapping', labels: { team: payments } }
  - |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: mq-text
      labels: {{- include "flotilla.labels" . | nindent 4 }}
