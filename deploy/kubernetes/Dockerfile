# The image of an example application. In the root of the repository, with embedded or autoscaled at the end:
#   docker build -t holdfast:local .
#   docker build -t shop:local -f deploy/kubernetes/Dockerfile deploy/kubernetes/embedded
FROM node:26-bookworm-slim
WORKDIR /app
# In your own application, "npm ci" takes the place of these two steps.
COPY --from=holdfast:local /app node_modules/holdfast
RUN mkdir node_modules/.bin && ln -s ../holdfast/dist/src/cli/main.js node_modules/.bin/holdfast
COPY app.mjs ./
# The path lets "kubectl exec shop-0 -- holdfast status" find the command.
ENV NODE_ENV=production PATH=/app/node_modules/.bin:$PATH
USER node
CMD ["node", "app.mjs"]
