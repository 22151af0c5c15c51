# A fixed cluster of three nodes. For backups and scaling, use the chart in deploy/helm; .ci/checks/helm checks that the two agree.
apiVersion: v1
kind: Service
metadata:
  name: actorcluster-nodes   # one DNS name per pod, including pods that are not ready, because cluster bootstrap needs them
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: actorcluster }
  ports:
    - { name: cluster, port: 4050 }
---
apiVersion: v1
kind: Service
metadata:
  name: actorcluster         # for clients; routes only to ready nodes
spec:
  selector: { app: actorcluster }
  ports:
    - { name: http, port: 8080 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: actorcluster
spec:
  maxUnavailable: 1          # keeps a majority of the three nodes available
  selector: { matchLabels: { app: actorcluster } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: actorcluster
  labels: { app.kubernetes.io/name: actorcluster }   # selected by deploy/rollout-guard.yaml
spec:
  serviceName: actorcluster-nodes
  replicas: 3
  # A new cluster forms only when all expected nodes are running. With this policy, an update does not wait for a lower pod that is down,
  # unless the Kubernetes cluster has deploy/rollout-guard.yaml.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: actorcluster } }
  template:
    metadata: { labels: { app: actorcluster } }
    spec:
      enableServiceLinks: false   # service links would add environment variables with the same prefix as the settings
      terminationGracePeriodSeconds: 30
      securityContext: { runAsNonRoot: true, fsGroup: 1654 }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: actorcluster } } }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway   # DoNotSchedule would exclude machines that have no zone
          labelSelector: { matchLabels: { app: actorcluster } }
      containers:
        - name: node
          image: actorcluster:0.9.0   # a fixed version, so that a pod that restarts does not upgrade itself
          env:
            # The standalone node and an application that hosts a node read the same variables.
            - { name: ActorCluster__Name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ActorCluster__Listen, value: "[::]:4050" }   # IPv6 and IPv4
            # Clients receive the advertised name. It includes the namespace, so it resolves from any namespace and in any cluster domain.
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: ActorCluster__Advertise, value: "$(ActorCluster__Name).actorcluster-nodes.$(POD_NAMESPACE).svc:4050" }
            - { name: ActorCluster__Http, value: "0.0.0.0:8080" }
            - { name: ActorCluster__Seeds, value: "dns:actorcluster-nodes:4050" }
            - { name: ActorCluster__Expect, value: "3" }
            - { name: ActorCluster__DataDirectory, value: /data }
            - { name: ActorCluster__StopDelay, value: 5s }   # the readiness probe runs every 2 s
            - { name: ActorCluster__GracePeriod, value: 10m }   # moving a pod and its volume off a failed machine takes minutes
            # Kubernetes 1.35 and later set this label. Without it, the text is empty, and the node reads the setting's list form instead.
            - { name: ActorCluster__Zone, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
            - { name: ActorCluster__Zone__0, value: default }
            # The secret gives the nodes mutual TLS, and every caller then needs a token (docs/guides/security.md).
            - { name: ActorCluster__ClusterSecret, value: /cluster-secret/secret }
          ports:
            - { name: cluster, containerPort: 4050 }
            - { name: cluster-udp, containerPort: 4050, protocol: UDP }
            - { name: http, containerPort: 8080 }
          # A node responds to this probe while it replays its log. The ten minutes allow for an application that starts slowly.
          startupProbe: { httpGet: { path: /health/live, port: http }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
          readinessProbe: { httpGet: { path: /health, port: http }, periodSeconds: 2, failureThreshold: 2 }
          livenessProbe: { httpGet: { path: /health/live, port: http }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          # The heap gets three quarters of the limit, and the rest must hold RocksDB and the runtime (docs/guides/operations.md).
          # Without a limit, it assumes it has all the machine's memory.
          resources: { requests: { cpu: 250m, memory: 2Gi }, limits: { memory: 2Gi } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: cluster-secret, mountPath: /cluster-secret, readOnly: true }
      volumes:
        # The pods wait until this Secret exists. kustomization.yaml has the commands that create it.
        - { name: cluster-secret, secret: { secretName: actorcluster-keys, defaultMode: 0440, items: [{ key: secret, path: secret }] } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
