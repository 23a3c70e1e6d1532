FROM node:26-bookworm-slim AS build
WORKDIR /app
COPY package.json package-lock.json ./
# Native modules bring their binaries along; nothing needs a compiler or an install script.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsconfig.base.json rolldown.config.mjs ./
COPY .ci/bundle-plugins.mjs .ci/declarations.mjs .ci/
COPY raft raft
COPY storage storage
COPY src src
COPY web web
RUN npm run build && rm -r dist/unbundled dist/commonjs && npm prune --omit=dev --ignore-scripts --no-audit --no-fund

FROM node:26-bookworm-slim
ENV NODE_ENV=production
WORKDIR /app
COPY --from=build /app/package.json ./
COPY --from=build /app/node_modules node_modules
COPY --from=build /app/dist dist
# A new volume gets the owner of its directory: /data is for a node, and /run/holdfast for the socket of a sidecar.
# A node closes its own directory to others. Under another user id, serve must see that /data/node is absent.
RUN chmod 0755 dist/src/cli/main.js \
  && ln -s /app/dist/src/cli/main.js /usr/local/bin/holdfast \
  && install -d -m 0755 -o node -g node /data \
  && install -d -m 0755 -o node -g node /run/holdfast
USER node
WORKDIR /data
ENV HOLDFAST_LISTEN=0.0.0.0:7400 HOLDFAST_DATA_DIR=/data/node
# 7400: peers and clients. 8400: health.
EXPOSE 7400 8400
STOPSIGNAL SIGTERM
# It asks the node, or the sidecar if HOLDFAST_SOCKET is set.
HEALTHCHECK --interval=5s --timeout=5s --retries=4 --start-period=60s \
  CMD ["holdfast", "health"]
ENTRYPOINT ["holdfast"]
CMD ["serve"]
