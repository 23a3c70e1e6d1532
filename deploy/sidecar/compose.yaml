# Two Python workers (examples/python) that share a sidecar, and three nodes. In this folder of the repository:
#   docker compose up --build --wait
#   docker compose logs --follow worker
#   docker compose down --volumes
name: holdfast-sidecar

# The nodes a, b and c, their network and their image.
include:
  - ../../docker-compose.yml

services:
  sidecar:
    image: holdfast:local
    pull_policy: never
    command: [sidecar]
    environment:
      # The sidecar creates this socket, and the health check of the image asks it.
      HOLDFAST_SOCKET: /run/holdfast/locks.sock
      HOLDFAST_ENDPOINTS: a:7400,b:7400,c:7400
      HOLDFAST_INSECURE: "true"
    volumes: ["socket:/run/holdfast"]
    networks: [cluster]
    depends_on:
      a: { condition: service_healthy }
      b: { condition: service_healthy }
      c: { condition: service_healthy }
    # Each check starts a process, which takes seconds on a busy machine.
    healthcheck: { timeout: 10s }
    # Enough for 4,096 waiting callers, and for the process of the health check.
    mem_limit: 256m
    # If holds are left, it renews them for 15 s, and then waits up to 10 s until they have run out.
    stop_grace_period: 30s
    restart: unless-stopped
    init: true
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  worker:
    build: ../../examples/python
    deploy: { replicas: 2 }
    environment:
      HOLDFAST_SOCKET: /run/holdfast/locks.sock
      JOB_SECONDS: "40"
    volumes: ["socket:/run/holdfast:ro"]
    # Compose starts the workers when the sidecar is ready, and stops the sidecar when they have exited.
    depends_on:
      sidecar: { condition: service_healthy }
    # Longer than a job. After this time the worker is killed.
    stop_grace_period: 60s
    restart: unless-stopped
    init: true
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  socket: {}
