# Builds an application that hosts a node. Run from the repository root: docker build -f examples/Shop/Dockerfile -t shop:1.0.0 .
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /src
COPY . .
# The application is precompiled together with .NET, so that a new node serves sooner.
RUN dotnet publish examples/Shop -c Release --use-current-runtime --self-contained -p:PublishReadyToRunComposite=true -o out

FROM mcr.microsoft.com/dotnet/aspnet:10.0
WORKDIR /app
COPY --from=build /src/out .
USER $APP_UID
ENV ActorCluster__DataDirectory=/home/app/data
# A new volume takes its owner from this directory, which belongs to the image's user.
VOLUME /home/app
EXPOSE 4050 4050/udp 8080
# The exec form lets SIGTERM reach the node, which transfers leadership before it stops.
ENTRYPOINT ["dotnet", "Shop.dll"]
