# promtool test rules tests/install/monitoring/alerts_test.yml
rule_files: [../../../packaging/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a quiet cluster
    interval: 1m
    input_series:
      - { series: 'up{job="rocketmq", instance="a:5557"}', values: "1x30" }
      - { series: 'rocketmq_consumer_lag_messages{cluster="c", consumer_group="g", topic="t", is_system="false"}', values: "5x30" }
      - { series: 'rocketmq_consumer_connections{cluster="c", consumer_group="g"}', values: "1x30" }
      - { series: 'rocketmq_consumer_lag_latency_milliseconds{cluster="c", consumer_group="g", topic="t", is_system="false"}', values: "200x30" }
      - { series: 'rocketmq_send_to_dlq_messages_total{cluster="c", consumer_group="g", topic="t"}', values: "7x30" }
      - { series: 'rocketmq_rpc_latency_milliseconds_count{cluster="c", node_id="a", request_code="send_message_v2", response_code="success"}', values: "0+6000x30" }
      - { series: 'rocketmq_rpc_latency_milliseconds_bucket{cluster="c", node_id="a", request_code="send_message_v2", le="1.0"}', values: "0+6000x30" }
      - { series: 'rocketmq_rpc_latency_milliseconds_bucket{cluster="c", node_id="a", request_code="send_message_v2", le="+Inf"}', values: "0+6000x30" }
      - { series: 'rocketmq_storage_dispatch_behind_bytes{cluster="c", node_id="a"}', values: "1000x30" }
      - { series: 'crocket_refusing_messages{cluster="c", node_id="a", cause=""}', values: "0x30" }
      - { series: 'crocket_disk_used_ratio{cluster="c", node_id="a"}', values: "0.5x30" }
      - { series: 'crocket_replica_behind_bytes{cluster="c", node_id="a", replica="b:1"}', values: "1000x30" }
      - { series: 'crocket_replicas{cluster="c", node_id="a"}', values: "2x30" }
      - { series: 'crocket_replicas_in_sync{cluster="c", node_id="a"}', values: "2x30" }
      - { series: 'crocket_tier_failing_seconds{cluster="c", node_id="a"}', values: "0x30" }
      - { series: 'crocket_certificate_expires_timestamp_seconds{cluster="c", node_id="a", path="p", use="server"}', values: "4000000x30" }
      - { series: 'crocket_clock_timestamp_seconds{cluster="c", node_id="a"}', values: "9+60x30" }
    alert_rule_test:
      - { eval_time: 25m, alertname: RocketMQBrokerAway }
      - { eval_time: 25m, alertname: RocketMQConsumersBehind }
      - { eval_time: 25m, alertname: RocketMQNobodyConsumes }
      - { eval_time: 25m, alertname: RocketMQDeadLetters }
      - { eval_time: 25m, alertname: RocketMQSendsFail }
      - { eval_time: 25m, alertname: RocketMQSendsSlow }
      - { eval_time: 25m, alertname: RocketMQQueuesBehindLog }
      - { eval_time: 25m, alertname: RocketMQRefusesMessages }
      - { eval_time: 25m, alertname: RocketMQMessagesMissed }
      - { eval_time: 25m, alertname: RocketMQMessagesLost }
      - { eval_time: 25m, alertname: RocketMQQueuesUnread }
      - { eval_time: 25m, alertname: RocketMQDiskFills }
      - { eval_time: 25m, alertname: RocketMQReplicaBehind }
      - { eval_time: 25m, alertname: RocketMQReplicaMissing }
      - { eval_time: 25m, alertname: RocketMQNoMaster }
      - { eval_time: 25m, alertname: RocketMQTrouble }
      - { eval_time: 25m, alertname: RocketMQTierFails }
      - { eval_time: 25m, alertname: RocketMQCertificateExpires }
      - { eval_time: 25m, alertname: RocketMQClockOff }
  - name: a cluster in trouble
    interval: 1m
    input_series:
      - { series: 'up{job="rocketmq", instance="a:5557"}', values: "0x30" }
      - { series: 'rocketmq_consumer_lag_messages{cluster="c", consumer_group="g", topic="t", is_system="false"}', values: "5x30" }
      - { series: 'rocketmq_consumer_lag_latency_milliseconds{cluster="c", consumer_group="g", topic="t", is_system="false"}', values: "400000x30" }
      - { series: 'rocketmq_send_to_dlq_messages_total{cluster="c", consumer_group="g", topic="t"}', values: "0+1x30" }
      - { series: 'rocketmq_rpc_latency_milliseconds_count{cluster="c", node_id="a", request_code="send_message_v2", response_code="system_error"}', values: "0+60x30" }
      - { series: 'rocketmq_rpc_latency_milliseconds_bucket{cluster="c", node_id="a", request_code="send_message_v2", le="100.0"}', values: "0+10x30" }
      - { series: 'rocketmq_rpc_latency_milliseconds_bucket{cluster="c", node_id="a", request_code="send_message_v2", le="1000.0"}', values: "0+60x30" }
      - { series: 'rocketmq_rpc_latency_milliseconds_bucket{cluster="c", node_id="a", request_code="send_message_v2", le="+Inf"}', values: "0+60x30" }
      - { series: 'rocketmq_storage_dispatch_behind_bytes{cluster="c", node_id="a"}', values: "1e9x30" }
      - { series: 'crocket_refusing_messages{cluster="c", node_id="a", cause="the disk is full"}', values: "1x30" }
      - { series: 'crocket_consumer_missed_messages{cluster="c", consumer_group="g", topic="t", reason="expired"}', values: "3x30" }
      - { series: 'crocket_unread_queue_messages{cluster="c", topic="t"}', values: "3x30" }
      - { series: 'crocket_consumer_overdue_bytes{cluster="c", node_id="a", consumer_group="g", topic="t"}', values: "3x30" }
      - { series: 'crocket_unacknowledged_discards{cluster="c", node_id="a", reason="damaged"}', values: "1x30" }
      - { series: 'crocket_trouble{cluster="c", node_id="a", trouble="discarded-damaged", text="what", mend="do"}', values: "1x30" }
      - { series: 'crocket_disk_used_ratio{cluster="c", node_id="a"}', values: "0.95x30" }
      - { series: 'crocket_disk_used_ratio{cluster="c", node_id="b"}', values: "0.5x30" }
      - { series: 'crocket_replica_behind_bytes{cluster="c", node_id="a", replica="b:1"}', values: "1e9x30" }
      - { series: 'crocket_replicas{cluster="c", node_id="a"}', values: "3x30" }
      - { series: 'crocket_replicas_in_sync{cluster="c", node_id="a"}', values: "2x30" }
      - { series: 'crocket_trouble{cluster="c", node_id="a", trouble="replica-port", text="what", mend="do"}', values: "1x30" }
      - { series: 'crocket_tier_failing_seconds{cluster="c", node_id="a"}', values: "0+60x30" }
      - { series: 'crocket_certificate_expires_timestamp_seconds{cluster="c", node_id="a", path="p", use="server"}', values: "1000000x30" }
      - { series: 'crocket_clock_timestamp_seconds{cluster="c", node_id="a"}', values: "-300+60x30" }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="RocketMQBrokerAway"}', value: 1 }
          - { labels: '{alertname="RocketMQConsumersBehind"}', value: 1 }
          - { labels: '{alertname="RocketMQNobodyConsumes"}', value: 1 }
          - { labels: '{alertname="RocketMQDeadLetters"}', value: 1 }
          - { labels: '{alertname="RocketMQSendsFail"}', value: 1 }
          - { labels: '{alertname="RocketMQSendsSlow"}', value: 1 }
          - { labels: '{alertname="RocketMQQueuesBehindLog"}', value: 1 }
          - { labels: '{alertname="RocketMQRefusesMessages"}', value: 1 }
          - { labels: '{alertname="RocketMQMessagesMissed"}', value: 1 }
          - { labels: '{alertname="RocketMQMessagesLost"}', value: 1 }
          - { labels: '{alertname="RocketMQQueuesUnread"}', value: 1 }
          - { labels: '{alertname="RocketMQMessagesOverdue"}', value: 1 }
          - { labels: '{alertname="RocketMQDiskFills"}', value: 1 }
          - { labels: '{alertname="RocketMQReplicaBehind"}', value: 1 }
          - { labels: '{alertname="RocketMQReplicaMissing"}', value: 1 }
          - { labels: '{alertname="RocketMQNoMaster"}', value: 1 }
          - { labels: '{alertname="RocketMQTrouble"}', value: 1 }
          - { labels: '{alertname="RocketMQTierFails"}', value: 1 }
          - { labels: '{alertname="RocketMQCertificateExpires"}', value: 1 }
          - { labels: '{alertname="RocketMQClockOff"}', value: 1 }
  - name: a flood is named at once, and a disk that passes its limit for a moment
    interval: 1m
    input_series:
      - { series: 'crocket_trouble{cluster="c", node_id="a", instance="a:5557", trouble="topic-will-be-refused", text="clicks", mend="do"}', values: "_x5 1x9" }
      - { series: 'crocket_disk_used_ratio{cluster="c", node_id="a"}', values: "0.84x9 0.86 0.84x4" }
    alert_rule_test:
      - { eval_time: 4m, alertname: RocketMQDiskWillFill }
      - eval_time: 5m
        alertname: RocketMQDiskWillFill
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c, node_id: a, instance: "a:5557", trouble: topic-will-be-refused }
            exp_annotations: { summary: clicks, description: do }
      - { eval_time: 9m, alertname: RocketMQTrouble }
      - { eval_time: 9m, alertname: RocketMQDiskFills }
    promql_expr_test:
      - expr: count(ALERTS{alertname="RocketMQDiskFills", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{ labels: "{}", value: 1 }]
  - name: the first dead letter of a group
    interval: 1m
    input_series:
      - { series: 'up{job="rocketmq", instance="a:5557"}', values: "1x30" }
      - { series: 'rocketmq_send_to_dlq_messages_total{instance="a:5557", cluster="c", consumer_group="g", topic="t"}', values: "_x14 1x15" }
      - { series: 'rocketmq_send_to_dlq_messages_total{instance="a:5557", cluster="c", consumer_group="old", topic="t"}', values: "7x30" }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - { labels: 'ALERTS{alertname="RocketMQDeadLetters", alertstate="firing", cluster="c", consumer_group="g", severity="warning"}', value: 1 }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 29m }
  - name: a Prometheus that has just started
    interval: 1m
    input_series:
      - { series: 'up{job="rocketmq", instance="a:5557"}', values: "1x30" }
      - { series: 'rocketmq_send_to_dlq_messages_total{instance="a:5557", cluster="c", consumer_group="old", topic="t"}', values: "7x30" }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 5m }
  - name: replicas report what consumers have left, too
    interval: 1m
    input_series:
      - { series: 'rocketmq_consumer_lag_messages{instance="a:5557", cluster="c", node_id="x", consumer_group="g", topic="t", is_system="false"}', values: "5x30" }
      - { series: 'rocketmq_consumer_lag_messages{instance="b:5557", cluster="c", node_id="x", consumer_group="g", topic="t", is_system="false"}', values: "4x30" }
      - { series: 'rocketmq_consumer_lag_messages{instance="b:5567", cluster="c", node_id="y", consumer_group="g", topic="t", is_system="false"}', values: "2x30" }
    alert_rule_test:
      - eval_time: 20m
        alertname: RocketMQNobodyConsumes
        exp_alerts:
          - exp_labels: { cluster: c, consumer_group: g, severity: warning }
            exp_annotations:
              summary: "7 messages wait for g, which has no consumer"
              description: "Start its consumers, or delete the group if nobody needs it: crocket delete group g"
  - name: the brokers of a machine whose disk hangs are one alert
    interval: 1m
    input_series:
      - { series: 'crocket_health{instance="a:5557", cluster="c", node_id="x", verdict="disk-hangs"}', values: "0 1 1" }
      - { series: 'crocket_health{instance="a:5567", cluster="c", node_id="y", verdict="disk-hangs"}', values: "0 1 1" }
      - { series: 'crocket_health{instance="b:5557", cluster="c", node_id="x", verdict="disk-hangs"}', values: "0 0 0" }
      - { series: 'crocket_health{instance="b:5557", cluster="c", node_id="x", verdict="catching-up"}', values: "1 1 1" }
    alert_rule_test:
      - eval_time: 2m
        alertname: RocketMQCannotWrite
        exp_alerts:
          - exp_labels: { cluster: c, machine: a, verdict: disk-hangs, severity: critical }
            exp_annotations:
              summary: "Brokers on a cannot write: disk-hangs"
              description: "Healthy replicas take over, if there are any. crocket doctor names the disk, and says what to do"
  - name: a trouble whose text changes all the time
    interval: 1m
    input_series:
      - { series: 'crocket_trouble{instance="a:5557", cluster="c", node_id="x", trouble="disk-slow", text="210 ms", mend="do"}', values: "1 stale" }
      - { series: 'crocket_trouble{instance="a:5557", cluster="c", node_id="x", trouble="disk-slow", text="220 ms", mend="do"}', values: "_ 1 stale" }
      - { series: 'crocket_trouble{instance="a:5557", cluster="c", node_id="x", trouble="disk-slow", text="230 ms", mend="do"}', values: "_ _ 1 stale" }
    alert_rule_test:
      - eval_time: 2m
        alertname: RocketMQTrouble
        exp_alerts:
          - exp_labels: { cluster: c, node_id: x, instance: "a:5557", trouble: disk-slow, severity: warning }
            exp_annotations: { summary: "230 ms", description: "do" }
  - name: a shard is down only if none of its brokers responds
    interval: 1m
    input_series:
      - { series: 'up{job="rocketmq", instance="a:5557", shard="first"}', values: "0x3" }
      - { series: 'up{job="rocketmq", instance="b:5557", shard="first"}', values: "1x3" }
      - { series: 'up{job="rocketmq", instance="c:5557", shard="two"}', values: "0x3" }
      - { series: 'up{job="rocketmq", instance="d:5557", shard="two"}', values: "0x3" }
    promql_expr_test:
      - expr: count by (shard) (ALERTS{alertname="RocketMQShardDown", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{shard="two"}', value: 1 }]
  - name: the manual's query for the lag, before and after a group's first run
    interval: 1m
    input_series:
      - { series: 'crocket_new_group_lag{node_id="a", topic="images"}', values: "5x3" }
      - { series: 'crocket_new_group_lag{node_id="b", topic="images"}', values: "7x3" }
      - { series: 'crocket_group_lag{node_id="a", consumer_group="resize", topic="images"}', values: "_ _ 1 1" }
      - { series: 'crocket_group_lag{node_id="b", consumer_group="resize", topic="images"}', values: "_ _ 2 2" }
    promql_expr_test:
      - expr: sum(crocket_group_lag{consumer_group="resize"}) or sum(crocket_new_group_lag{topic="images"})
        eval_time: 1m
        exp_samples: [{ labels: "{}", value: 12 }]
      - expr: sum(crocket_group_lag{consumer_group="resize"}) or sum(crocket_new_group_lag{topic="images"})
        eval_time: 3m
        exp_samples: [{ labels: "{}", value: 3 }]
