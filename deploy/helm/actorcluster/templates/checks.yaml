{{- /* Rejects unsafe values that values.schema.json cannot express or explain. This file renders nothing. */}}
{{- $values := .Values }}

{{- if lt (int $values.replicas) (int $values.replicationFactor) }}
  {{- fail (printf "replicas is %v, but each partition needs %v nodes (replicationFactor). Raise replicas." $values.replicas $values.replicationFactor) }}
{{- end }}
{{- if eq $values.image.tag "latest" }}
  {{- fail "image.tag is latest, so a pod that restarts would upgrade itself. Use a fixed tag." }}
{{- end }}
{{- if and (ne (base $values.image.repository) "actorcluster") (not $values.scaleDown.image) }}
  {{- fail "Scaling down and rolling back need actorctl. Set scaleDown.image to the image that you built from deploy/Dockerfile." }}
{{- end }}
{{- if eq (int $values.http.port) 4050 }}
  {{- fail "http.port is 4050, which is the cluster port. Use another port." }}
{{- end }}
{{- if hasKey $values.podLabels "app" }}
  {{- fail "podLabels.app would replace the label that selects the pods. Use another label." }}
{{- end }}

{{- $version := .Capabilities.KubeVersion.Version }}
{{- if and (eq $values.zones.source "auto") (not $values.zones.kubectlImage) (semverCompare "<1.35.0-0" $version) }}
  {{- $advice := "Set zones.kubectlImage to an image with sh and kubectl, or zones.source to none if the machines have no zones." }}
  {{- fail (printf "Kubernetes %s does not label pods with their zone. %s" $version $advice) }}
{{- end }}
{{- if and $values.zones.kubectlImage (ne $values.zones.source "auto") }}
  {{- fail (printf "zones.kubectlImage has no use if zones.source is %s. Remove one of them." $values.zones.source) }}
{{- end }}

{{- if and $values.tls.memberName (not $values.tls.secretName) }}
  {{- fail "tls.memberName applies only to your own certificate. Set tls.secretName." }}
{{- end }}
{{- if and $values.tls.http (not $values.tls.secretName) (not $values.tokens.secretName) }}
  {{- fail "tls.http needs a certificate. Set tokens.secretName or tls.secretName." }}
{{- end }}
{{- if and $values.tls.http $values.http.pathPrefix }}
  {{- fail "tls.http does not apply to an application's own web server. Remove it, and use TLS at the Ingress." }}
{{- end }}

{{- if and $values.backup.claimName $values.backup.url }}
  {{- fail "backup.claimName and backup.url are both set, but a cluster has one backup location. Remove one of them." }}
{{- end }}
{{- if and $values.backup.credentialsSecretName (not $values.backup.url) }}
  {{- fail "backup.credentialsSecretName is set, but nothing would be backed up with it. Set backup.url." }}
{{- end }}
{{- if and $values.backup.folder (not $values.backup.claimName) }}
  {{- fail "backup.folder is set, but nothing would be backed up to it. Set backup.claimName." }}
{{- end }}
{{- if $values.backup.keySecretName }}
  {{- if not (or $values.backup.claimName $values.backup.url) }}
    {{- fail "backup.keySecretName is set, but nothing would be encrypted with it. Set backup.claimName or backup.url." }}
  {{- end }}
  {{- range $name, $_ := $values.settings }}
    {{- if eq (lower $name) "backupkey" }}
      {{- fail (printf "settings.%s would replace the key of backup.keySecretName. Remove one of them." $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if regexMatch "^[^/]*//[^/]*@|[?&]sig=" $values.backup.url }}
  {{- fail "backup.url contains credentials, which every reader of the pod would see. Use backup.credentialsSecretName or a workload identity." }}
{{- end }}
{{- if and $values.serviceAccount.name $values.serviceAccount.annotations }}
  {{- fail "serviceAccount.annotations apply only to an account that the chart creates. Annotate the existing account instead." }}
{{- end }}

{{- $owned := list "name" "listen" "advertise" "http" "seeds" "expect" "replicationfactor" "datadirectory" "zone" "backupto" }}
{{- $owned = concat $owned (list "tlscertificate" "tlskey" "tlsauthority" "tlsmembername" "httptls" "clustersecret" "tokens" "insecure") }}
{{- $owned = concat $owned (list "onstop" "stopdelay" "shutdowntimeout" "exitafterleave" "storage" "applicationtoken") }}
{{- range $name, $_ := $values.settings }}
  {{- if has (lower $name) $owned }}
    {{- fail (printf "settings.%s is managed by the chart. Remove it, and see values.yaml for the values that you can set." $name) }}
  {{- end }}
{{- end }}
{{- range concat $values.env ($values.envFrom | default list) }}
  {{- $name := .name | default .prefix | default "" }}
  {{- if hasPrefix "actorcluster_" (lower $name) }}
    {{- fail (printf "env or envFrom has %s, which would bypass the chart's checks. Put node settings under settings." $name) }}
  {{- end }}
{{- end }}

{{- /* The remaining checks need an API server, so helm template skips them. */}}
{{- with $values.backup.claimName }}
  {{- $claim := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace . }}
  {{- if and $claim (not (has "ReadWriteMany" $claim.spec.accessModes)) }}
    {{- fail (printf "The claim %s is not ReadWriteMany, but every node must be able to write the backup. Use a shared volume or backup.url." .) }}
  {{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- $hasTls := contains "\"ActorCluster__TlsCertificate\"" (toJson .spec.template) }}
  {{- if ne $hasTls (not (empty $values.tls.secretName)) }}
    {{- fail "tls.secretName cannot be set or removed node by node. Run helm uninstall, which keeps the volumes, and install again with the same replicas." }}
  {{- end }}
  {{- $size := (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
  {{- if ne (include "actorcluster.gibibytes" $size) (include "actorcluster.gibibytes" $values.storage.size) }}
    {{- $advice := "To grow the volumes, follow the section \"Grow the volumes\" of deploy/README.md." }}
    {{- fail (printf "storage.size is %s, but the StatefulSet has %s, which cannot change. %s" $values.storage.size $size $advice) }}
  {{- end }}
{{- end }}
