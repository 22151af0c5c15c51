{{- /*
Rejects an upgrade that would take a second node down. This file renders nothing.

With podManagementPolicy: Parallel, Kubernetes replaces pods from the highest ordinal downward, and waits only for those that it has replaced
(kubernetes/kubernetes#96218). OrderedReady would wait for all, but cannot start a cluster, because no node is ready without the others.
If only the highest pods are down, they are replaced first, so an upgrade can still repair a bad release or a cluster that is down.
*/}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and .Release.IsUpgrade (ne (dig "spec" "updateStrategy" "type" "" $running) "OnDelete") }}
  {{- if ne (dig "metadata" "annotations" "checksum/pods" "" $running) (include "actorcluster.podChecksum" .) }}
    {{- $down := "" }}
    {{- range until (int .Values.replicas) }}
      {{- $name := printf "%s-%d" $.Release.Name . }}
      {{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
      {{- $isReady := false }}
      {{- range dig "status" "conditions" list $pod }}
        {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}
          {{- $isReady = true }}
        {{- end }}
      {{- end }}
      {{- if not $isReady }}
        {{- $down = $name }}
      {{- else if $down }}
        {{- $advice := "Wait until it is ready. If it needs this upgrade, see \"Upgrade while a pod is down\" in deploy/README.md." }}
        {{- fail (printf "%s is not ready, and Kubernetes would restart %s without waiting for it. %s" $down $name $advice) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
