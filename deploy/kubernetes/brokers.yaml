# Generated from deploy/helm/flotilla by `npm run gen:manifests`.
# Evictions must leave a majority of the broker group running.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: broker
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: broker
---
# Headless Service that gives each pod a DNS name. A new group's brokers must reach each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: brokers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: broker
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
  name: ready-brokers
spec:
  selector:
    app.kubernetes.io/name: broker
  ports: [{ name: tcp-client, port: 10911, appProtocol: tcp }]
---
# The broker group's address in classic routes. Unlike a pod's address, it stays valid when a broker stops.
apiVersion: v1
kind: Service
metadata:
  name: broker-client
spec:
  selector:
    app.kubernetes.io/name: broker
  ports:
    - { name: tcp-client, port: 10911, appProtocol: tcp }
    # rocketmq-dashboard and old Java clients connect to the client port minus 2.
    - { name: tcp-vip, port: 10909, appProtocol: tcp }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: broker
spec:
  replicas: 3
  serviceName: brokers
  # Starting the pods in order would deadlock, because the first pod is not ready until the group has a leader.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: broker
  template:
    metadata:
      labels:
        app.kubernetes.io/name: broker
    spec:
      # Must cover the preStop hook and the shutdown, in which a broker moves its leadership and clients away.
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: broker
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: broker
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: broker
          args: [broker, start, -c, /etc/flotilla/broker.yaml]
          ports:
            - { name: tcp-client, containerPort: 10911 }
            - { name: tcp-vip, containerPort: 10909 }
            - { name: peer, containerPort: 10912 }
            - { name: admin, containerPort: 10913 }
          startupProbe:
            httpGet: { path: /startupz, port: admin }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: '/readyz', port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
          # The pod must leave its Services before SIGTERM makes it drain, or its clients could reconnect to it.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          image: flotilla
          imagePullPolicy: IfNotPresent
          env:
            - name: FLOTILLA_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: '1'
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/flotilla, readOnly: true }
            - { name: data, mountPath: /var/lib/flotilla }
      volumes:
        - name: config
          configMap: { name: config }
  # The volumes are retained when the pods or the StatefulSet are deleted.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 50Gi } }
