# Three brokers and two NameServers on one machine, for local clients:
#   docker compose -f deploy/compose.yaml up --build --wait
#
# The containers use host networking (`network_mode: host`), so that brokers, clients and the `flotilla` command all see
# the same addresses. In Docker Desktop, turn it on under Settings, Resources, Network, "Enable host networking".
# To deploy on several machines, see docs/operations/deploy.md.
name: flotilla

x-process: &process
  image: flotilla
  # Only namesrv-0 builds the image, because parallel builds of one tag can fail.
  pull_policy: never
  network_mode: host
  restart: unless-stopped
  # Must be longer than drainTimeout plus stopTimeout.
  stop_grace_period: 60s
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  ulimits: { nofile: 65536 }

x-broker: &broker
  <<: *process
  command: [broker, start]
  depends_on: [namesrv-0, namesrv-1]

x-broker-environment: &broker-environment
  FLOTILLA_CLUSTER: compose
  FLOTILLA_GROUP: g0
  FLOTILLA_DATA_DIR: /var/lib/flotilla
  FLOTILLA_NAMESRV: 127.0.0.1:9876,127.0.0.1:9886
  # NAME=PEER,CLIENT
  FLOTILLA_MEMBERS: >-
    broker-0=127.0.0.1:10912,127.0.0.1:10911
    broker-1=127.0.0.1:10922,127.0.0.1:10921
    broker-2=127.0.0.1:10932,127.0.0.1:10931
  # rocketmq-dashboard connects to each client port minus 2: 10909, 10919 and 10929.
  FLOTILLA_CLASSIC__VIP_PORT: 'true'
  # Cannot be changed after the data directory is created.
  FLOTILLA_COMMIT_LOG__SEGMENT_BYTES: 64MiB

services:
  namesrv-0:
    <<: *process
    build: { context: .., dockerfile: deploy/Dockerfile }
    command: [namesrv, start]
    environment:
      FLOTILLA_CLUSTER: compose
      FLOTILLA_LISTEN: 127.0.0.1:9876
      FLOTILLA_ADMIN_LISTEN: 127.0.0.1:9877
    healthcheck: &health
      test:
        - CMD
        - /nodejs/bin/node
        - -e
        - "fetch('http://' + process.env.FLOTILLA_ADMIN_LISTEN + '/readyz').then((answer) => process.exit(answer.ok ? 0 : 1), () => process.exit(1))"
      interval: 5s
      start_period: 60s

  namesrv-1:
    <<: *process
    depends_on: [namesrv-0]
    command: [namesrv, start]
    environment:
      FLOTILLA_CLUSTER: compose
      FLOTILLA_LISTEN: 127.0.0.1:9886
      FLOTILLA_ADMIN_LISTEN: 127.0.0.1:9887
    healthcheck: *health

  broker-0:
    <<: *broker
    environment:
      <<: *broker-environment
      FLOTILLA_NAME: broker-0
      FLOTILLA_LISTEN: 127.0.0.1:10911
      FLOTILLA_PEER_LISTEN: 127.0.0.1:10912
      FLOTILLA_ADMIN_LISTEN: 127.0.0.1:10913
    volumes: ['broker-0:/var/lib/flotilla']
    healthcheck: *health

  broker-1:
    <<: *broker
    environment:
      <<: *broker-environment
      FLOTILLA_NAME: broker-1
      FLOTILLA_LISTEN: 127.0.0.1:10921
      FLOTILLA_PEER_LISTEN: 127.0.0.1:10922
      FLOTILLA_ADMIN_LISTEN: 127.0.0.1:10923
    volumes: ['broker-1:/var/lib/flotilla']
    healthcheck: *health

  broker-2:
    <<: *broker
    environment:
      <<: *broker-environment
      FLOTILLA_NAME: broker-2
      FLOTILLA_LISTEN: 127.0.0.1:10931
      FLOTILLA_PEER_LISTEN: 127.0.0.1:10932
      FLOTILLA_ADMIN_LISTEN: 127.0.0.1:10933
    volumes: ['broker-2:/var/lib/flotilla']
    healthcheck: *health

volumes:
  broker-0:
  broker-1:
  broker-2:
