# An autoscaled application (app.mjs) and three founders. Only the founders vote. The cluster makes two pods of the
# application standbys, and the others clients. Build both images as ../Dockerfile says. Then:
#   kubectl apply -f app.yaml
#   kubectl rollout status statefulset/holdfast
#   kubectl rollout status deployment/shop
# Use this file instead of ../holdfast.yaml, which explains the settings that have no comment here.

apiVersion: v1
kind: Service
metadata: { name: holdfast-peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: holdfast }
  ports:
    - { name: grpc, port: 7400 }
---
# For plain clients. It offers only the founders, because other pods do not always host a node.
apiVersion: v1
kind: Service
metadata: { name: holdfast }
spec:
  selector: { app: holdfast }
  ports:
    - { name: grpc, port: 7400 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: holdfast }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: holdfast }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: holdfast }
spec:
  podSelector:
    matchLabels: { app: holdfast }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
      ports:
        - { port: 7400 }
        - { port: 8400 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: holdfast }
spec:
  serviceName: holdfast-peers
  # As many as HOLDFAST_FOUNDERS names. Only the application is scaled.
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app: holdfast }
  template:
    metadata:
      labels: { app: holdfast }
    spec:
      # A graceful stop takes the drain and up to 5 s, or 25 s with very many clients.
      terminationGracePeriodSeconds: 40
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
            matchLabels: { app: holdfast }
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: holdfast
          image: holdfast:local
          args: [serve]
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOLDFAST_NODE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: HOLDFAST_ADVERTISE
              value: $(HOLDFAST_NODE_ID).holdfast-peers.$(NAMESPACE).svc:7400
            - { name: HOLDFAST_JOIN, value: auto }
            # The same for all pods, also for those of the application.
            - name: HOLDFAST_FOUNDERS
              value: holdfast-{0..2}.holdfast-peers.$(NAMESPACE).svc:7400
            # Otherwise two pods of the application would vote, and one machine could have both of them and a founder.
            - { name: HOLDFAST_ONLY_FOUNDERS_VOTE, value: "true" }
            # Set this to "true" and apply the file again when the cluster runs. Then founders that have all lost their
            # volumes never found a second cluster.
            - { name: HOLDFAST_FOUNDED, value: "false" }
            # "true" only for a restore, see docs/backup.md.
            - { name: HOLDFAST_SEALED, value: "false" }
            - { name: HOLDFAST_INSECURE, value: "true" }
            - { name: HOLDFAST_DRAIN, value: 3s }
          ports:
            - { name: grpc, containerPort: 7400 }
            - { name: health, containerPort: 8400 }
          readinessProbe:
            httpGet: { path: /readyz, port: health }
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
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: shop }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: shop }
  minReplicas: 2
  maxReplicas: 20
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 70 }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  # There is no "replicas", because applying the file again would undo what the autoscaler has done.
  strategy:
    # An update replaces one pod at a time.
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  minReadySeconds: 10
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      # A pod that stops gracefully leaves the cluster at once. A killed one stays a member for a minute.
      terminationGracePeriodSeconds: 30
      shareProcessNamespace: true
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: { app: shop }
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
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
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: APP_PORT, value: "8080" }
            - { name: DRAIN_MS, value: "3000" }
            - { name: DATA_DIR, value: /data/node }
            - { name: NODE_LISTEN, value: "0.0.0.0:7400" }
            - { name: NODE_HEALTH, value: "0.0.0.0:8400" }
            # The pods of a Deployment have no names in DNS, and keep their addresses for life.
            - { name: NODE_ADVERTISE, value: $(POD_IP):7400 }
            - name: FOUNDERS
              value: holdfast-{0..2}.holdfast-peers.$(NAMESPACE).svc:7400
          ports:
            - { name: http, containerPort: 8080 }
            - { name: grpc, containerPort: 7400 }
            - { name: health, containerPort: 8400 }
          # A pod is not ready before it has reached the cluster, so a release that cannot stalls its rollout. The founders
          # do not wait for these pods. After an hour without a cluster, the container is started again.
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
          # The autoscaler compares the load with this request.
          resources:
            requests: { cpu: 250m, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
      # No grant depends on these pods, so their data need only outlive a container.
      volumes:
        - { name: data, emptyDir: {} }
