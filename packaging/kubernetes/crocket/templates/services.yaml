# The names of the machines. They need each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "crocket.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "crocket.selector" . | nindent 4 }}
    app.kubernetes.io/component: machine
  ports:
    - {name: nameserver, port: 9876}
{{- if not (include "crocket.shardName" .) }}
---
# For clients: any machine that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nameserver
  labels: {{- include "crocket.labels" . | nindent 4 }}
spec:
  selector: {{- include "crocket.selector" . | nindent 4 }}
    app.kubernetes.io/component: machine
  ports:
    - {name: nameserver, port: 9876}
    - {name: grpc, port: 8081}
{{- range $name, $selector := dict "pods" (include "crocket.ownLabels" .) "trusted" (include "crocket.trustedLabels" .) }}
---
# The servers know the cluster's own pods by this name. It has the machines too, since a name without any address would keep its last ones.
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "crocket.labels" $ | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $selector | nindent 4 }}
{{- end }}
{{- end }}
