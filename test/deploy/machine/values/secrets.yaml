security:
  auth: { secretName: flotilla-keys }
  tls: { secretName: flotilla-tls }
  peerTls: { secretName: flotilla-peer-tls }
external: { enabled: true, type: NodePort, nodePort: 30911, externalTrafficPolicy: Local }
broker:
  classic: { address: 'mq.example.com:30912', nodePort: 30912 }
backup: { enabled: true, claimName: flotilla-backup }
