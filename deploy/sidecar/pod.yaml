# Two pods, each with a Python worker (examples/python) and its sidecar. They use the nodes of
# ../kubernetes/holdfast.yaml, which explains the settings that have no comment here. In the root of the repository:
#   docker build -t holdfast:local .
#   docker build -t worker:local examples/python
#   kubectl apply -f deploy/kubernetes/holdfast.yaml -f deploy/sidecar/pod.yaml
#   kubectl logs --follow -l app=worker -c worker --prefix

apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  replicas: 2
  selector:
    matchLabels: { app: worker }
  template:
    metadata:
      labels: { app: worker }
    spec:
      # For both containers together: the longest job, and 30 s for the sidecar.
      terminationGracePeriodSeconds: 70
      shareProcessNamespace: true
      automountServiceAccountToken: false
      enableServiceLinks: false
      # One user for both containers, because only the user of the sidecar can connect to its socket.
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # An init container with "restartPolicy: Always" starts before the worker, and is stopped after the worker has exited.
      # As an ordinary container it would be stopped at the same time, and a long job would lose its hold.
      initContainers:
        - name: sidecar
          restartPolicy: Always
          image: holdfast:local
          args: [sidecar, --connect-timeout, 1m]
          env:
            # The sidecar creates this socket, and "holdfast health" asks it.
            - { name: HOLDFAST_SOCKET, value: /run/holdfast/locks.sock }
            - { name: HOLDFAST_ENDPOINTS, value: "holdfast:7400" }
            - { name: HOLDFAST_INSECURE, value: "true" }
          # The worker starts when this has passed. Each probe starts a process, so the default timeout of 1 s is too short.
          startupProbe:
            exec: { command: [holdfast, health, --timeout, 5s] }
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 60
          readinessProbe:
            exec: { command: [holdfast, health, --timeout, 5s] }
            periodSeconds: 10
            timeoutSeconds: 10
          # It fails if all nodes reject the credentials, because a restart reads them anew. Never use the readiness check
          # here: a restart in an outage ends all holds, and one at WRONG_CLUSTER follows the other cluster.
          livenessProbe:
            exec: { command: [holdfast, health, --live, --timeout, 5s] }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          # Enough for 4,096 waiting callers, and for the processes of the probes. A limit on the CPU would delay renewals.
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: socket, mountPath: /run/holdfast }
      containers:
        - name: worker
          image: worker:local
          env:
            - { name: HOLDFAST_SOCKET, value: /run/holdfast/locks.sock }
            - { name: JOB_SECONDS, value: "40" }
          resources:
            requests: { cpu: 100m, memory: 64Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: socket, mountPath: /run/holdfast, readOnly: true }
      volumes:
        - { name: socket, emptyDir: {} }
