{{- $resources := dict "requests" (dict "cpu" "100m" "memory" "64Mi") "limits" (dict "cpu" "1" "memory" "1Gi") }}
{{- $hosts := include "crocket.machines" . | replace "$(NAMESPACE)" .Release.Namespace | replace ":9876" "" | splitList "," -}}
# The release's own ConfigMap still has the old files while the Job runs.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-check
  labels: {{- include "crocket.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data: {{- include "crocket.files" . | nindent 2 }}
---
# The new image checks the new settings, secrets and certificates before an upgrade touches a pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-check
  labels: {{- include "crocket.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 900 # its pod would wait for ever for a missing image or Secret
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "crocket.labels" . | nindent 8 }}
        app.kubernetes.io/component: check
      annotations:
        kubectl.kubernetes.io/default-container: machines
    spec:
      {{- include "crocket.pod" . | nindent 6 }}
      restartPolicy: Never
      hostAliases:
        - {ip: 127.0.0.1, hostnames: {{ toJson $hosts }}}
      containers:
        - name: machines
          {{- include "crocket.container" . | nindent 10 }}
          command:
            - /bin/sh
            - -c
            - |
              {{- .Files.Get "files/check" | trim | nindent 14 }}
            - check
          args: [{{ include "crocket.machineArguments" . }}]
          env: {{- include "crocket.machineVariables" . | trim | nindent 12 }}
          resources: {{ toJson $resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/crocket}
            {{- include "crocket.mounts" . | nindent 12 }}
        {{- if include "crocket.hasProxy" . }}
        - name: proxy
          {{- include "crocket.container" . | nindent 10 }}
          command:
            - /bin/sh
            - -ec
            - |
              "$@" --check-config
              echo "the name by which the proxies reach the machines:"
              "$@" --advertise "{{ .Release.Name }}-nameserver.$NAMESPACE" --check-config
            - check
          args: [{{ include "crocket.proxyArguments" . }}]
          env: {{- include "crocket.proxyVariables" . | trim | nindent 12 }}
          resources: {{ toJson $resources }}
          volumeMounts: {{- include "crocket.mounts" . | nindent 12 }}
        {{- end }}
      volumes:
        - name: data
          emptyDir: {}
        - name: files
          configMap: {name: {{ .Release.Name }}-check}
        {{- include "crocket.commonVolumes" . | nindent 8 }}
