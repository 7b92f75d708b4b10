# Three pods that elect among themselves over peers://. docs/stores/peers.md explains the probes.
#
#   kubectl create secret generic billing-peers --from-literal=secret="$(openssl rand -hex 32)"
#   kubectl apply -f peers.yaml
apiVersion: v1
kind: Service
metadata:
  name: billing-peers
spec:
  clusterIP: None
  # A pod becomes ready only after it has found the others, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector: { app: billing }
  ports:
    - { name: peers, port: 7000 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: billing
spec:
  serviceName: billing-peers
  replicas: 3
  # A single pod is no majority: under OrderedReady the second one would never be created.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app: billing }
  template:
    metadata:
      labels: { app: billing }
    spec:
      securityContext: { fsGroup: 1000 } # lets any user of the image write to the volume
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing }
      containers:
        - name: billing
          image: billing:1.0 # your image, with the interrex command in it
          # Append `-- PROGRAM` to run it on the leader, or ask localhost:8080/leader from another container.
          command: [interrex, run, --name, billing, --successor, newest, --http, '0.0.0.0:8080']
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: SECRET
              valueFrom: { secretKeyRef: { name: billing-peers, key: secret } }
            - name: INTERREX_URL
              value: peers://billing-0.billing-peers:7000,billing-1.billing-peers:7000,billing-2.billing-peers:7000?self=$(POD).billing-peers:7000&secret=$(SECRET)&dir=/var/lib/interrex
          volumeMounts:
            - { name: state, mountPath: /var/lib/interrex }
          ports:
            - { name: peers, containerPort: 7000 }
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /caught-up, port: http }
            periodSeconds: 1
            failureThreshold: 5 # outlasts a failover, during which no pod has caught up
          livenessProbe:
            httpGet: { path: /healthz, port: http }
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
---
# Node drains wait for the same signal.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: billing
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: billing }
