{{/* The standalone node and an application that hosts a node read the same variables. None depends on replicas, so scaling restarts no pod. */}}
{{- define "actorcluster.environment" -}}
- { name: ActorCluster__Name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: ActorCluster__Listen, value: "[::]:4050" }
- { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
- { name: ActorCluster__Advertise, value: "$(ActorCluster__Name).{{ .Release.Name }}-nodes.$(POD_NAMESPACE).svc:4050" }
- { name: ActorCluster__Http, value: "0.0.0.0:{{ .Values.http.port }}" }
- { name: ActorCluster__Seeds, value: "dns:{{ .Release.Name }}-nodes:4050" }
- { name: ActorCluster__Expect, valueFrom: { configMapKeyRef: { name: {{ .Release.Name }}-size, key: replicas } } }
- { name: ActorCluster__ReplicationFactor, value: "{{ .Values.replicationFactor }}" }
- { name: ActorCluster__DataDirectory, value: /data }
- { name: ActorCluster__StopDelay, value: 5s }
- { name: ActorCluster__ExitAfterLeave, value: "false" }
{{- include "actorcluster.zoneAndTlsVariables" . }}
{{- if .Values.tls.http }}
- { name: ActorCluster__HttpTls, value: "on" }
{{- end }}
{{- if .Values.tokens.secretName }}
- { name: ActorCluster__ClusterSecret, value: /cluster-secret/secret }
{{- end }}
{{- if .Values.tokens.required }}
- { name: ActorCluster__Tokens, value: "true" }
{{- end }}
{{- if .Values.insecure }}
- { name: ActorCluster__Insecure, value: "true" }
{{- end }}
{{- if .Values.backup.claimName }}
- { name: ActorCluster__BackupTo, value: "/backups/{{ .Values.backup.folder | default .Release.Name }}" }
{{- else if .Values.backup.url }}
- { name: ActorCluster__BackupTo, value: {{ quote .Values.backup.url }} }
{{- end }}
{{- if .Values.backup.keySecretName }}
- { name: ActorCluster__BackupKey, value: /backup-key/backup.key }
{{- end }}
{{- include "actorcluster.userVariables" .Values }}
{{- end }}

{{- define "actorcluster.zoneAndTlsVariables" }}
{{- if ne .Values.zones.source "none" }}
- { name: ActorCluster__Zone, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
{{- /* The node reads the list form of a setting only if its text is empty, as it is on a pod without the label. */}}
- { name: ActorCluster__Zone__0, value: default }
{{- end }}
{{- if .Values.tls.secretName }}
- { name: ActorCluster__TlsCertificate, value: /tls/tls.crt }
- { name: ActorCluster__TlsKey, value: /tls/tls.key }
- { name: ActorCluster__TlsAuthority, value: /tls/ca.crt }
- { name: ActorCluster__TlsMemberName, value: {{ include "actorcluster.memberName" . | quote }} }
{{- end }}
{{- end }}

{{/* Takes the values of the storage nodes or of the application nodes. */}}
{{- define "actorcluster.userVariables" }}
{{- $settings := keys .settings | join " " | lower | splitList " " }}
{{- if and .image.tag (not (has "applicationversion" $settings)) }}
- { name: ActorCluster__ApplicationVersion, value: {{ splitList "@" .image.tag | first | quote }} }
{{- end }}
{{- range $name, $value := .settings }}
{{- /* toJson keeps a large number from being printed with an exponent. */}}
- { name: ActorCluster__{{ $name }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }} }
{{- end }}
{{- include "actorcluster.items" .env }}
{{- end }}
