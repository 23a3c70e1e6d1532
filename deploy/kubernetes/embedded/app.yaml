# The pods of an application are the nodes of the cluster: app.mjs. Build its image with ../Dockerfile, and then:
#   kubectl apply -f app.yaml
# ../holdfast.yaml explains the settings that have no comment here.

apiVersion: v1
kind: Service
metadata: { name: shop-peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: grpc, port: 7400 }
---
# Requests of users.
apiVersion: v1
kind: Service
metadata: { name: shop }
spec:
  selector: { app: shop }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: shop }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: shop }
---
# Connections between nodes are neither encrypted nor authenticated, so only pods of this namespace may open them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: shop }
spec:
  podSelector:
    matchLabels: { app: shop }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: 8080 }
    - from:
        - podSelector: {}
      ports:
        - { port: 7400 }
        - { port: 8400 }
---
apiVersion: apps/v1
# These nodes need fixed names and volumes of their own. For a Deployment, see ../autoscaled/app.yaml.
kind: StatefulSet
metadata: { name: shop }
spec:
  serviceName: shop-peers
  # For more pods, add a Deployment that connects to these. Three or five nodes are enough.
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      terminationGracePeriodSeconds: 30
      shareProcessNamespace: true
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # The pod of a drained machine waits, instead of moving beside another voter for good. Keep this equal to
          # the replicas. For a trial on fewer machines, delete it.
          minDomains: 3
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: { app: shop }
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop
          image: shop:local
          # Not "npm start": npm would receive the signal to stop.
          command: [node, app.mjs]
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: APP_PORT, value: "8080" }
            - { name: DRAIN_MS, value: "3000" }
            - { name: DATA_DIR, value: /data/node }
            - { name: NODE_LISTEN, value: "0.0.0.0:7400" }
            - { name: NODE_HEALTH, value: "0.0.0.0:8400" }
            - { name: NODE_ADVERTISE, value: $(POD_NAME).shop-peers.$(NAMESPACE).svc:7400 }
            - name: MEMBERS
              value: '{"shop-0":"shop-0.shop-peers.$(NAMESPACE).svc:7400","shop-1":"shop-1.shop-peers.$(NAMESPACE).svc:7400","shop-2":"shop-2.shop-peers.$(NAMESPACE).svc:7400"}'
            # Set this to "true" when the cluster runs, so that pods that have all lost their volumes never form a second
            # one. With join: 'auto', the option founded: true does that.
            - { name: JOIN, value: "false" }
            # "true" only for a restore, see docs/backup.md.
            - { name: SEALED, value: "false" }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: grpc, containerPort: 7400 }
            - { name: health, containerPort: 8400 }
          # A pod is not ready before its node has caught up, or updates and evictions could stop a majority. After an hour
          # without a cluster, its container is started again.
          startupProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1800
          # From then on the application answers by itself. With /readyz of the node, the loss of a majority would also stop
          # the pages that need no lock.
          readinessProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: { cpu: 250m, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 4Gi }
