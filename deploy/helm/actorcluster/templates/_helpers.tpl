{{- define "actorcluster.labels" -}}
app.kubernetes.io/name: actorcluster
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "actorcluster.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* An upgrade that keeps this checksum restarts no pod. */}}
{{- define "actorcluster.podChecksum" -}}
{{ list .Chart.Version .Chart.AppVersion (omit .Values "replicas" "scaleDown" "storage" "applicationNodes" "mirror" "podMonitor") | toJson | sha256sum }}
{{- end }}

{{- define "actorcluster.serviceAccount" -}}
{{ .Values.serviceAccount.name | default .Release.Name }}
{{- end }}

{{/* The API server stores 1024Gi as 1Ti. */}}
{{- define "actorcluster.gibibytes" -}}
{{ mul (regexFind "^[0-9]+" .) (get (dict "Gi" 1 "Ti" 1024 "Pi" 1048576) (regexFind "[A-Za-z]*$" .)) }}
{{- end }}

{{- define "actorcluster.memberName" -}}
{{ .Values.tls.memberName | default (printf "%s-nodes" .Release.Name) }}
{{- end }}

{{- define "actorcluster.containerSecurity" -}}
allowPrivilegeEscalation: false
capabilities: { drop: [ALL] }
seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- define "actorcluster.placement" -}}
imagePullSecrets:
  {{- range .Values.image.pullSecrets }}
  - name: {{ . | quote }}
  {{- end }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{/* Continues a list with the user's items. With --reuse-values, a release of an earlier chart may lack the value. */}}
{{- define "actorcluster.items" }}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* Secrets are mounted as folders, because Kubernetes does not renew a file that is mounted with subPath. */}}
{{- define "actorcluster.secretMounts" -}}
{{- if .Values.tls.secretName }}
- { name: tls, mountPath: /tls, readOnly: true }
{{- end }}
{{- if .Values.tokens.secretName }}
- { name: cluster-secret, mountPath: /cluster-secret, readOnly: true }
{{- end }}
{{- end }}

{{/* The pod needs an fsGroup, because only that group can read the cluster's secret. */}}
{{- define "actorcluster.secretVolumes" -}}
{{- with .Values.tls.secretName }}
- { name: tls, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- with .Values.tokens.secretName }}
- { name: cluster-secret, secret: { secretName: {{ quote . }}, defaultMode: 0440, items: [{ key: secret, path: secret }] } }
{{- end }}
{{- end }}

{{/* Only the storage nodes and the mirror get the key of the backup. They need an fsGroup too. */}}
{{- define "actorcluster.backupKeyVolume" -}}
- { name: backup-key, secret: { secretName: {{ quote . }}, defaultMode: 0440, items: [{ key: backup.key, path: backup.key }] } }
{{- end }}
