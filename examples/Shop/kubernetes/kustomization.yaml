# Three nodes of the shop with one volume each, as an overlay on deploy/kubernetes:
#   dotnet publish -c Release examples/Shop --os linux /t:PublishContainer -p:ContainerRegistry=registry.example.com -p:ContainerImageTag=1.0.0
#   kubectl create namespace shop
#   actorctl secret keys
#   kubectl create secret generic actorcluster-keys --from-file=keys --namespace shop
#   kubectl apply -k examples/Shop/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Keep the resource names of the base, because nodes use them for discovery. Give each application its own namespace.
namespace: shop
resources: [../../../deploy/kubernetes]
images: [{ name: actorcluster, newName: registry.example.com/shop, newTag: "1.0.0" }]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: actorcluster }
      spec:
        template:
          spec:
            containers:
              - name: node
                env: [{ name: Payments, value: "http://127.0.0.1:8080/payments/" }]
                startupProbe: { httpGet: { path: /cluster/health/live } }
                readinessProbe: { httpGet: { path: /cluster/health } }
                livenessProbe: { httpGet: { path: /cluster/health/live } }
