# docs/operations/kubernetes.md explains how to use these values.

image:
  # Required. Build the image from deploy/Dockerfile and push it to your registry.
  repository: ''
  # Default: the chart's appVersion.
  tag: ''
  # Pins the image, for example sha256:0123... It takes precedence over the tag.
  digest: ''
  pullPolicy: IfNotPresent
  # Names of Secrets with registry credentials.
  pullSecrets: []

# The cluster's name, which is stored on every volume and must never change. Default: the release name.
cluster: ''

# Replaces flotilla in the app.kubernetes.io/name label, and is appended to the release name in object names. Must never change.
nameOverride: ''
# The prefix of all object names. Must never change. Default: the release name.
fullnameOverride: ''
# Labels for the chart's objects and pods. They never become part of a selector.
commonLabels: {}

# The service account of all pods. Flotilla itself does not use the Kubernetes API.
serviceAccount:
  create: false
  # Default: the prefix of the object names if create is true, and otherwise the namespace's default account.
  name: ''
  annotations: {}
  automountServiceAccountToken: false

# Additional Kubernetes objects, as mappings or strings. Helm renders each one as a template.
extraObjects: []

# What the routes of classic RocketMQ clients list: one Service per broker group (service), or each broker's pod (pods).
classicRoutes: service

# One entry per broker group. An entry can override any value under `broker`, for example `g1: { size: 5 }`.
brokerGroups:
  g0: {}

# Defaults for all broker groups.
broker:
  # The number of brokers in the group: 1, 3 or 5.
  size: 3
  # If true, a broker with an empty volume waits to be added instead of bootstrapping a new, empty broker group.
  # Set it under brokerGroups.NAME as soon as that group is healthy. Changing it restarts no pod.
  join: false
  storage:
    # Brokers adapt their segment size and cleanup to the volume. Use at least 1Gi.
    size: 50Gi
    # Default: the Kubernetes cluster's default StorageClass.
    className: ''
  resources:
    requests: { cpu: '1', memory: 1Gi }
    limits: { memory: 2Gi }
  # How to separate the brokers of one group: required, preferred or none.
  spread:
    # With required, two brokers of a group never share a node.
    nodes: required
    # With required, the group spreads evenly over at least three zones.
    zones: preferred
  disruptionBudget:
    enabled: true
    # Must leave a majority: 1, or 2 in a group of five.
    maxUnavailable: 1
  # How long a terminating pod keeps serving, so that Services and load balancers can remove it before it drains.
  preStopSeconds: 5
  # Must be longer than preStopSeconds plus the configuration keys drainTimeout and stopTimeout.
  terminationGracePeriodSeconds: 60
  # The startup probe allows this much time for recovery from disk.
  startupTimeoutSeconds: 600
  # External access for classic RocketMQ clients, which need one Service per broker group. Requires external.enabled.
  classic:
    # The HOST:PORT at which clients reach the group's Service. {group} stands for the group's name.
    address: ''
    # For external.type NodePort. 0 lets Kubernetes choose.
    nodePort: 0
    # Added to external.annotations.
    annotations: {}
  # Configuration keys for brokers (docs/reference/config.md), for example `commitLog: { retention: { maxAge: 168h } }`.
  config: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  # Added to the anti-affinity rule of spread.nodes.
  affinity: {}
  # Replaces the constraints that `spread` generates. labelSelector defaults to the group's pods.
  topologySpreadConstraints: []
  # These lists have the format of the Kubernetes fields, and are added to the chart's own entries.
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  extraInitContainers: []
  extraContainers: []

# Values with the same name as under `broker` have the same meaning.
namesrv:
  replicas: 2
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }
  spread:
    nodes: preferred
    zones: preferred
  disruptionBudget:
    enabled: true
    maxUnavailable: 1
  preStopSeconds: 5
  terminationGracePeriodSeconds: 30
  startupTimeoutSeconds: 60
  config: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  affinity: {}
  topologySpreadConstraints: []
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  extraInitContainers: []
  extraContainers: []

# Configuration keys for both brokers and NameServers, for example `dashboard: read` or `log: { level: debug }`.
config: {}

