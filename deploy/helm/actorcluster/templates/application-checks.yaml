{{- /* Rejects unsafe values of the application nodes. This file renders nothing. */}}
{{- if include "actorcluster.hasApplicationNodes" . }}
{{- $values := .Values }}
{{- $nodes := $values.applicationNodes }}

{{- if or (not $nodes.image.repository) (not $nodes.image.tag) (eq $nodes.image.tag "latest") }}
  {{- fail "Application nodes run your application. Set applicationNodes.image.repository, and a fixed applicationNodes.image.tag." }}
{{- end }}
{{- if hasKey $nodes.podLabels "app" }}
  {{- fail "applicationNodes.podLabels.app would replace the label that selects the pods. Use another label." }}
{{- end }}

{{- if ne (empty $values.tls.secretName) (empty $nodes.tlsSecretName) }}
  {{- fail "Either all nodes have your own certificates or none does. Set both tls.secretName and applicationNodes.tlsSecretName, or neither." }}
{{- end }}
{{- if and $values.tokens.required (not $nodes.tokenSecretName) (not $values.tokens.secretName) }}
  {{- fail "tokens.required would reject the application nodes. Put a token of the role application into applicationNodes.tokenSecretName." }}
{{- end }}
{{- if and $values.tokens.secretName (not $nodes.tokenSecretName) }}
  {{- include "actorcluster.requireKey" (list . "application.token") }}
{{- end }}
{{- range list $nodes.tlsSecretName $nodes.tokenSecretName | compact }}
  {{- if has . (list $values.tls.secretName $values.tokens.secretName) }}
    {{- fail (printf "The Secret %s has the members' credentials, which allow everything. Give the application nodes their own." .) }}
  {{- end }}
{{- end }}

{{- with $nodes.autoscaling }}
  {{- if and .keda.prometheusUrl (not .enabled) }}
    {{- fail "applicationNodes.autoscaling.keda has no effect. Set applicationNodes.autoscaling.enabled." }}
  {{- end }}
  {{- if and .enabled (gt (int .minReplicas) (int .maxReplicas)) }}
    {{- fail (printf "applicationNodes.autoscaling.minReplicas is %v, which is above maxReplicas. Lower it." .minReplicas) }}
  {{- end }}
  {{- if and .enabled (eq (int .minReplicas) 0) (not .keda.prometheusUrl) }}
    {{- fail "CPU usage cannot start the first pod. Raise minReplicas, or set applicationNodes.autoscaling.keda.prometheusUrl." }}
  {{- end }}
  {{- if and .keda.prometheusUrl (not .keda.labels.application) }}
    {{- fail "Set applicationNodes.autoscaling.keda.labels.application to the name of the application, as actorctl status shows it." }}
  {{- end }}
  {{- if and .keda.authModes (not .keda.authenticationRef) }}
    {{- fail "applicationNodes.autoscaling.keda.authModes needs credentials. Set applicationNodes.autoscaling.keda.authenticationRef.name." }}
  {{- end }}
  {{- if .keda.prometheusUrl }}
    {{- $earlier := lookup "autoscaling/v2" "HorizontalPodAutoscaler" $.Release.Namespace (print $.Release.Name "-app") }}
    {{- if and $earlier (ne (dig "metadata" "annotations" "validations.keda.sh/hpa-ownership" "" $earlier) "false") }}
      {{- fail "KEDA would reject the HorizontalPodAutoscaler of an earlier chart. Upgrade once without keda.prometheusUrl, and then set it." }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $owned := list "storage" "applicationtoken" "applicationtokenfile" "name" "listen" "advertise" "http" "seeds" "datadirectory" "zone" }}
{{- $owned = concat $owned (list "clustersecret" "tlscertificate" "tlskey" "tlsauthority" "tlsmembername" "httptls" "stopdelay" "shutdowntimeout") }}
{{- $owned = append $owned "insecure" }}
{{- range $name, $_ := $nodes.settings }}
  {{- if has (lower $name) $owned }}
    {{- fail (printf "applicationNodes.settings.%s is managed by the chart. Remove it, and see values.yaml for the values that you can set." $name) }}
  {{- end }}
{{- end }}
{{- range concat ($nodes.env | default list) ($nodes.envFrom | default list) }}
  {{- $name := .name | default .prefix | default "" }}
  {{- if hasPrefix "actorcluster_" (lower $name) }}
    {{- fail (printf "applicationNodes.env or envFrom has %s, which would bypass the chart's checks. Use applicationNodes.settings." $name) }}
  {{- end }}
{{- end }}
{{- end }}
