{{- if and .Values.proxy.pods (not (include "crocket.shardName" .)) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-proxy
  labels: {{- include "crocket.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.proxy.pods }}
  selector:
    matchLabels: {{- include "crocket.selector" . | nindent 6 }}
      app.kubernetes.io/component: proxy
  template:
    metadata:
      labels: {{- include "crocket.labels" . | nindent 8 }}
        app.kubernetes.io/component: proxy
      annotations:
        checksum/config: {{ include "crocket.files" . | sha256sum }}
        kubectl.kubernetes.io/default-container: proxy
    spec:
      {{- include "crocket.pod" . | nindent 6 }}
      initContainers: {{- include "crocket.copyFiles" (list . .Values.proxy.resources) | nindent 8 }}
      containers:
        - name: proxy
          {{- include "crocket.container" . | nindent 10 }}
          args: [crocket, proxy, -n, "{{ .Release.Name }}-nameserver.$(NAMESPACE):9876", --listen, 0.0.0.0, --advertise, {{ .Values.proxy.advertise | default (printf "%s-proxy.$(NAMESPACE)" .Release.Name) | quote }}]
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            {{- include "crocket.credentials" . | nindent 12 }}
          ports:
            - {name: remoting, containerPort: 8080}
            - {name: grpc, containerPort: 8081}
          readinessProbe:
            tcpSocket: {port: grpc}
            periodSeconds: 5
          livenessProbe:
            tcpSocket: {port: grpc}
            failureThreshold: 6
          lifecycle:
            preStop: # until no new connections come here
              exec: {command: [sleep, "5"]}
          resources: {{- toYaml .Values.proxy.resources | nindent 12 }}
          volumeMounts: {{- include "crocket.mounts" . | nindent 12 }}
      volumes: {{- include "crocket.volumes" . | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-proxy
  labels: {{- include "crocket.labels" . | nindent 4 }}
  {{- with .Values.proxy.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.proxy.service.type }}
  selector: {{- include "crocket.selector" . | nindent 4 }}
    app.kubernetes.io/component: proxy
  ports:
    - {name: remoting, port: 8080}
    - {name: grpc, port: 8081}
{{- end }}
