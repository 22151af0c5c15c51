# Three nodes with keys, tables and counters. "Docker Compose" in README.md has the commands that start and call them.
# For an application with its own grains, see examples/Shop/compose.yaml
name: actorcluster

x-image: &image
  build: { context: .., dockerfile: deploy/Dockerfile }
  image: actorcluster:0.9.0

x-node: &node
  <<: *image
  depends_on: { keys: { condition: service_completed_successfully } }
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
  ActorCluster__ClusterSecret: /keys/secret

# The ports are published on loopback only, because the HTTP API receives its tokens in plain text.
services:
  # Creates the cluster's secret at the first start, and keeps it afterward.
  keys:
    <<: *image
    entrypoint: [dotnet, /opt/actorctl/actorctl.dll, secret, /keys]
    network_mode: none
    volumes: ["keys:/keys"]
  n1:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n1, ActorCluster__Advertise: "n1:4050" }
    volumes: ["n1:/data", "keys:/keys:ro"]
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:4051:4050"]
  n2:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n2, ActorCluster__Advertise: "n2:4050" }
    volumes: ["n2:/data", "keys:/keys:ro"]
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:4052:4050"]
  n3:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n3, ActorCluster__Advertise: "n3:4050" }
    volumes: ["n3:/data", "keys:/keys:ro"]
    ports: ["127.0.0.1:8083:8080", "127.0.0.1:4053:4050"]

volumes:
  keys:
  n1:
  n2:
  n3:
