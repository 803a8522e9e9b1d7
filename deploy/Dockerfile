# The image can run any flotilla command:
#   docker build -f deploy/Dockerfile -t flotilla .
#   docker run --rm flotilla version

FROM node:24-trixie-slim AS build
WORKDIR /src
COPY . .
RUN npm ci && npm pack --silent --pack-destination /tmp
WORKDIR /app
# The lockfile pins every dependency. The image does not need the optional RocketMQ client.
RUN cp /src/package.json /src/package-lock.json . \
  && npm pkg delete scripts devDependencies peerDependencies optionalDependencies.rocketmq-client-nodejs \
  && npm ci && mkdir node_modules/flotilla /data \
  && tar -xzf /tmp/flotilla-*.tgz --strip-components=1 -C node_modules/flotilla

# The base image has no shell or package manager. Its `nonroot` user has id 65532.
FROM gcr.io/distroless/nodejs24-debian13:nonroot
COPY --from=build /app/node_modules /app/node_modules
# A new volume inherits its owner from this directory.
COPY --from=build --chown=65532:65532 /data /var/lib/flotilla
ENV NODE_ENV=production
VOLUME /var/lib/flotilla
# The client ports of a NameServer and a broker. rocketmq-dashboard connects to the broker's client port minus 2.
EXPOSE 9876 10909 10911
ENTRYPOINT ["/nodejs/bin/node", "--max-semi-space-size=4", "/app/node_modules/flotilla/dist/src/cli/main.js"]
