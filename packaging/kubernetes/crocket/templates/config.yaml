{{- /*
Pods of charts before 0.5.0 read this ConfigMap as long as they run. While one may be left, their files stay as they are, and the new ones
have the prefix "next.".
*/}}
{{- $map := lookup "v1" "ConfigMap" .Release.Namespace .Release.Name }}
{{- $live := $map.data | default dict }}
{{- $isUpdating := true }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $isUpdating = ne (toString .status.currentRevision) (toString .status.updateRevision) }}
{{- end }}
{{- $isOlder := and $live (not (dig "metadata" "annotations" "crocket/copies-files" "" $map)) }}
{{- $hasOlderPods := or $isOlder (and $isUpdating (hasKey $live "next.start")) -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "crocket.labels" . | nindent 4 }}
  annotations:
    crocket/copies-files: "true"
data:
  {{- if $hasOlderPods }}
  {{- range $name, $text := $live }}
  {{- if not (hasPrefix "next." $name) }}
  {{ $name }}: {{ toJson $text }}
  {{- end }}
  {{- end }}
  {{- range $name, $text := include "crocket.files" . | fromYaml }}
  next.{{ $name }}: {{ toJson $text }}
  {{- end }}
  {{- else }}
  {{- include "crocket.files" . | nindent 2 }}
  {{- end }}
