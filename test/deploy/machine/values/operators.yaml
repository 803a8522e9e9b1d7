image: { pullSecrets: [registry] }
brokerGroups:
  g1: { size: 5, disruptionBudget: { maxUnavailable: 2 }, spread: { nodes: preferred, zones: required } }
broker:
  classic: { address: '{group}.example.com:10911' }
  nodeSelector: { disk: ssd }
  tolerations: [{ key: dedicated, operator: Exists }]
  podLabels: { team: payments }
  podAnnotations: { example.com/owner: payments }
security:
  auth: { secretName: flotilla-keys }
  tls: { certManager: { enabled: true, issuerRef: { name: company-ca, kind: ClusterIssuer } } }
  peerTls: { certManager: { enabled: true } }
external: { enabled: true, hosts: [mq.example.com, 192.0.2.1], loadBalancerSourceRanges: [192.0.2.0/24] }
ingress: { enabled: true, host: flotilla.example.com, className: nginx, tlsSecretName: dashboard }
monitoring:
  serviceMonitor: { enabled: true, labels: { release: prometheus } }
  grafana: { enabled: true }
backup: { enabled: true, claimName: flotilla-backup }
