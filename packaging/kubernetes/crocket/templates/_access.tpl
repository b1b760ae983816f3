{{/* The value openTo as one line. With --reuse-values, a release of an older chart has none. */}}
{{- define "crocket.openTo" -}}
{{- .Values.openTo | default list | join "," | trim }}
{{- end }}

{{- define "crocket.hasUsers" -}}
{{- if or .Values.users.secret (regexMatch "(?m)^\\s*authenticationEnabled\\s*=\\s*true\\b" .Values.config) }}true{{ end }}
{{- end }}

{{/* Helm renders the chart before it changes anything, so these stop an upgrade while the old pods run. */}}
{{- define "crocket.checkAccess" -}}
{{- if regexMatch "(?m)^\\s*openTo\\s*=" .Values.config }}
{{- fail "config has a line openTo, which would lock out the chart's own Jobs and proxies. Remove it, and use --set openTo=ADDRESSES" }}
{{- end }}
{{- if not (include "crocket.hasUsers" .) }}
{{- if and (include "crocket.hasProxy" .) (ne .Values.proxy.service.type "ClusterIP") }}
{{- fail (printf "a proxy with a Service of the type %s needs users, because such a Service can hide the addresses of its clients. Add --set users.secret=SECRET, or use --set proxy.service.type=ClusterIP" .Values.proxy.service.type) }}
{{- end }}
{{- if not (include "crocket.openTo" .) }}
{{- fail "anybody who reaches these pods could read and delete messages. Choose who may connect:\n  users         --set users.secret=SECRET, a Secret with accessKey, secretKey and innerKey\n  or addresses  --set openTo=10.244.0.0/16, with the range of your clients (any: everybody)" }}
{{- end }}
{{- end }}
{{- end }}

{{/* The cluster's first release. Its Services name the pods of all shards. */}}
{{- define "crocket.cluster" -}}
{{- (.Values.shard | default dict).of | default .Release.Name }}
{{- end }}

{{/* The label of all pods that the machines serve, whatever openTo says. */}}
{{- define "crocket.ownLabels" -}}
crocket/cluster: {{ include "crocket.cluster" . | quote }}
{{- end }}

{{/* The labels of those that may also change the servers if there are no users. A proxy may not, as it acts for any client. */}}
{{- define "crocket.trustedLabels" -}}
{{ include "crocket.ownLabels" . }}
crocket/trusted: "true"
{{- end }}

{{/* The host name that has the addresses of the cluster's own pods. Empty if the servers serve every address. */}}
{{- define "crocket.ownPods" -}}
{{- if not (has (include "crocket.openTo" . | lower) (list "" "any")) }}
{{- printf "%s-pods.$(NAMESPACE).svc.%s" (include "crocket.cluster" .) .Values.clusterDomain }}
{{- end }}
{{- end }}

{{/* The same for the trusted pods. Empty if they log in instead. */}}
{{- define "crocket.trustedPods" -}}
{{- if not (include "crocket.hasUsers" .) }}
{{- printf "%s-trusted.$(NAMESPACE).svc.%s" (include "crocket.cluster" .) .Values.clusterDomain }}
{{- end }}
{{- end }}

{{- define "crocket.served" -}}
{{- list (include "crocket.openTo" .) (include "crocket.ownPods" .) | compact | join "," }}
{{- end }}

{{/*
Waits until the servers can know this pod's address. Arguments: the root, the resources of the pod's container, and the host names that
have to list the pod.
*/}}
{{- define "crocket.awaitAccess" -}}
{{- $root := first . }}
{{- $resources := index . 1 }}
{{- with slice . 2 | compact }}
- name: await-access
  {{- include "crocket.container" $root | nindent 2 }}
  command:
    - /bin/sh
    - -c
    - |
      {{- $root.Files.Get "files/await-access" | trim | nindent 6 }}
    - await-access
  args: {{ toJson . }}
  env:
    - name: NAMESPACE
      valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
    - name: ADDRESS
      valueFrom: {fieldRef: {fieldPath: status.podIP}}
  resources: {{ toJson $resources }}
{{- end }}
{{- end }}
