# Builds the standalone node and actorctl. Run from the repository root: docker build -f deploy/Dockerfile -t actorcluster:0.9.0 .
# For an application with its own grains, see examples/Shop/Dockerfile
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /src
COPY . .
# The node is precompiled together with .NET, for the build machine's architecture. That nearly halves the CPU time of its start.
RUN dotnet publish src/ActorCluster.Node -c Release --use-current-runtime --self-contained -p:PublishReadyToRunComposite=true -o /out/node
RUN dotnet publish src/ActorCluster.Cli -c Release --use-current-runtime --no-self-contained -p:PublishReadyToRun=true -o /out/actorctl

# This base has the dotnet command, which starts both programs, and the runtime for actorctl.
FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /out/node /opt/actorcluster
COPY --from=build /out/actorctl /opt/actorctl
# A new volume takes its owner from its directory. compose.yaml creates the cluster's secret in /keys.
RUN install -d -o $APP_UID -g $APP_UID /data /keys
USER $APP_UID
# With these addresses, the node starts only if ActorCluster__ClusterSecret names a file that this user can read.
ENV ActorCluster__DataDirectory=/data \
    ActorCluster__Listen=0.0.0.0:4050 \
    ActorCluster__Http=0.0.0.0:8080
VOLUME /data
EXPOSE 4050 4050/udp 8080
# SIGTERM stops the node cleanly; exit code 3 means that an operator should check the disk.
ENTRYPOINT ["dotnet", "/opt/actorcluster/ActorCluster.Node.dll"]
