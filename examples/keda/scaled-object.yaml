# Scales the Deployment "resize", whose workers read the topic "images" in the consumer group "resize".
# docs/monitoring.md explains it.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: resize
spec:
  scaleTargetRef:
    name: resize
  minReplicaCount: 0
  maxReplicaCount: 20
  cooldownPeriod: 300  # seconds without tasks before the last pod goes; keep it longer than a failover
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus.monitoring.svc:9090
        query: |
          sum(
            crocket_group_lag{consumer_group="resize"}
            or ignoring(consumer_group) crocket_new_group_lag{topic="images"}
          )
        threshold: "4"  # tasks for each pod: as many as a worker runs at once
        ignoreNullValues: "false"  # no result means that the brokers are unreachable, not that there is no work
