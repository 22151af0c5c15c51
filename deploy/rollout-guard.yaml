# Makes every rollout of ActorCluster wait while a pod is down. An administrator applies it once to a cluster of Kubernetes 1.30 or later.
#
# With podManagementPolicy: Parallel, the StatefulSet controller replaces a ready pod although a lower one is down (kubernetes/kubernetes#96218).
# This policy rejects that deletion, and the controller tries again when a pod changes. Users can still delete pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: actorcluster-rollout
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods] }]
  matchConditions:
    - name: by-the-controller
      expression: >-
        request.userInfo.username in ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
  variables:
    - name: isMember
      expression: oldObject.metadata.?ownerReferences.orValue([]).exists(owner, owner.uid == params.metadata.uid)
    - name: isReady
      expression: >-
        !has(oldObject.metadata.deletionTimestamp)
        && oldObject.status.?conditions.orValue([]).exists(condition, condition.type == 'Ready' && condition.status == 'True')
    - name: isRunning
      expression: >-
        !has(oldObject.metadata.deletionTimestamp)
        && oldObject.status.?containerStatuses.orValue([]).exists(container, container.?state.running.hasValue())
    - name: areOthersReady
      expression: "params.status.?readyReplicas.orValue(0) >= params.spec.replicas - (variables.isReady ? 0 : 1)"
  validations:
    # A node without a majority is not ready either, so any running pod is spared.
    - expression: >-
        !variables.isMember || !(variables.isReady || variables.isRunning) || variables.areOthersReady || has(params.metadata.deletionTimestamp)
      message: the rollout waits until all pods are ready, because stopping a second node would make partitions unavailable
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: actorcluster-rollout
spec:
  policyName: actorcluster-rollout
  validationActions: [Deny]
  paramRef:   # the StatefulSets in the pod's namespace
    selector: { matchLabels: { app.kubernetes.io/name: actorcluster } }
    parameterNotFoundAction: Allow
