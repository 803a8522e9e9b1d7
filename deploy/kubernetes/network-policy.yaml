# Generated from deploy/helm/flotilla by `npm run gen:manifests`.
# Restricts the peer port to brokers and NameServers. Unless peerTls is set, anyone who can reach that port can replicate
# the log and forward requests.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: broker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: broker
  policyTypes: [Ingress]
  ingress:
    # The client port is given by number, because the pods of earlier releases have another name for it.
    - ports: [{ port: 10911 }, { port: 10909 }, { port: admin }]
    - ports: [{ port: peer }]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: broker
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: namesrv
