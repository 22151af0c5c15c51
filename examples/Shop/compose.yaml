# Three nodes of the shop:
#   docker build -f examples/Shop/Dockerfile -t shop:1.0.0 .
#     (or: dotnet publish -c Release examples/Shop --os linux /t:PublishContainer -p:ContainerImageTag=1.0.0)
#   docker compose -f examples/Shop/compose.yaml up
# The shop listens on localhost:8081, 8082 and 8083. The cluster's endpoints, under /cluster, need a token; README.md has the commands.
name: shop

x-node: &node
  image: shop:1.0.0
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
      - exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /cluster/health HTTP/1.0\r\nHost:localhost\r\n\r\n' >&3 && head -1 <&3 | grep -q ' 200 '
    interval: 10s
    timeout: 5s
    start_period: 10m   # a node is not ready while it replays its log

x-environment: &environment
  ActorCluster__Listen: 0.0.0.0:4050
  ActorCluster__Http: 0.0.0.0:8080
  ActorCluster__Seeds: n1:4050,n2:4050,n3:4050
  ActorCluster__Expect: "3"
  ActorCluster__ClusterSecret: /keys/secret
  # The volume is mounted at the home directory of the image's user, who cannot write to any other mount point that Docker creates.
  ActorCluster__DataDirectory: /home/app/data
  Payments: http://127.0.0.1:8080/payments/

services:
  # Creates the cluster's secret at the first start, and keeps it afterward. The image has no actorctl.
  keys:
    image: shop:1.0.0
    entrypoint:
      - bash
      - -ec
      - umask 077; cd /home/app; [ -s secret ] || od -An -vN32 -tx1 /dev/urandom | tr -d ' \n' > secret
    network_mode: none
    volumes: ["keys:/home/app"]
  n1:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n1, ActorCluster__Advertise: "n1:4050" }
    volumes: ["n1:/home/app", "keys:/keys:ro"]
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:4051:4050"]
  n2:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n2, ActorCluster__Advertise: "n2:4050" }
    volumes: ["n2:/home/app", "keys:/keys:ro"]
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:4052:4050"]
  n3:
    <<: *node
    environment: { <<: *environment, ActorCluster__Name: n3, ActorCluster__Advertise: "n3:4050" }
    volumes: ["n3:/home/app", "keys:/keys:ro"]
    ports: ["127.0.0.1:8083:8080", "127.0.0.1:4053:4050"]

volumes:
  keys:
  n1:
  n2:
  n3:
