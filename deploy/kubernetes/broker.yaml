# Generated from deploy/helm/flotilla by `npm run gen:manifests`.
# Configuration shared by the brokers of one group. Each broker's name is its pod name (FLOTILLA_NAME).
adminListen: 0.0.0.0:10913
classic:
  address: g0=broker-client:10911
  vipPort: true
cluster: kubernetes
dataDir: /var/lib/flotilla
group: g0
listen: 0.0.0.0:10911
members:
  - clientAddress: broker-0.brokers.flotilla.svc:10911
    name: broker-0
    peerAddress: broker-0.brokers.flotilla.svc:10912
  - clientAddress: broker-1.brokers.flotilla.svc:10911
    name: broker-1
    peerAddress: broker-1.brokers.flotilla.svc:10912
  - clientAddress: broker-2.brokers.flotilla.svc:10911
    name: broker-2
    peerAddress: broker-2.brokers.flotilla.svc:10912
namesrv:
  - namesrv-0.namesrvs.flotilla.svc:9876
  - namesrv-1.namesrvs.flotilla.svc:9876
peerListen: 0.0.0.0:10912
