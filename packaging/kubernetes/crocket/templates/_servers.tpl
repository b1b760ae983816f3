{{/* How the servers start. The check before an upgrade uses the same arguments and variables. */}}

{{- define "crocket.machineArguments" -}}
--peers, "{{ include "crocket.machines" . }}"{{ with include "crocket.shardName" . }}, --shard, {{ quote . }}, --join, "{{ include "crocket.namesrvs" $ }}"{{ end }}
{{- end }}

{{- define "crocket.machineVariables" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: NAMESRV_ADDR
  value: {{ include "crocket.namesrvs" . | replace "," ";" }}
- name: CLUSTER
  value: {{ .Values.clusterName }}
{{- with include "crocket.served" . }}
- name: CROCKET_OPEN_TO
  value: {{ quote . }}
{{- end }}
{{- with include "crocket.trustedPods" . }}
- name: TRUSTED_PODS
  value: {{ . }}
{{- end }}
{{- include "crocket.credentials" . }}
{{- with .Values.users.secret }}
- name: CROCKET_ADMIN
  value: $(ROCKETMQ_ACCESS_KEY):$(ROCKETMQ_SECRET_KEY)
- name: INNER_KEY
  valueFrom: {secretKeyRef: {name: {{ . }}, key: innerKey}}
{{- end }}
{{- end }}

{{- define "crocket.hasProxy" -}}
{{- if and .Values.proxy.pods (not (include "crocket.shardName" .)) }}true{{ end }}
{{- end }}

{{- define "crocket.proxyArguments" -}}
crocket, proxy, -n, "{{ .Release.Name }}-nameserver.$(NAMESPACE):9876", --listen, 0.0.0.0, --advertise, {{ .Values.proxy.advertise | default (printf "%s-proxy.$(NAMESPACE)" .Release.Name) | quote }}
{{- end }}

{{/* Without openTo the cluster has users, and the machines check the login of each client of a proxy. */}}
{{- define "crocket.proxyVariables" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: CROCKET_OPEN_TO
  value: {{ include "crocket.served" . | default "any" | quote }}
{{- include "crocket.credentials" . }}
{{- end }}
