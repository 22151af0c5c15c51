# Three nodes with one volume each:
#   actorctl secret keys
#   kubectl create secret generic actorcluster-keys --from-file=keys
#   kubectl apply -k deploy/kubernetes
# This is also the base for an application that hosts a node; see examples/Shop/kubernetes/kustomization.yaml
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [statefulset.yaml]
# Set the registry to which you pushed the image from deploy/Dockerfile:
# images: [{ name: actorcluster, newName: registry.example.com/actorcluster, newTag: "0.9.0" }]