security:
  auth:
    # Enables authentication. The Secret must contain the key files admin.key and secrets.key.
    secretName: ''
  # TLS on the client port. Set either secretName or certManager.enabled.
  tls:
    # A Secret that contains tls.crt, tls.key and ca.crt.
    secretName: ''
    certManager:
      enabled: false
      # For example { name: company-ca, kind: ClusterIssuer }. Default: the chart creates a private CA.
      issuerRef: {}
    # Whether the client port refuses plaintext connections once TLS is enabled.
    required: true
  # Mutual TLS between brokers and NameServers. Any certificate from this CA grants cluster membership.
  peerTls:
    secretName: ''
    certManager:
      enabled: false
      issuerRef: {}
  # Restricts the peer port to this release's brokers and NameServers.
  networkPolicy: true
  # The security context of all pods. The image's user is 65532.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }

# The Kubernetes cluster's DNS domain. It is used only for the names in cert-manager certificates.
clusterDomain: cluster.local

# One address for the SDK, the CLI and official gRPC clients outside Kubernetes.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  port: 10911
  # 0 lets Kubernetes choose.
  nodePort: 0
  annotations: {}
  loadBalancerSourceRanges: []
  # Local preserves the clients' IP addresses.
  externalTrafficPolicy: Cluster
  # The host names and IP addresses that clients connect to. They are added to the cert-manager certificate.
  hosts: []
  # Without security.auth.secretName, anyone who reaches the address has full access, so the chart requires this confirmation.
  allowUnauthenticated: false

# MQTT over TCP, TLS and WebSocket, on port 1883 of every broker. Set further mqtt.* keys under broker.config.
mqtt:
  enabled: false
  # Adds MQTT to the external Service. Requires external.enabled.
  external:
    enabled: false
    port: 1883
    # 0 lets Kubernetes choose.
    nodePort: 0

# AMQP 1.0 and JMS over TCP and TLS, on port 5672 of every broker. See also broker.config.createTopicsOnUse.
amqp:
  enabled: false
  # Adds AMQP to the external Service. Requires external.enabled.
  external:
    enabled: false
    port: 5672
    # 0 lets Kubernetes choose.
    nodePort: 0

# STOMP over TCP, TLS and WebSocket, on port 61613 of every broker. See also broker.config.createTopicsOnUse.
stomp:
  enabled: false
  # Adds STOMP to the external Service. Requires external.enabled.
  external:
    enabled: false
    port: 61613
    # 0 lets Kubernetes choose.
    nodePort: 0

# Publishes the dashboard. Requires authentication and TLS.
ingress:
  enabled: false
  host: ''
  className: ''
  # The Secret with the certificate that browsers see. Default: the ingress controller's default certificate.
  tlsSecretName: ''
  # The ingress controller must connect with HTTPS, and must keep each browser on one pod.
  annotations: {}

monitoring:
  # Requires the Prometheus Operator.
  serviceMonitor:
    enabled: false
    interval: 15s
    # Labels that your Prometheus uses to select ServiceMonitors and PrometheusRules.
    labels: {}
    # Also installs the alert rules. They cover every Flotilla cluster that Prometheus scrapes, so one release needs them.
    alerts: true
  # A ConfigMap with the Grafana dashboards, for Grafana's dashboard sidecar.
  grafana:
    enabled: false
    labels: { grafana_dashboard: '1' }

# Topics, consumer groups and users, in the format of docs/operations/apply.md. If any are declared, a Job runs `flotilla apply`
# after every installation and upgrade.
apply:
  # For example `orders: { type: FIFO, retention: 1w }`.
  topics: {}
  consumerGroups: {}
  users: {}
  # Names of Secrets with the users' secret keys. A user's secretFile is /etc/flotilla-secrets/SECRET/KEY.
  secrets: []
  # The kinds whose undeclared objects are deleted: topics, consumerGroups or users. Requires allowDataLoss.
  prune: []
  # Confirms pruning, and changes that delete stored messages, such as a shorter retention.
  allowDataLoss: false
  timeoutSeconds: 600

# A CronJob that backs up every broker group incrementally.
backup:
  enabled: false
  # An existing PersistentVolumeClaim. The chart does not own it, so it outlives the release.
  claimName: ''
  # Each group is stored in DIRECTORY/GROUP on the volume. Default: the cluster's name.
  directory: ''
  schedule: '0 * * * *'
  # A run is stopped after this time, and the next run resumes it.
  timeoutSeconds: 21600

# Restores every broker group of a new release from a backup. No broker runs while this is enabled.
restore:
  enabled: false
  claimName: ''
  # The backup.directory of the original release.
  directory: ''
  # Confirms that the new cluster has the original cluster's name. The original brokers must then never run again.
  reuseClusterName: false

# The pods that run CLI commands: apply, backup, restore and `helm test`.
jobs:
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  affinity: {}
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  extraInitContainers: []
