# Generated from deploy/helm/flotilla by `npm run gen:manifests`.
adminListen: 0.0.0.0:9877
classic:
  address: g0=broker-client:10911
cluster: kubernetes
listen: 0.0.0.0:9876
