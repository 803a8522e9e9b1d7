# Generated from deploy/helm/flotilla by `npm run gen:manifests`.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: namesrv
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: namesrv
---
# Headless Service that gives each pod a DNS name, even before the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: namesrvs
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: namesrv
  ports:
    - { name: tcp-client, port: 9876, appProtocol: tcp }
    - { name: admin, port: 9877 }
---
# Clients inside Kubernetes connect to this Service at flotilla.flotilla.svc:9876
apiVersion: v1
kind: Service
metadata:
  name: 'flotilla'
spec:
  selector:
    app.kubernetes.io/name: namesrv
  ports: [{ name: tcp-client, port: 9876, appProtocol: tcp }]
---
# The dashboard. A login is valid on one NameServer only, so each client stays on one pod.
apiVersion: v1
kind: Service
metadata:
  name: dashboard
spec:
  sessionAffinity: ClientIP
  selector:
    app.kubernetes.io/name: namesrv
  ports: [{ name: admin, port: 9877 }]
---
# NameServers store no data. They use a StatefulSet for its stable names, because brokers register with each NameServer.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: namesrv
spec:
  replicas: 2
  serviceName: namesrvs
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: namesrv
  template:
    metadata:
      labels:
        app.kubernetes.io/name: namesrv
    spec:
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
              app.kubernetes.io/name: namesrv
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: namesrv
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      terminationGracePeriodSeconds: 30
      containers:
        - name: namesrv
          args: [namesrv, start, -c, /etc/flotilla/namesrv.yaml]
          ports:
            - { name: tcp-client, containerPort: 9876 }
            - { name: admin, containerPort: 9877 }
          startupProbe:
            httpGet: { path: /startupz, port: admin }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 30
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: '/readyz?routed', port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
          # The pod must leave its Services before SIGTERM makes it drain, or its clients could reconnect to it.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          image: flotilla
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/flotilla, readOnly: true }
      volumes:
        - name: config
          configMap: { name: config }
