# Alerts for Prometheus on the metrics of brokers (Crocket's and those of RocketMQ 5.x). Add it to rule_files.
# Replicas report what consumers have left, too: the most of a group's brokers counts, and not their sum.
groups:
  - name: rocketmq
    rules:
      - alert: RocketMQBrokerAway
        expr: up{job=~".*rocketmq.*"} == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: "The broker is down, or its metrics port cannot be reached. On its machine: crocket doctor"
      # The label "shard" comes from /targets.
      - alert: RocketMQShardDown
        expr: max by (job, shard) (up{job=~".*rocketmq.*", shard!=""}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No broker of the shard {{ $labels.shard }} responds"
          description: "Its messages wait, and sends to its ordered queues fail. Start its machines; crocket doctor says more"
      - alert: RocketMQConsumersBehind
        expr: max by (cluster, consumer_group, topic) (rocketmq_consumer_lag_latency_milliseconds{is_system="false"}) > 300000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.consumer_group }} is {{ $value | humanize }} ms behind in {{ $labels.topic }}"
          description: "Add consumers, up to the number of queues, or see what slows them down: crocket admin consumerStatus -g {{ $labels.consumer_group }}"
      - alert: RocketMQNobodyConsumes
        expr: >-
          sum by (cluster, consumer_group) (max by (cluster, node_id, consumer_group, topic) (rocketmq_consumer_lag_messages{is_system="false"})) > 0
          unless on (cluster, consumer_group) rocketmq_consumer_connections
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} messages wait for {{ $labels.consumer_group }}, which has no consumer"
          description: "Start its consumers, or delete the group if nobody needs it: crocket delete group {{ $labels.consumer_group }}"
      - alert: RocketMQMessagesOverdue
        expr: sum by (cluster, consumer_group, topic) (max by (cluster, node_id, consumer_group, topic) (crocket_consumer_overdue_bytes)) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.consumer_group }} holds {{ $value | humanize1024 }}B of {{ $labels.topic }} beyond fileReservedTime"
          description: "They stay until the group reads them or is deleted, and can get the topic refused. crocket doctor says what to do"
      # The first dead letter of a group begins a series, which has no increase. A series is also new when Prometheus has just begun to ask its broker.
      - alert: RocketMQDeadLetters
        expr: >-
          sum by (cluster, consumer_group) (increase(rocketmq_send_to_dlq_messages_total[10m])) > 0
          or sum by (cluster, consumer_group) ((rocketmq_send_to_dlq_messages_total unless rocketmq_send_to_dlq_messages_total offset 10m)
          unless on (instance) (up unless up offset 10m)) > 0
        labels: { severity: warning }
        annotations:
          summary: "New dead letters of {{ $labels.consumer_group }}"
          description: "Consumers failed on them too often. The console shows them, and can resend them"
      - alert: RocketMQSendsFail
        expr: >-
          sum by (cluster, node_id, response_code)
          (rate(rocketmq_rpc_latency_milliseconds_count{request_code=~"send_.*", response_code!="success"}[5m])) > 0.1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node_id }} refuses messages: {{ $labels.response_code }}"
          description: "Its log has the reason"
      - alert: RocketMQSendsSlow
        expr: >-
          histogram_quantile(0.99, sum by (cluster, node_id, le)
          (rate(rocketmq_rpc_latency_milliseconds_bucket{request_code=~"send_.*"}[5m]))) > 100
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "One send in a hundred to {{ $labels.node_id }} takes more than {{ $value | humanize }} ms"
          description: "Check its disk, and its replicas if it waits for them"
      - alert: RocketMQQueuesBehindLog
        expr: rocketmq_storage_dispatch_behind_bytes > 268435456
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node_id }} stores messages faster than consumers can see them"
          description: "{{ $value | humanize1024 }}B of its log are in no queue yet. Its disk or CPU is busy"
      - alert: RocketMQRefusesMessages
        # A former master that is cut off may not know the new one yet.
        expr: >-
          max by (cluster, node_id, instance) (crocket_refusing_messages) > 0
          unless on (cluster, node_id) crocket_refusing_messages == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ $labels.node_id }} takes no messages{{ range printf "crocket_refusing_messages{node_id='%s', instance='%s'} > 0"
            $labels.node_id $labels.instance | query }}: {{ .Labels.cause }}{{ end }}
          description: "Producers get errors until that is over. On its machine: crocket doctor"
      # The brokers of a machine share its disk, so they are one alert. A disk that hangs may stop their metrics, too: see RocketMQBrokerAway.
      - alert: RocketMQCannotWrite
        expr: >-
          max by (cluster, machine, verdict)
          (label_replace(crocket_health{verdict=~"disk-.*|tables-unsaved"}, "machine", "$1", "instance", "(.*?)(:[0-9]+)?")) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Brokers on {{ $labels.machine }} cannot write: {{ $labels.verdict }}"
          description: "Healthy replicas take over, if there are any. crocket doctor names the disk, and says what to do"
      - alert: RocketMQMessagesMissed
        expr: >-
          sum by (cluster, consumer_group, topic, reason)
          (max by (cluster, node_id, consumer_group, topic, reason) (crocket_consumer_missed_messages)) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.consumer_group }} does not get {{ $value }} messages of {{ $labels.topic }}: {{ $labels.reason }}"
          description: "crocket doctor says why, and what to do"
      - alert: RocketMQMessagesLost
        expr: max by (cluster, node_id, reason) (crocket_unacknowledged_discards) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node_id }} could not deliver messages: {{ $labels.reason }}"
          description: "crocket admin listDiscards --findings names them. The alert ends with crocket admin acknowledgeDiscards"
      - alert: RocketMQQueuesUnread
        expr: sum by (cluster, topic) (max by (cluster, node_id, topic) (crocket_unread_queue_messages)) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} messages of {{ $labels.topic }} are in queues that no consumer reads"
          description: "Give the topic as many queues to read as to write: crocket set topic TOPIC --queues NUMBER"
      # One broker of each disk makes the forecast. It has already waited for the load to last, so the alert does not wait again.
      - alert: RocketMQDiskWillFill
        expr: max by (cluster, node_id, instance, trouble) (crocket_trouble{trouble=~"topic-will-be-refused|disk-will-fill"}) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ range printf "crocket_trouble{instance='%s', node_id='%s', trouble='%s'}" $labels.instance $labels.node_id $labels.trouble | query
            }}{{ .Labels.text }}{{ end }}
          description: >-
            {{ range printf "crocket_trouble{instance='%s', node_id='%s', trouble='%s'}" $labels.instance $labels.node_id $labels.trouble | query
            }}{{ .Labels.mend }}{{ end }}
      # Early deletion brings the usage below the limit again within seconds.
      - alert: RocketMQDiskFills
        expr: max_over_time(crocket_disk_used_ratio[90s]) > 0.85
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.node_id }} is {{ $value | humanizePercentage }} full"
          description: "Read messages are deleted early, and above diskSpaceWarningLevelRatio new ones are refused. Add disk space; crocket doctor says what takes it"
      - alert: RocketMQReplicaBehind
        expr: crocket_replica_behind_bytes > 268435456
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The replica {{ $labels.replica }} of {{ $labels.node_id }} lacks {{ $value | humanize1024 }}B"
          description: "If the master died now, messages could be missing. Check the replica's disk and the network between them"
      - alert: RocketMQReplicaMissing
        expr: crocket_replicas > crocket_replicas_in_sync
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} brokers should have the messages of {{ $labels.node_id }}, and not all of them do"
          description: "If one more fails, messages may be refused. crocket doctor names the missing ones, and the cause"
      - alert: RocketMQNoMaster
        expr: >-
          group by (cluster, node_id) (crocket_disk_used_ratio) unless on (cluster, node_id) crocket_refusing_messages
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node_id }} has no master"
          description: "It accepts no messages. crocket doctor says what keeps the others from becoming master"
      # What a broker itself knows, in the words of crocket doctor: why it does not copy its master, or does not reach its controllers. Its text may
      # change while the trouble lasts, so it is read when the alert is sent.
      - alert: RocketMQTrouble
        expr: max by (cluster, node_id, instance, trouble) (crocket_trouble{trouble!~"discarded-.*|topic-will-be-refused|disk-will-fill"}) > 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ range printf "crocket_trouble{instance='%s', node_id='%s', trouble='%s'}" $labels.instance $labels.node_id $labels.trouble | query
            }}{{ .Labels.text }}{{ end }}
          description: >-
            {{ range printf "crocket_trouble{instance='%s', node_id='%s', trouble='%s'}" $labels.instance $labels.node_id $labels.trouble | query
            }}{{ .Labels.mend }}{{ end }}
      - alert: RocketMQTierFails
        expr: crocket_tier_failing_seconds > 60
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node_id }} cannot save messages in tiered storage"
          description: "Its log has the reason, and crocket doctor. Nothing is deleted from its disk that is not in tiered storage yet, so the disk fills"
      - alert: RocketMQCertificateExpires
        expr: crocket_certificate_expires_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "A certificate of {{ $labels.node_id }} expires in {{ $value | humanizeDuration }}"
          description: "Renew {{ $labels.path }}: crocket cert renew. Servers load the new file without a restart"
      # Compared with the clock of Prometheus, which notes when it asks.
      - alert: RocketMQClockOff
        expr: abs(crocket_clock_timestamp_seconds - timestamp(crocket_clock_timestamp_seconds)) > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.node_id }} is {{ $value | humanizeDuration }} off"
          description: "Set it, and run a time service such as chrony. If all brokers have this alert, it is the clock of Prometheus"
