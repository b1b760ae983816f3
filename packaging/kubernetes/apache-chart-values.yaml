# Values for the official chart of Apache RocketMQ (apache/rocketmq-docker, rocketmq-k8s-helm): its pods run Crocket instead of Java.
#
#   helm upgrade RELEASE CHART --reuse-values -f apache-chart-values.yaml
#
# First fill in both openTo: the ranges of your pods and of your nodes, which send the probes, as in 10.244.0.0/16,10.0.0.0/24. The servers do not
# start without it. These values replace your own "configmap" and "config" of the name server, the controller and the broker, so copy those here.
nameserver:
  image: &image {repository: crocket, tag: latest}
  resources: &small
    requests: {cpu: 100m, memory: 128Mi}
    limits: {cpu: 1, memory: 512Mi}
  configmap: &access |
    openTo=
proxy:
  image: *image
  resources: *small
  config:
    openTo: ""
controller:
  image: *image
  resources: *small
  config: *access
broker:
  image: *image
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {cpu: 2, memory: 4Gi}
  config: *access
