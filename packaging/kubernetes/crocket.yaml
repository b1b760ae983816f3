---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rocketmq
  labels:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/version: "0.7.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: crocket
      app.kubernetes.io/instance: rocketmq
      app.kubernetes.io/component: machine

---
apiVersion: v1
kind: ConfigMap
metadata:
  name: rocketmq
  labels:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/version: "0.7.0"
  annotations:
    crocket/copies-files: "true"
data:
  broker.conf: |
    brokerClusterName=DefaultCluster
    metricsExporterType=PROM
  start: |
    #!/bin/sh
    # Starts the server of this machine. With users the machines sign with a key of their own, which the configuration file gets here.
    set -eu
    cp /etc/crocket/broker.conf /tmp/broker.conf
    chmod 600 /tmp/broker.conf
    if [ -n "${INNER_KEY-}" ]; then
        key=$(printf %s "$INNER_KEY" | sha256sum | cut -c -64) # has nothing that JSON or the file would need escaped
        printf '\ninnerClientAuthenticationCredentials={"accessKey":"inner","secretKey":"%s"}\n' "$key" >>/tmp/broker.conf
    fi
    # Without users, the chart's Jobs and the machines of all shards are trusted beside the addresses of the file.
    if [ -n "${TRUSTED_PODS-}" ]; then
        listed=$(sed -n 's/^[[:space:]]*trustedAddresses[[:space:]]*=//p' /tmp/broker.conf | tail -n 1)
        set -- "$@" --set "trustedAddresses=$TRUSTED_PODS${listed:+,$listed}"
    fi
    exec "$ROCKETMQ_HOME/bin/docker-entrypoint.sh" -c /tmp/broker.conf "$@"
  is-started: |
    #!/bin/sh
    # Startup probe. A rolling update stops the next pod only when this one is in sync, and its name server knows the masters.
    exec crocket health -q --ready -n localhost:9876
  before-stop: |
    #!/bin/sh
    # Runs before Kubernetes stops this pod: other machines become masters, and clients get the time to learn it.
    exec timeout 140 crocket admin switchMaster -m "$HOSTNAME"

---
# The names of the machines. They need each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: rocketmq
  labels:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/version: "0.7.0"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/component: machine
  ports:
    - {name: nameserver, port: 9876}
---
# For clients: any machine that is ready.
apiVersion: v1
kind: Service
metadata:
  name: rocketmq-nameserver
  labels:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/version: "0.7.0"
spec:
  selector:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/component: machine
  ports:
    - {name: nameserver, port: 9876}
    - {name: grpc, port: 8081}
---
# The servers know the cluster's own pods by this name. It has the machines too, since a name without any address would keep its last ones.
apiVersion: v1
kind: Service
metadata:
  name: rocketmq-pods
  labels:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/version: "0.7.0"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    crocket/cluster: "rocketmq"
---
# The servers know the cluster's own pods by this name. It has the machines too, since a name without any address would keep its last ones.
apiVersion: v1
kind: Service
metadata:
  name: rocketmq-trusted
  labels:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/version: "0.7.0"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    crocket/cluster: "rocketmq"
    crocket/trusted: "true"

---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rocketmq
  labels:
    app.kubernetes.io/name: crocket
    app.kubernetes.io/instance: rocketmq
    app.kubernetes.io/version: "0.7.0"
