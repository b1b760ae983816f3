{{/* The files in /etc/crocket. */}}
{{- define "crocket.files" -}}
broker.conf: |
  brokerClusterName={{ .Values.clusterName }}
  metricsExporterType=PROM
  {{- with .Values.config }}
  {{- trim . | nindent 2 }}
  {{- end }}
{{- if .Values.tls.secret }}
tls.properties: |
  tls.enable=true
  tls.test.mode.enable=false
  tls.server.certPath=/etc/tls/tls.crt
  tls.server.keyPath=/etc/tls/tls.key
  tls.server.trustCertPath=/etc/tls/ca.crt
  tls.client.certPath=/etc/tls/tls.crt
  tls.client.keyPath=/etc/tls/tls.key
  tls.client.trustCertPath=/etc/tls/ca.crt
  tls.client.authServer={{ .Values.tls.only }}
  {{- if .Values.tls.only }}
  tls.server.mode=enforcing
  tls.server.need.client.auth=require
  {{- end }}
{{- end }}
{{- range $name := list "start" "is-started" "before-stop" }}
{{ $name }}: |
  {{- $.Files.Get (printf "files/%s" $name) | trim | nindent 2 }}
{{- end }}
{{- end }}
