{{- /* With --reuse-values, a release of an earlier chart lacks these values. */}}
{{- $monitor := .Values.podMonitor | default dict }}
{{- if $monitor.enabled }}
{{- $values := .Values }}
{{- $keys := $values.tokens.secretName }}
{{- if $keys }}
  {{- include "actorcluster.requireKey" (list . "reader.token") }}
{{- else if not $values.insecure }}
  {{- fail "podMonitor gives Prometheus the token that follows from the cluster's secret. Set tokens.secretName." }}
{{- end }}

{{- $storage := dict "path" (print $values.http.pathPrefix "/metrics") }}
{{- if $values.tls.http }}
  {{- /* Prometheus calls the address of a pod, so it verifies the name that all members share. */}}
  {{- $authority := dict "name" $keys "key" "authority.crt" }}
  {{- $name := "node.actorcluster.internal" }}
  {{- if $values.tls.secretName }}
    {{- $authority = dict "name" $values.tls.secretName "key" "ca.crt" }}
    {{- $name = include "actorcluster.memberName" . }}
  {{- end }}
  {{- $storage = merge $storage (dict "scheme" "https" "tlsConfig" (dict "ca" (dict "secret" $authority) "serverName" $name)) }}
{{- end }}
{{- $endpoints := dict .Release.Name $storage }}
{{- if and $monitor.applicationNodes (include "actorcluster.hasApplicationNodes" .) }}
  {{- $_ := set $endpoints (print .Release.Name "-app") (dict "path" (print $values.applicationNodes.http.pathPrefix "/metrics")) }}
{{- end }}

{{- range $app, $endpoint := $endpoints }}
{{- if $keys }}
  {{- $_ := set $endpoint "authorization" (dict "credentials" (dict "name" $keys "key" "reader.token")) }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ quote $app }}
  labels: {{ merge (include "actorcluster.labels" $ | fromYaml) ($monitor.labels | default dict) | toJson }}
spec:
  selector: { matchLabels: { app: {{ quote $app }} } }
  podMetricsEndpoints:
    - {{ set $endpoint "port" "http" | toJson }}
{{- end }}
{{- end }}
