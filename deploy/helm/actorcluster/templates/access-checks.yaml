{{- /* Rejects values that would leave the cluster open by accident, or lock out its callers. This file renders nothing. */}}
{{- $values := .Values }}
{{- $hasCertificateAndTokens := and $values.tls.secretName $values.tokens.required }}

{{- if and $values.insecure $values.tokens.required }}
  {{- fail "insecure and tokens.required contradict each other. Remove one of them." }}
{{- end }}
{{- if not (or $values.tokens.secretName $hasCertificateAndTokens $values.insecure) }}
  {{- fail (join "\n" (list
    "The cluster has no secret, so any pod could read and change its data. Create one:"
    (printf "  actorctl secret keys/%s" .Release.Name)
    (printf "  kubectl create secret generic %s-keys -n %s --from-file=keys/%s" .Release.Name .Release.Namespace .Release.Name)
    (printf "Then add --set tokens.secretName=%s-keys." .Release.Name)
    "To upgrade an open cluster without a stop, also set insecure=true until its callers have tokens (deploy/README.md).")) }}
{{- end }}

{{- /* This check needs an API server. Under helm template, the first node that restarts rejects its settings instead. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- /* Up to 0.7.0, the secret alone did not close a cluster. Those charts mounted it with Kubernetes' default mode. */}}
  {{- $hasSecret := false }}
  {{- $canClose := contains "\"ActorCluster__Tokens\"" (toJson .spec.template) }}
  {{- range .spec.template.spec.volumes }}
    {{- if eq .name "cluster-secret" }}
      {{- $hasSecret = true }}
      {{- $canClose = or $canClose (eq (int .secret.defaultMode) 0440) }}
    {{- end }}
  {{- end }}
  {{- if not (or $canClose $values.insecure $hasCertificateAndTokens (and $hasSecret $values.tokens.required)) }}
    {{- fail "The running cluster is open. Set insecure=true until all nodes have the secret and all callers a token (deploy/README.md)." }}
  {{- end }}
{{- end }}
