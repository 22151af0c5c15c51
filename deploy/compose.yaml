# Three nodes with keys, tables and counters: docker compose -f deploy/compose.yaml up --build
#   curl -X PUT --data-binary hello localhost:8081/v1/kv/greeting; curl localhost:8082/v1/kv/greeting
# The nodes advertise n1:4050 and so on, which resolve only inside the container network. A client on the host must map those names:
#   actorctl --seeds localhost:4051 --via n1:4050=localhost:4051,n2:4050=localhost:4052,n3:4050=localhost:4053 members
# For an application with its own grains, see examples/Shop/compose.yaml
name: actorcluster

x-node: &node
  build: { context: .., dockerfile: deploy/Dockerfile }
  image: actorcluster:0.8.0
  restart: on-failure
  stop_grace_period: 30s
  mem_limit: 2g   # a quarter of this must hold RocksDB and the runtime; without a limit, each node assumes it has all the machine's memory
  healthcheck:
    # The image has bash, but no HTTP client.
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /health HTTP/1.0\r\nHost:localhost\r\n\r\n' >&3 && head -1 <&3 | grep -q ' 200 '
    interval: 10s
    timeout: 5s
    start_period: 10m   # a node is not ready while it replays its log

x-environment: &environment
  ActorCluster__Seeds: n1:4050,n2:4050,n3:4050
  ActorCluster__Expect: "3"

# The ports are published on loopback only, because any caller that reaches them can read and write all data.
services:
  n1:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n1, ActorCluster__Advertise: "n1:4050" }
    volumes: ["n1:/data"]
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:4051:4050"]
  n2:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n2, ActorCluster__Advertise: "n2:4050" }
    volumes: ["n2:/data"]
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:4052:4050"]
  n3:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n3, ActorCluster__Advertise: "n3:4050" }
    volumes: ["n3:/data"]
    ports: ["127.0.0.1:8083:8080", "127.0.0.1:4053:4050"]

volumes:
  n1:
  n2:
  n3:
