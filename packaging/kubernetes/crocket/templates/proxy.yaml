{{- if include "crocket.hasProxy" . }}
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
        {{- include "crocket.ownLabels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "crocket.files" . | sha256sum }}
        kubectl.kubernetes.io/default-container: proxy
    spec:
      {{- include "crocket.pod" . | nindent 6 }}
      initContainers: {{- include "crocket.copyFiles" (list . .Values.proxy.resources) | nindent 8 }}
        {{- with include "crocket.awaitAccess" (list . .Values.proxy.resources (include "crocket.ownPods" .)) }}{{ trim . | nindent 8 }}{{ end }}
      containers:
        - name: proxy
          {{- include "crocket.container" . | nindent 10 }}
          args: [{{ include "crocket.proxyArguments" . }}]
          env: {{- include "crocket.proxyVariables" . | trim | nindent 12 }}
          ports:
            - {name: remoting, containerPort: 8080}
            - {name: grpc, containerPort: 8081}
          readinessProbe: # from inside, because a probe of the kind tcpSocket comes from the node, which need not be in openTo
            exec: {command: [bash, -c, ": </dev/tcp/127.0.0.1/8081"]}
            periodSeconds: 5
            timeoutSeconds: 10
          livenessProbe:
            exec: {command: [bash, -c, ": </dev/tcp/127.0.0.1/8081"]}
            timeoutSeconds: 10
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
