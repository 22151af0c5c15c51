# Publish outside the container, where your NuGet sources are configured, and then build the image:
#   dotnet publish "ClusterApp.1" --os linux -o out
#   docker build -t app .
# If the image is for another processor, add --arch x64 or --arch arm64. RocksDB, which keeps the grains on disk, is a native library.
# Run a one-node cluster. It needs no secret, because its cluster port listens only inside the container.
#   docker run -p 8080:8080 -v app-data:/data -e ActorCluster__Name=n1 -e ActorCluster__Expect=1 \
#     -e ActorCluster__Listen=127.0.0.1:4050 -e ActorCluster__Seeds=127.0.0.1:4050 app
# In a larger cluster, each node has its own Name and volume, a Listen address that the others can reach, and the cluster's secret. Create that
# once with "actorctl secret keys", mount keys/secret so that the user 1654 can read it, and name it in ActorCluster__ClusterSecret.
# For Kubernetes, push the image with a fixed tag, and install ActorCluster's Helm chart with image.repository, image.tag and tokens.secretName.
FROM mcr.microsoft.com/dotnet/aspnet:10.0
WORKDIR /app
COPY out .
RUN install -d -o $APP_UID -g $APP_UID /data
USER $APP_UID
ENV ActorCluster__DataDirectory=/data
VOLUME /data
EXPOSE 4050 4050/udp 8080
# The exec form lets SIGTERM reach the node, which transfers leadership before it stops.
ENTRYPOINT ["dotnet", "ClusterApp.1.dll"]
