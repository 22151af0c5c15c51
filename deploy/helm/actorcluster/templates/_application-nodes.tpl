{{/* Returns "true" if the release has application nodes. With --reuse-values, a release of an earlier chart lacks their default values. */}}
{{- define "actorcluster.hasApplicationNodes" -}}
{{- with .Values.applicationNodes }}
  {{- if .enabled }}
    {{- if not (and .shutdownSeconds .memoryMiB .cpuRequest (dig "http" "port" 0 .) (dig "autoscaling" "keda" nil .)) }}
      {{- fail "applicationNodes lacks its default values. Upgrade with --reset-then-reuse-values instead of --reuse-values." }}
    {{- end }}
    {{- print "true" }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Returns the Deployment's replicas, or nothing if the field is left to the autoscaler. Kubernetes resets a field that helm removes to 1, unless
the release uses server-side apply and the autoscaler has taken the field by changing it. Until then, the chart repeats the current number.
*/}}
{{- define "actorcluster.applicationReplicas" -}}
{{- $nodes := .Values.applicationNodes }}
{{- if not $nodes.autoscaling.enabled }}
  {{- int $nodes.replicas }}
{{- else }}
  {{- with lookup "apps/v1" "Deployment" .Release.Namespace (print .Release.Name "-app") }}
    {{- $appliedFields := list }}
    {{- range .metadata.managedFields }}
      {{- if eq .operation "Apply" }}
        {{- $appliedFields = concat $appliedFields (dig "fieldsV1" "f:spec" dict . | keys) }}
      {{- end }}
    {{- end }}
    {{- if or (not (has "f:selector" $appliedFields)) (has "f:replicas" $appliedFields) }}
      {{- max .spec.replicas $nodes.autoscaling.minReplicas }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Returns the name and the key of the Secret with the application nodes' token, or nothing. */}}
{{- define "actorcluster.applicationToken" -}}
{{- if .Values.applicationNodes.tokenSecretName -}}
{ name: {{ quote .Values.applicationNodes.tokenSecretName }}, key: token }
{{- else if .Values.tokens.secretName -}}
{ name: {{ quote .Values.tokens.secretName }}, key: application.token }
{{- end }}
{{- end }}

{{- define "actorcluster.applicationEnvironment" -}}
{{- $nodes := .Values.applicationNodes -}}
- { name: ActorCluster__Storage, value: "false" }
- { name: ActorCluster__Name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: ActorCluster__Http, value: "0.0.0.0:{{ $nodes.http.port }}" }
- { name: ActorCluster__Seeds, value: "dns:{{ .Release.Name }}-nodes:4050" }
{{- /* An image that also runs as an embedded node may set these, and the node would warn that it ignores them. */}}
- { name: ActorCluster__Listen, value: "" }
- { name: ActorCluster__DataDirectory, value: "" }
- { name: ActorCluster__StopDelay, value: 5s }
- { name: ActorCluster__ShutdownTimeout, value: {{ $nodes.shutdownSeconds }}s }
- { name: DOTNET_SHUTDOWNTIMEOUTSECONDS, value: "{{ include "actorcluster.applicationStopSeconds" . }}" }
{{- include "actorcluster.zoneAndTlsVariables" . }}
{{- $token := include "actorcluster.applicationToken" . | fromYaml }}
{{- if $token }}
- { name: ActorCluster__ApplicationTokenFile, value: /token/token }
{{- end }}
{{- if .Values.insecure }}
- { name: ActorCluster__Insecure, value: "true" }
{{- end }}
{{- if not (keys $nodes.settings | join " " | lower | splitList " " | has "claimskinds") }}
- { name: ActorCluster__ClaimsKinds, value: "true" }
{{- end }}
{{- if and .Values.tokens.required (not (keys $nodes.settings | join " " | lower | splitList " " | has "tokens")) }}
- { name: ActorCluster__Tokens, value: "true" }
{{- end }}
{{- include "actorcluster.userVariables" $nodes }}
{{- end }}

{{/* The longest shutdown of a node: StopDelay, and twice its ShutdownTimeout. */}}
{{- define "actorcluster.applicationStopSeconds" -}}
{{ add 5 (mul 2 .Values.applicationNodes.shutdownSeconds) }}
{{- end }}
