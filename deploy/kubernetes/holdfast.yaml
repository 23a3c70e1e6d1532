# Three nodes for clients in the same namespace:
#   kubectl apply -f holdfast.yaml
#   kubectl rollout status statefulset/holdfast
# Build the image from the Dockerfile of this repository. docs/deployment.md describes changes and upgrades.

# Nodes find each other through this service.
apiVersion: v1
kind: Service
metadata: { name: holdfast-peers }
spec:
  # Each pod gets a name of its own, which stays when its address changes.
  clusterIP: None
  # A node becomes ready only after it has met the others, so they must find it earlier.
  publishNotReadyAddresses: true
  selector: { app: holdfast }
  ports:
    - { name: grpc, port: 7400 }
---
# Clients use `endpoints: ['holdfast:7400']`. Unready nodes are not offered to them.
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
  # Two of three nodes must run. Otherwise a drain of several machines could stop the whole cluster.
  maxUnavailable: 1
  selector:
    matchLabels: { app: holdfast }
---
# Connections are neither encrypted nor authenticated, so only pods of this namespace may open them.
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
        - { port: 8400 } # metrics and probes
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: holdfast }
spec:
  serviceName: holdfast-peers
  replicas: 3
  # With the default, OrderedReady, the second pod is started only when the first is ready. The first cannot become ready
  # without the others, so the cluster would never form. This field cannot be changed later.
  podManagementPolicy: Parallel
  # An update restarts one pod at a time, and the next only after this one has been ready for so many seconds.
  minReadySeconds: 10
  selector:
    matchLabels: { app: holdfast }
  template:
    metadata:
      labels: { app: holdfast }
    spec:
      # A graceful stop takes the drain and up to 5 s, or 25 s with very many clients. After this time the node is killed.
      terminationGracePeriodSeconds: 40
      # The kernel drops signals to process 1 until it has handlers, so a pod that is deleted while it loads would go on.
      shareProcessNamespace: true
      # Nodes on one machine would fail together.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # The pod of a drained machine waits, instead of moving beside another voter for good. Keep this equal to
          # the replicas. With fewer machines, delete it, or a pod stays Pending. A change restarts all pods.
          minDomains: 3
          # Otherwise a tainted machine, such as a control plane, counts as an empty one, and no other may have two pods.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: { app: holdfast }
      # Nodes never ask the Kubernetes API.
      automountServiceAccountToken: false
      # Kubernetes would set HOLDFAST_PORT and others for the service of this name.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # New volumes belong to root. This lets the node create its directory there.
        fsGroup: 1000
        # Otherwise every start changes the group of all files again, which takes long on a large volume.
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
            # Names, because a restarted pod has another IP address.
            - name: HOLDFAST_ADVERTISE
              value: $(HOLDFAST_NODE_ID).holdfast-peers.$(NAMESPACE).svc:7400
            # The first members. They form the cluster when all of them have met.
            - name: HOLDFAST_MEMBERS
              value: holdfast-0=holdfast-0.holdfast-peers.$(NAMESPACE).svc:7400,holdfast-1=holdfast-1.holdfast-peers.$(NAMESPACE).svc:7400,holdfast-2=holdfast-2.holdfast-peers.$(NAMESPACE).svc:7400
            # Set this to "true" and apply the file again when the cluster runs. Then nodes that have all lost their
            # volumes never form a second cluster, and more nodes can join. For "auto", see autoscaled/app.yaml.
            - { name: HOLDFAST_JOIN, value: "false" }
            # "true" only for a restore, see docs/backup.md.
            - { name: HOLDFAST_SEALED, value: "false" }
            # Allows connections without encryption; see the NetworkPolicy.
            - { name: HOLDFAST_INSECURE, value: "true" }
            # The service offers a stopping pod to clients for some time, so it goes on serving meanwhile.
            - { name: HOLDFAST_DRAIN, value: 3s }
          ports:
            - { name: grpc, containerPort: 7400 }
            - { name: health, containerPort: 8400 }
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 2
            timeoutSeconds: 2
          # /livez does not depend on the other nodes: restarts would not bring a lost majority back. Loading a large
          # lock table can block the answer, so one minute must pass before a restart.
          livenessProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Without requests, the pod is among the first that are evicted when a machine runs out of memory.
          resources:
            requests: { cpu: 250m, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
  # A node is its data: an emptyDir would lose all locks when all pods are replaced.
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 4Gi }
