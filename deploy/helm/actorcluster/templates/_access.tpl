{{/* Fails if the Secret of tokens.secretName exists, but lacks a key. Takes a list of the context and the key. */}}
{{- define "actorcluster.requireKey" }}
{{- $context := first . }}
{{- $name := $context.Values.tokens.secretName }}
{{- $namespace := $context.Release.Namespace }}
{{- $secret := lookup "v1" "Secret" $namespace $name }}
{{- if and $secret (not (hasKey ($secret.data | default dict) (last .))) }}
  {{- fail (join "\n  " (list
    (printf "The Secret %s lacks the key %s. Add the files that follow from its secret:" $name (last .))
    (printf "keys=$(mktemp -d) && kubectl get secret %s -n %s -o 'go-template={{base64decode .data.secret}}' > $keys/secret &&" $name $namespace)
    (printf "actorctl secret $keys && kubectl create secret generic %s -n %s --from-file=$keys --dry-run=client -o yaml |" $name $namespace)
    "kubectl apply --server-side -f - && rm -r $keys")) }}
{{- end }}
{{- end }}
