{{- /* With --reuse-values, a release of an older chart has no "apply", or only what was set. */}}
{{- $apply := .Values.apply | default dict }}
{{- $resources := dict "requests" (dict "cpu" "100m" "memory" "64Mi") "limits" (dict "cpu" "1" "memory" "1Gi") }}
{{- if and $apply.file (not (include "crocket.shardName" .)) }}
# Apart from the machines' configuration, whose changes restart them. As bytes, since YAML in YAML would change line ends and indents.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-apply
  labels: {{- include "crocket.labels" . | nindent 4 }}
binaryData:
  file.yml: {{ b64enc $apply.file | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-apply
  labels: {{- include "crocket.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade # not after a rollback, where an older file could prune topics that are in use
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 2 # an upgrade may be restarting the machines
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "crocket.labels" . | nindent 8 }}
        app.kubernetes.io/component: apply
        {{- include "crocket.trustedLabels" . | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: apply
    spec:
      {{- include "crocket.pod" . | nindent 6 }}
      restartPolicy: Never # keeps the log of each attempt
      initContainers: {{- include "crocket.copyFiles" (list . $resources) | nindent 8 }}
        {{- with include "crocket.awaitAccess" (list . $resources (include "crocket.ownPods" .) (include "crocket.trustedPods" .)) }}{{ trim . | nindent 8 }}{{ end }}
      containers:
        - name: apply
          {{- include "crocket.container" . | nindent 10 }}
          command:
            - /bin/sh
            - -c
            - |
              crocket health -q --wait --timeout 240 || exit
              # A new cluster is healthy with its first replica group, and topics would be created on that one alone.
              for attempt in $(seq 60); do
                  [ "$(crocket health | grep -c '^broker ')" -ge {{ .Values.machines }} ] && exec crocket apply "$@"
                  sleep 1
              done
              echo "nothing was changed: not all {{ .Values.machines }} replica groups accept messages; see crocket doctor" >&2
              exit 1
            - apply
          args:
            - --file=/etc/apply/file.yml
            - {{ printf "--cluster=%s" .Values.clusterName | quote }}
            {{- if $apply.prune }}
            - --prune
            {{- end }}
            {{- if $apply.acceptRisks }}
            - --accept-risks
            {{- end }}
          {{- with $apply.secret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: NAMESRV_ADDR # not the service: each name server has to learn the queues of ordered topics
              value: {{ include "crocket.machines" . | replace "," ";" }}
            {{- include "crocket.credentials" . | nindent 12 }}
          resources: {{ toJson $resources }} # namespaces with a quota demand them
          volumeMounts:
            - {name: apply, mountPath: /etc/apply}
            {{- include "crocket.mounts" . | nindent 12 }}
      volumes:
        - name: apply
          configMap: {name: {{ .Release.Name }}-apply}
        {{- include "crocket.volumes" . | nindent 8 }}
{{- end }}