spec:
  replicas: 3
  serviceName: rocketmq
  podManagementPolicy: Parallel # a new machine is ready only together with others. Updates restart one at a time all the same
  selector:
    matchLabels:
      app.kubernetes.io/name: crocket
      app.kubernetes.io/instance: rocketmq
      app.kubernetes.io/component: machine
  template:
    metadata:
      labels:
        app.kubernetes.io/name: crocket
        app.kubernetes.io/instance: rocketmq
        app.kubernetes.io/version: "0.7.0"
        app.kubernetes.io/component: machine
        crocket/cluster: "rocketmq"
        crocket/trusted: "true"
      annotations:
        checksum/config: 982f00f29f40cf0ce91ffed300b55dfc9c052e7354185d4733bf51ca21430480
        kubectl.kubernetes.io/default-container: crocket
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 3000
        runAsGroup: 3000
        fsGroup: 3000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      terminationGracePeriodSeconds: 240 # before-stop takes up to 140 s
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          nodeTaintsPolicy: Honor # otherwise a tainted node counts as one that has to get a pod first
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: crocket
              app.kubernetes.io/instance: rocketmq
              app.kubernetes.io/component: machine
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          nodeTaintsPolicy: Honor # otherwise a tainted node counts as one that has to get a pod first
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: crocket
              app.kubernetes.io/instance: rocketmq
              app.kubernetes.io/component: machine
      initContainers:
        - name: copy-files
          image: crocket:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command:
            - /bin/sh
            - -ec
            - |
              [ ! -e /etc/crocket/.copied ] || exit 0
              cd /etc/crocket-newest
              cp -- * /etc/crocket/
              sync /etc/crocket/*
              : >/etc/crocket/.copied
          resources: {"requests":{"cpu":"500m","memory":"1Gi"}}
          volumeMounts:
            - {name: config, mountPath: /etc/crocket-newest}
            - {name: files, mountPath: /etc/crocket}
      containers:
        - name: crocket
          image: crocket:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command: [/bin/sh, /etc/crocket/start]
          args: [--peers, "rocketmq-0.rocketmq.$(NAMESPACE).svc.cluster.local:9876,rocketmq-1.rocketmq.$(NAMESPACE).svc.cluster.local:9876,rocketmq-2.rocketmq.$(NAMESPACE).svc.cluster.local:9876"]
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: NAMESRV_ADDR
              value: rocketmq-0.rocketmq.$(NAMESPACE).svc.cluster.local:9876;rocketmq-1.rocketmq.$(NAMESPACE).svc.cluster.local:9876;rocketmq-2.rocketmq.$(NAMESPACE).svc.cluster.local:9876
            - name: CLUSTER
              value: DefaultCluster
            - name: CROCKET_OPEN_TO
              value: "" # who may connect, such as 10.244.0.0/16. The servers do not start without it
            - name: TRUSTED_PODS
              value: rocketmq-trusted.$(NAMESPACE).svc.cluster.local
          ports:
            - {name: nameserver, containerPort: 9876}
            - {name: controller, containerPort: 9878}
            - {name: console, containerPort: 8080}
            - {name: fast-a, containerPort: 10909}
            - {name: broker-a, containerPort: 10911}
            - {name: replicas-a, containerPort: 10912}
            - {name: grpc-a, containerPort: 8081}
            - {name: metrics-a, containerPort: 5557}
            - {name: fast-b, containerPort: 10919}
            - {name: broker-b, containerPort: 10921}
            - {name: replicas-b, containerPort: 10922}
            - {name: grpc-b, containerPort: 8091}
            - {name: metrics-b, containerPort: 5567}
            - {name: fast-c, containerPort: 10929}
            - {name: broker-c, containerPort: 10931}
            - {name: replicas-c, containerPort: 10932}
            - {name: grpc-c, containerPort: 8101}
            - {name: metrics-c, containerPort: 5577}
          startupProbe: # a machine that has to copy everything may take hours
            exec: {command: [/bin/sh, /etc/crocket/is-started]}
            periodSeconds: 2
            timeoutSeconds: 60
            failureThreshold: 43200
          readinessProbe:
            exec: {command: [crocket, health, -q, --ready, -n, "localhost:9876"]}
            periodSeconds: 5
            timeoutSeconds: 10
          livenessProbe:
            exec: {command: [crocket, health, -q, -b, "localhost:10911"]}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop:
              exec: {command: [/bin/sh, /etc/crocket/before-stop]}
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/crocket}
            - {name: files, mountPath: /etc/crocket, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: rocketmq}
        - name: files
          emptyDir: {}
        - name: tmp
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 50Gi}}
