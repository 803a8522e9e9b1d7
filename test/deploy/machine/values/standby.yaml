cluster: prod
classicRoutes: pods
broker: { join: true }
security:
  auth: { secretName: keys }
  peerTls: { secretName: peer-tls }
archive:
  url: s3://acme/prod
  secretName: s3-key
  caSecretName: s3-ca
  egress: [{ to: [{ ipBlock: { cidr: 198.51.100.0/24 } }], ports: [{ port: 443 }] }]
site:
  name: dr
  standby: true
  domain: dr.example.com
  remoteNamesrv: ['prod-namesrv-0.main.example.com:9876']
  allowFrom: [{ ipBlock: { cidr: 192.0.2.0/24 } }]
  loadBalancers:
    enabled: true
    annotations: { external-dns.alpha.kubernetes.io/hostname: '{host}' }
    loadBalancerSourceRanges: [192.0.2.0/24]
