apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "crocket.labels" . | nindent 4 }}
  {{- /* The chart of 0.6.0 looks for this annotation when a cluster goes back to it. */}}
  annotations:
    crocket/copies-files: "true"
data:
  {{- include "crocket.files" . | nindent 2 }}
