# /etc/flotilla/broker.yaml on the machine 10.0.0.1. On the other machines, change only `name` and the three listen addresses.
cluster: prod
group: g0
name: broker-0
dataDir: /var/lib/flotilla
listen: 10.0.0.1:10911
peerListen: 10.0.0.1:10912
adminListen: 127.0.0.1:10913
# rocketmq-dashboard connects to the client port minus 2, which is 10909.
classic: { vipPort: true }
namesrv: [10.0.0.1:9876, 10.0.0.2:9876]
members:
  - { name: broker-0, peerAddress: 10.0.0.1:10912, clientAddress: 10.0.0.1:10911 }
  - { name: broker-1, peerAddress: 10.0.0.2:10912, clientAddress: 10.0.0.2:10911 }
  - { name: broker-2, peerAddress: 10.0.0.3:10912, clientAddress: 10.0.0.3:10911 }
