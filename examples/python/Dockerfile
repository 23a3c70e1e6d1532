# The image of the worker in deploy/sidecar. In the root of the repository:
#   docker build -t worker:local examples/python
FROM python:3.15-slim
WORKDIR /app
COPY holdfast.py worker.py ./
# Otherwise the log of the container would lag behind.
ENV PYTHONUNBUFFERED=1
# The user of the sidecar, because only that one can connect to its socket.
USER 1000:1000
CMD ["python", "worker.py"]
