openapi: 3.1.0
info:
  title: Crocket's console
  version: "1"
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    The API of the console's pages, also for scripts. Each call asks the name servers and brokers of the cluster, including Java's.

    Calls that read are GET with parameters. Calls that change something are POST with a JSON object and the header
    `Content-Type: application/json`. An item or broker that cannot be read has the member `error`; the others are returned as usual.
    If a call fails as a whole, the answer is `{"error": "..."}`, with status 400 (invalid request), 404 (not found), 409 (exists
    already) or 502 (a server refused or did not answer).

    A change for the cluster is made on the servers that run. If it misses one, it fails with 502 and the name; repeat it later.
    With `"skipMissing": true`, and in a preview, it succeeds, and the member `missed` names those servers.

    A server with users requires a login: `POST /api/login` returns a cookie that all other calls must send. Requests without
    permission are refused with status 403. Lists have only the topics and groups that the user may look at.

    With `"preview": true` a change is not made, and the answer shows its effect. Times are milliseconds since 1970. Members may be
    added, but are never renamed or removed.
servers:
  - url: http://localhost:8080

paths:
  /api/cluster:
    get:
      summary: All brokers with their state
      responses:
        "200":
          description: The brokers
          content:
            application/json:
              schema:
                required: [nameServers, brokers]
                properties:
                  nameServers: {type: string}
                  away:
                    type: array
                    description: Brokers that the name servers remember, and that do not run
                    items:
                      required: [name, address, stopped]
                      properties:
                        name: {type: string}
                        address: {type: string}
                        stopped: {type: boolean, description: "It was shut down cleanly, or has been dead for days"}
                  mirrored:
                    type: array
                    description: Topics that are in two regions
                    items:
                      required: [topic, home, audit]
                      properties:
                        topic: {type: string}
                        home: {type: boolean, description: "true: this region has the original; false: the copy"}
                        messages: {type: [integer, "null"], description: "Messages that the copy lacks; null: not known"}
                        ms: {type: [integer, "null"], description: "Messages that are older than this are in the copy; null: not known"}
                        waiting: {type: [integer, "null"], description: "Messages that wait for a time, a decision or a retry in only one region; null: not known"}
                        audit: {type: string, enum: [passes, fails, unknown]}
                        trouble: {type: string}
                  brokers:
                    type: array
                    items:
                      required: [name, cluster, id, address]
                      properties:
                        name: {type: string}
                        cluster: {type: string}
                        id: {type: integer, description: "0: the master"}
                        address: {type: string}
                        forbidden: {type: boolean, description: "It runs, but the user may not look at it"}
                        error: {type: string}
                        version: {type: string, description: "The release of RocketMQ that it is, or stands for"}
                        crocketVersion: {type: string, description: "Absent for Apache RocketMQ, and for early releases of Crocket"}
                        in: {type: number, description: Messages per second}
                        out: {type: number}
                        inToday: {type: integer}
                        outToday: {type: integer}
                        disk: {type: number, description: "Disk usage, 0 to 1"}
                        since: {type: integer, description: Time of its start}
                        oldest: {type: integer, description: Store time of its oldest message}
                        health: {type: string, description: 'The verdict on its health; see monitoring.md'}
                        failed: {type: integer, description: Messages refused since its start}
  /api/rights:
    get:
      summary: Which pages and changes are of use to the user
      parameters:
        - {name: calls, in: query, description: "1: also lists the calls that would be refused", schema: {type: integer}}
        - {name: topic, in: query, description: Also those for this topic, schema: {type: string}}
        - {name: group, in: query, description: Also those for this group, schema: {type: string}}
      responses:
        "200":
          description: The user's rights
          content:
            application/json:
              schema:
                required: [cluster]
                properties:
                  cluster: {type: boolean, description: "The user may look at the cluster: its brokers, health and history"}
                  refused: {type: array, description: "Such as topic/delete. A call that is not listed may still lack a permission", items: {type: string}}
  /api/health:
    get:
      summary: What keeps the cluster from working, as crocket doctor finds it
      description: Looks at all servers, at most every 5 s for each user, and takes up to 2 s if one of them is silent.
      responses:
        "200":
          description: The findings, worst first
          content:
            application/json:
              schema:
                required: [well, findings]
                properties:
                  well: {type: boolean, description: No finding is a problem}
                  stopped: {type: string, description: "The hosts whose brokers were stopped less than 45 s ago, which is no finding yet"}
                  findings: {type: array, items: {$ref: "#/components/schemas/Finding"}}
                  machines:
                    type: array
                    description: One finding for each machine that is down. It sums up the findings with the same `machine`
                    items: {$ref: "#/components/schemas/Finding"}
  /api/history:
    get:
      summary: Values over time
      parameters:
        - name: series
          in: query
          required: true
          schema: {type: string}
          example: topic.in,topic.out
          description: |
            At most 16 of `broker.in`, `broker.out`, `broker.refused`, `broker.latency`, `broker.disk`, `broker.copies`, `topic.in`, `topic.out`,
            `group.out`, `group.acked`, `group.lag` and `group.dead`
        - {name: subject, in: query, schema: {type: string}, example: orders, description: 'A topic, a group, or a broker by its name or address; none: all together, and each broker'}
        - {name: from, in: query, schema: {type: integer}, description: 'Default: one day before "to"'}
        - {name: to, in: query, schema: {type: integer}, description: 'Default: now. At most 100 days after "from"'}
        - {name: points, in: query, schema: {type: integer, default: 300, minimum: 1, maximum: 2000}, description: About so many values for each series}
      responses:
        "200":
          description: The series, with one value for each step
          content:
            application/json:
              schema:
                required: [from, step, series, silent]
                properties:
                  from: {type: integer, description: When the first step begins}
                  step: {type: integer, description: Milliseconds}
                  series:
                    type: array
                    items:
                      required: [name, subject, unit, values]
                      properties:
                        name: {type: string}
                        subject: {type: string, description: 'Empty: all together'}
                        unit: {type: string, enum: [perMinute, us, permille, count]}
                        values:
                          type: array
                          items: {type: [integer, "null"], description: 'null: nobody knows'}
                  silent: {$ref: "#/components/schemas/Silent"}
  /api/events:
    get:
      summary: What has happened in the cluster
      parameters:
        - {name: group, in: query, schema: {type: string}, description: Only the events of this consumer group}
        - {name: from, in: query, schema: {type: integer}, description: 'Default: one day before "to"'}
        - {name: to, in: query, schema: {type: integer}, description: 'Default: now. At most 100 days after "from"'}
      responses:
        "200":
          description: The events, newest first
          content:
            application/json:
              schema:
                required: [items, older, silent]
                properties:
                  items:
                    type: array
                    items:
                      required: [at, event, kind, broker, text, mend, words]
                      properties:
                        at: {type: integer}
                        event: {type: string, description: 'Its name, such as "master" or "group-left"'}
                        kind: {type: string, enum: [good, note, bad]}
                        broker: {type: string}
                        text: {type: string}
                        mend: {type: string, description: What to do; empty for a change}
                        words: {type: array, items: {type: string}, description: 'What the text says of this event: names, addresses, numbers'}
                  older: {type: integer, description: 'Number of events that are left out, as there are more than 1,000'}
                  silent: {$ref: "#/components/schemas/Silent"}
  /api/broker:
    get:
      summary: The replicas of a broker, and its controllers
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, example: broker-a}
      responses:
        "200":
          description: The replicas
          content:
            application/json:
              schema:
                required: [name, cluster, replicas, controllers]
                properties:
                  name: {type: string}
                  cluster: {type: string}
                  masterEpoch: {type: integer, description: Number of masters so far; only with controllers}
                  inSyncEpoch: {type: integer, description: Number of changes of the in-sync set; only with controllers}
                  replicas:
                    type: array
                    items:
                      required: [id, address, master]
                      properties:
                        id: {type: integer}
                        address: {type: string}
                        master: {type: boolean}
                        end: {type: integer, description: End of its log}
                        behind: {type: integer, description: Bytes missing compared with the master}
                        inSync: {type: boolean, description: Only with controllers}
                        health: {type: string, description: 'The verdict on its health, such as "healthy" or "disk-hangs"; see monitoring.md'}
                        slow: {type: string, description: 'Why it counts as slow, if it does; only with controllers'}
                        error: {type: string}
                  controllers:
                    type: array
                    items:
                      required: [address]
                      properties:
                        address: {type: string}
                        leader: {type: string, description: "Address of the leader, as this controller sees it"}
                        error: {type: string}
  /api/broker/config:
    get:
      summary: All configuration keys of a broker
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, example: broker-a}
        - {name: id, in: query, schema: {type: integer, default: 0}}
      responses:
        "200":
          description: Keys and values
          content:
            application/json:
              schema:
                required: [items]
                properties:
                  items:
                    type: array
                    items:
                      required: [key, value]
                      properties:
                        key: {type: string}
                        value: {type: string}
  /api/waiting:
    get:
      summary: Numbers of delayed messages and open transactions
      responses:
        "200":
          description: By broker
          content:
            application/json:
              schema:
                required: [brokers]
                properties:
                  brokers:
                    type: array
                    items:
                      required: [name]
                      properties:
                        name: {type: string}
                        error: {type: string}
                        delayed: {type: integer, description: With a delay level}
                        timed: {type: integer, description: With a delivery time}
                        topics:
                          type: array
                          items:
                            required: [name, timed]
                            properties:
                              name: {type: string}
                              timed: {type: integer}
                        transactions: {type: integer, description: "Upper bound: decided ones after an open one are counted too"}
                        popped: {type: integer, description: "Pops and acknowledgements from the oldest pop on that is not acknowledged"}
  /api/topics:
    get:
      summary: Topics, without system topics
      parameters:
        - {$ref: "#/components/parameters/q"}
        - {name: sort, in: query, description: "name, queues, messages, bytes, bytesLastHour, in or updated; a leading - reverses the order", schema: {type: string, default: name}, example: -queues}
        - {$ref: "#/components/parameters/page"}
        - {$ref: "#/components/parameters/size"}
      responses:
        "200":
          description: A page of the list
          content:
            application/json:
              schema:
                required: [items, total, matched, page, size]
                properties:
                  total: {type: integer}
                  matched: {type: integer}
                  page: {type: integer}
                  size: {type: integer}
                  items:
                    type: array
                    items:
                      required: [name]
                      properties:
                        name: {type: string}
                        perm: {$ref: "#/components/schemas/Perm"}
                        retention: {$ref: "#/components/schemas/Retention"}
                        defaultRetention: {$ref: "#/components/schemas/DefaultRetention"}
                        paused: {$ref: "#/components/schemas/TopicPaused"}
                        ordered: {$ref: "#/components/schemas/TopicOrdered"}
                        type: {type: string}
                        error: {type: string}
                        queues: {type: integer}
                        messages: {type: integer}
                        bytes: {type: integer, description: "Size of the stored records, without replicas; an estimate for long queues. Absent if a broker does not report it"}
                        bytesLastHour: {type: integer, description: "How many of them came in the last hour; absent if unknown"}
                        in: {type: number}
                        updated: {type: integer, description: "Store time of the last message; 0: none"}
  /api/topic:
    get:
      summary: One topic
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, example: orders}
      responses:
        "200":
          description: Its routes, queues and groups
          content:
            application/json:
              schema:
                required: [name, in, queues, routes, groups]
                properties:
                  name: {type: string}
                  in: {type: number}
                  bytes: {type: integer, description: "As in /api/topics"}
                  bytesLastHour: {type: integer, description: "As in /api/topics"}
                  attributes: {$ref: "#/components/schemas/Attributes"}
                  retention: {$ref: "#/components/schemas/Retention"}
                  defaultRetention: {$ref: "#/components/schemas/DefaultRetention"}
                  paused: {$ref: "#/components/schemas/TopicPaused"}
                  ordered: {$ref: "#/components/schemas/TopicOrdered"}
                  groups: {type: array, items: {type: string}}
                  queues:
                    type: array
                    items:
                      required: [broker, id, begin, end, updated]
                      properties:
                        broker: {type: string}
                        id: {type: integer}
                        begin: {type: integer}
                        end: {type: integer}
                        updated: {type: integer}
                  routes:
                    type: array
                    items:
                      required: [broker, writeQueues, readQueues, perm, addresses]
                      properties:
                        broker: {type: string}
                        writeQueues: {type: integer}
                        readQueues: {type: integer}
                        perm: {$ref: "#/components/schemas/Perm"}
                        addresses: {type: array, items: {type: string}}
                        error: {type: string}
  /api/carriers:
    get:
      summary: Which brokers carry a topic
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}, example: orders}
      responses:
        "200":
          description: All brokers, also those without the topic
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Carriers"}
  /api/topics/carriers:
    get:
      summary: Which brokers carry which topics
      parameters:
        - {$ref: "#/components/parameters/q"}
        - {name: sort, in: query, description: "name; a leading - reverses the order", schema: {type: string, default: name}}
        - {$ref: "#/components/parameters/page"}
        - {$ref: "#/components/parameters/size"}
      responses:
        "200":
          description: A page of the list
          content:
            application/json:
              schema:
                required: [items, total, matched, page, size]
                properties:
                  total: {type: integer}
                  matched: {type: integer}
                  page: {type: integer}
                  size: {type: integer}
                  items:
                    type: array
                    items: {$ref: "#/components/schemas/Carriers"}
  /api/flow:
    get:
      summary: Producers of a topic, taken from its latest messages, and its consumers
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}, example: orders}
      responses:
        "200":
          description: Producers and consumer groups
          content:
            application/json:
              schema:
                required: [producers, in, groups]
                properties:
                  in: {type: number}
                  producers:
                    type: array
                    items:
                      required: [address]
                      properties:
                        address: {type: string}
                        group: {type: string, description: Only if still connected}
                        client: {type: string}
                  groups:
                    type: array
                    items:
                      required: [name]
                      properties:
                        name: {type: string}
                        lag: {type: integer}
                        out: {$ref: "#/components/schemas/Fetched"}
                        acked: {$ref: "#/components/schemas/Acked"}
                        growing: {$ref: "#/components/schemas/Growing"}
                        blockedQueues: {$ref: "#/components/schemas/BlockedQueues"}
                        overdueBytes: {$ref: "#/components/schemas/OverdueBytes"}
                        error: {type: string}
  /api/groups:
    get:
      summary: Consumer groups
      parameters:
        - {$ref: "#/components/parameters/q"}
        - {name: sort, in: query, description: "name, lag, dead, out, acked or clients; a leading - reverses the order", schema: {type: string, default: name}, example: -lag}
        - {name: lanes, in: query, description: "nested: lanes are members of their base groups, not items, and count for their place in the order", schema: {type: string, enum: [nested]}, example: nested}
        - {$ref: "#/components/parameters/page"}
        - {$ref: "#/components/parameters/size"}
      responses:
        "200":
          description: A page of the list
          content:
            application/json:
              schema:
                required: [items, total, matched, page, size]
                properties:
                  total: {type: integer}
                  matched: {type: integer}
                  page: {type: integer}
                  size: {type: integer}
                  items:
                    type: array
                    items: {$ref: "#/components/schemas/ListedGroup"}
  /api/group:
    get:
      summary: One consumer group
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, example: mail}
      responses:
        "200":
          description: Its clients, subscriptions and queues
          content:
            application/json:
              schema:
                required: [name, dead, clients, subscriptions, queues]
                properties:
                  name: {type: string}
                  dead: {type: integer}
                  deadUnknown: {type: boolean, description: As in /api/groups}
                  lag: {type: integer}
                  out: {$ref: "#/components/schemas/Fetched"}
                  acked: {$ref: "#/components/schemas/Acked"}
                  growing: {$ref: "#/components/schemas/Growing"}
                  blockedQueues: {$ref: "#/components/schemas/BlockedQueues"}
                  overdueBytes: {$ref: "#/components/schemas/OverdueBytes"}
                  note: {type: string}
                  clients:
                    type: array
                    items:
                      required: [id, address]
                      properties:
                        id: {type: string}
                        address: {type: string}
                        language: {type: string}
                        version: {type: string}
                        properties:
                          description: How the application describes the client; only with SDKs of RocketMQ 5
                          type: object
                          additionalProperties: {type: string}
                  subscriptions:
                    type: array
                    items:
                      required: [topic]
                      properties:
                        topic: {type: string}
                        expression: {type: string}
                        type: {type: string}
                  queues:
                    type: array
                    items:
                      required: [topic, broker, id, end, consumed, lag, consumedTime]
                      properties:
                        topic: {type: string}
                        broker: {type: string}
                        id: {type: integer}
                        end: {type: integer}
                        consumed: {type: integer}
                        lag: {type: integer}
                        consumedTime: {type: integer, description: Store time of the last consumed message}
                        unreadSince: {type: integer, description: Store time of the oldest message not yet consumed}
                        blocked:
                          description: The message that a consumer has not got past for a minute
                          required: [id, offset, consumer, ms]
                          properties:
                            id: {type: string}
                            offset: {type: integer}
                            consumer: {type: string}
                            ms: {type: integer}
                            wantedBy: {type: string, description: "The members that subscribe to it, if the consumer's filter rejects it"}
                  balance:
                    type: object
                    description: Where the messages of all its topics are
                    properties:
                      stored: {type: integer}
                      ahead: {type: integer, description: The next messages that it will not get, as its offset is behind the end of a queue}
                      consumed: {type: integer}
                      inWork: {type: integer, description: Delivered, and not acknowledged}
                      retries: {type: integer, description: Wait for another attempt}
                      deadLetters: {type: integer}
                      unread: {type: integer}
                      expired: {type: integer, description: Deleted before the group consumed them}
                      discarded: {type: integer, description: "Passed without delivery for another reason of the discard journal, such as damage or a reset"}
                      notRead: {type: integer, description: In queues that consumers do not read}
                      held: {type: integer, description: "Those of `unread` that a limit of the group holds back, if any"}
                      heldBy: {type: string, description: "The attribute of that limit, such as consume.rate"}
  /api/group/settings:
    get:
      summary: The attributes, retry policy, retired members and lanes of a group
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, example: mail}
      responses:
        "200":
          description: The settings of the first broker that has the group, and the state on all
          content:
            application/json:
              schema:
                required: [attributes, retired, lanes]
                properties:
                  attributes: {$ref: "#/components/schemas/Attributes"}
                  retryPolicy: {$ref: "#/components/schemas/RetryPolicy"}
                  paused: {$ref: "#/components/schemas/GroupPaused"}
                  ordered: {$ref: "#/components/schemas/GroupOrdered"}
                  retryPolicyForPulls: {type: boolean, description: It also counts for consumers that pull}
                  retired:
                    type: array
                    items:
                      required: [id, done, unfinished]
                      properties:
                        id: {type: string}
                        done: {type: boolean, description: Its queues are handed over}
                        unfinished: {type: integer, description: Messages that may be handled twice}
                  lanes:
                    type: array
                    description: Its lanes, or itself if it is one, for each broker and topic
                    items:
                      required: [name, broker, state, unfinished, attributes]
                      properties:
                        name: {type: string}
                        broker: {type: string}
                        topic: {type: string}
                        state: {type: string, enum: [open, closing, closed, ""], description: Empty for its retry topic}
                        why: {type: string, description: Why it is closed or its messages wait}
                        unfinished: {type: integer}
                        attributes: {$ref: "#/components/schemas/Attributes"}
  /api/group/holders:
    get:
      summary: The queues of each client of a group, as reported by the clients; not all clients support this
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, example: mail}
      responses:
        "200":
          description: By client
          content:
            application/json:
              schema:
                required: [clients]
                properties:
                  clients:
                    type: array
                    items:
                      required: [id]
                      properties:
                        id: {type: string}
                        language: {type: string, description: "Only from Crocket's own clients, which are CPP for brokers"}
                        crocketVersion: {type: string}
                        error: {type: string}
                        queues:
                          type: array
                          items:
                            required: [topic, broker, id, asked, consumed, waiting]
                            properties:
                              topic: {type: string}
                              broker: {type: string}
                              id: {type: integer}
                              asked: {type: integer, description: Time of its last pull}
                              consumed: {type: integer, description: Time of its last consumption}
                              waiting: {type: integer, description: Messages received but not yet consumed}
  /api/messages:
    get:
      summary: Messages by id, by key, from an offset on, or the latest before a time
      description: A message is listed only if it has all the terms. For the next page, repeat the call with `next` as `at`, or with `nextOffset` as `offset`.
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}, example: orders}
        - {name: id, in: query, description: The client's id or the offset id, schema: {type: string}}
        - {name: whole, in: query, description: "1, together with an id, or with an offset and size 1: the whole body, even if long", schema: {type: integer}}
        - {$ref: "#/components/parameters/key"}
        - {$ref: "#/components/parameters/tag"}
        - {$ref: "#/components/parameters/text"}
        - {$ref: "#/components/parameters/field"}
        - {name: from, in: query, description: Stored at this time or later, schema: {type: integer}, example: 1}
        - {name: to, in: query, description: Stored before this time, schema: {type: integer}}
        - {name: broker, in: query, schema: {type: string}}
        - {name: queue, in: query, schema: {type: integer}}
        - {name: offset, in: query, description: "From this offset on, in queue 0 unless another is named. A topic on several brokers needs the broker, too", schema: {type: integer}}
        - {name: at, in: query, description: The `next` of the page before, schema: {type: string}}
        - {name: size, in: query, schema: {type: integer, default: 50, maximum: 200}}
      responses:
        "200":
          description: Latest first; with an offset, oldest first
          content:
            application/json:
              schema:
                required: [items]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Message"}}
                  errors: {type: array, description: Errors of queues that could not be read, items: {type: string}}
                  forbidden: {type: boolean, description: The user may not read the messages}
                  searchedTo: {type: integer, description: "The search took too long. It is complete back to this time"}
                  next: {type: string, description: "Absent: there are no older messages in the queues that could be read"}
                  nextOffset: {type: integer, description: "After a search from an offset. Absent: it has reached the end of the queue"}
                  incomplete: {type: boolean, description: "More were found than any page lists: copies with one id, or delayed messages with one key"}
  /api/message/body:
    get:
      summary: The body of a message as a file, decompressed and otherwise unchanged
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}}
        - {name: id, in: query, required: true, description: "The offset id, or the client's id: then the newest message with it", schema: {type: string}}
        - {name: broker, in: query, description: "With queue, offset and the offset id: also finds a message in tiered storage", schema: {type: string}}
        - {name: queue, in: query, schema: {type: integer}}
        - {name: offset, in: query, schema: {type: integer}}
      responses:
        "200":
          description: An attachment named TOPIC-QUEUE-OFFSET.txt or .bin
          content:
            application/octet-stream: {}
  /api/tail:
    get:
      summary: New messages, live
      description: The first answer has no messages, but `at`. Send it with the next call to get the messages since then.
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}, example: orders}
        - {name: at, in: query, schema: {type: string}}
        - {name: age, in: query, description: "Queues that `at` does not know are read from this many ms ago. Absent: from their ends", schema: {type: integer}}
        - {$ref: "#/components/parameters/key"}
        - {$ref: "#/components/parameters/tag"}
        - {$ref: "#/components/parameters/text"}
        - {$ref: "#/components/parameters/field"}
      responses:
        "200":
          description: Messages since `at`
          content:
            application/json:
              schema:
                required: [items, errors, skipped, at]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Message"}}
                  errors: {type: array, items: {type: string}}
                  forbidden: {type: boolean, description: The user may not read the messages}
                  skipped: {type: integer, description: "Messages left out because there were too many"}
                  unsearched: {type: integer, description: "With a filter: messages that were not compared with it, because there were too many"}
                  at: {type: string}
  /api/trace:
    get:
      summary: The trace of a message
      parameters:
        - {name: id, in: query, required: true, description: The client's id, schema: {type: string}, example: 7F0000010000}
        - {name: topic, in: query, schema: {type: string, default: RMQ_SYS_TRACE_TOPIC}}
      responses:
        "200":
          description: Events in order of time
          content:
            application/json:
              schema:
                required: [events]
                properties:
                  events:
                    type: array
                    items:
                      required: [what, group, client, time]
                      properties:
                        what: {type: string, enum: [sent, consumed, ended]}
                        group: {type: string}
                        client: {type: string}
                        time: {type: integer}
                        took: {type: integer}
                        result: {type: string}

  /api/where:
    get:
      summary: Where a message is, and what each group has done with it
      parameters:
        - {name: id, in: query, required: true, description: "The client's id, the offset id, or a key", schema: {type: string}, example: 7F0000010000}
        - {name: topic, in: query, description: "Without it all topics are searched", schema: {type: string}}
      responses:
        "200":
          description: The messages with this id or key
          content:
            application/json:
              schema:
                required: [messages]
                properties:
                  notSearched: {type: array, description: "Why messages may be missing, such as an unreachable broker", items: {type: string}}
                  messages:
                    type: array
                    items:
                      required: [id, offsetId, topic, broker, queue, offset, stored, from, groups]
                      properties:
                        id: {type: string}
                        offsetId: {type: string}
                        topic: {type: string}
                        broker: {type: string}
                        queue: {type: integer}
                        offset: {type: integer, description: "-1: it is not in its queue yet"}
                        stored: {type: integer}
                        from: {type: string}
                        waitsFor: {type: string, enum: [time, commit]}
                        due: {type: integer}
                        discarded: {type: string, description: "It has waited and will not be delivered, for this reason of the discard journal"}
                        recalled: {type: boolean}
                        overdue: {type: boolean, description: "Its time has passed, and it was not found in its topic"}
                        removed: {type: boolean, description: "The commit log still has it, but its queue does not"}
                        copyOf: {type: string, description: "For a dead letter whose original was not found: the topic of that"}
                        groupsUnknown: {type: string, description: Why its groups cannot be listed}
                        groups:
                          type: array
                          items:
                            required: [group, state, attempts]
                            properties:
                              group: {type: string}
                              state:
                                type: string
                                enum: [unread, inQueueNotRead, inWork, consumed, skipped, beforeStart, discarded, waitsForRetry, deadLetter, broadcast, unknown]
                              unknown: {type: string, description: "What is unknown. With it, consumed and skipped are only probable"}
                              attempts: {type: integer}
                              mayBeMore: {type: boolean, description: "An ordered consumer has it, whose own attempts no broker sees"}
                              time: {type: integer}
                              client: {type: string}
                              reason: {type: string, description: Why it was discarded}
                              failure: {type: string, description: The last reason that a consumer has given for failing on it}
                              before: {type: integer, description: Messages in front of it that the group has not consumed}
                              blockedBy: {type: string, description: The id of the message that has held up its queue for 5 s or more}
                              blocks: {type: boolean, description: That is the message itself}

  /api/topic/create:
    post:
      summary: Creates a topic on all brokers
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                queues: {type: integer, default: 8}
                type: {type: string, enum: [NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY, MIXED]}
                ordered: {$ref: "#/components/schemas/TopicOrdered"}
            example: {name: described, queues: 2}
      responses:
        "200": {$ref: "#/components/responses/Made"}
  /api/topic/change:
    post:
      summary: Changes the queues, permission, order, pause or attributes of a topic; absent members are not changed
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                writeQueues: {type: integer, description: "On each broker. Without readQueues these are raised with them, and never lowered"}
                readQueues: {type: integer}
                perm: {$ref: "#/components/schemas/Perm"}
                ordered: {$ref: "#/components/schemas/TopicOrdered"}
                paused: {$ref: "#/components/schemas/TopicPaused"}
                attributes: {$ref: "#/components/schemas/Attributes"}
                applyReserveTime: {type: boolean, description: "Sets reserve.time even if it has this value, so that one from before an upgrade counts for all messages"}
                step: {$ref: "#/components/schemas/ScaleStep"}
                preview: {type: boolean}
            example: {name: described, writeQueues: 4, readQueues: 4, attributes: {reserve.time: "48"}}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/topic/purge:
    post:
      summary: Removes the stored messages of a topic for all groups
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                before: {type: integer, description: "Only those stored before this time. Absent: all"}
                upTo: {type: array, description: "That of the preview, so that later messages stay", items: {type: object}}
                preview: {type: boolean}
            example: {name: described}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/scale:
    post:
      summary: Moves a topic to these brokers, while clients use it
      requestBody:
        content:
          application/json:
            schema:
              required: [topic, brokers]
              properties:
                topic: {type: string}
                brokers: {type: string, description: "Names, separated by commas"}
                queues: {type: string, description: "How many queues take new messages on each of them, like 8,4. Absent: as many as now or on the others"}
                step: {$ref: "#/components/schemas/ScaleStep"}
                discardRead: {type: boolean, description: "Gives up read messages within their retention where topics leave"}
                discardRetained: {type: boolean, description: "Also gives up dead letters, and what a topic's own retention keeps"}
                acceptRisks: {type: boolean, description: "Goes on although a group broadcasts, or a drain moves sharding keys"}
                preview: {type: boolean}
            example: {topic: described, brokers: broker-a, preview: true}
      responses:
        "200": {$ref: "#/components/responses/Moved"}
  /api/drain:
    post:
      summary: Takes a topic, or all, from a broker
      requestBody:
        content:
          application/json:
            schema:
              required: [broker]
              properties:
                broker: {type: string}
                topic: {type: string}
                page: {type: integer, description: "With a size: which part of all topics, from 0"}
                size: {type: integer, description: "So many topics at once. Absent: all"}
                step: {$ref: "#/components/schemas/ScaleStep"}
                discardRead: {type: boolean, description: "Gives up read messages within their retention where topics leave"}
                discardRetained: {type: boolean, description: "Also gives up dead letters, and what a topic's own retention keeps"}
                acceptRisks: {type: boolean, description: "Goes on although a group broadcasts, or a drain moves sharding keys"}
                preview: {type: boolean}
      responses:
        "200": {$ref: "#/components/responses/Moved"}
  /api/share:
    post:
      summary: Gives a broker a part of the new messages of a topic, or of all
      requestBody:
        content:
          application/json:
            schema:
              required: [broker]
              properties:
                broker: {type: string}
                part: {type: number, description: "Percentage; absent: as much as the others"}
                topic: {type: string}
                page: {type: integer, description: "With a size: which part of all topics, from 0"}
                size: {type: integer, description: "So many topics at once. Absent: all"}
                step: {$ref: "#/components/schemas/ScaleStep"}
                discardRead: {type: boolean, description: "Gives up read messages within their retention where topics leave"}
                discardRetained: {type: boolean, description: "Also gives up dead letters, and what a topic's own retention keeps"}
                acceptRisks: {type: boolean, description: "Goes on although a group broadcasts, or a drain moves sharding keys"}
                preview: {type: boolean}
      responses:
        "200": {$ref: "#/components/responses/Moved"}
  /api/message/send:
    post:
      summary: Sends a message
      requestBody:
        content:
          application/json:
            schema:
              required: [topic, body]
              additionalProperties: false
              properties:
                topic: {type: string}
                existing: {type: boolean, description: Refuses to create the topic}
                body: {type: string}
                tag: {type: string}
                key: {type: string}
                order: {type: string, description: "Sharding key: messages with the same one go to the same queue"}
                delay: {type: string, description: "Time until the delivery: 500ms, 30s, 5m, 2h or 1d"}
                at: {type: string, description: "Time of delivery, such as 2026-01-31T12:00:00Z, or milliseconds since 1970"}
                transaction: {type: string, description: "Sends a half message and ends its transaction: commit or rollback. With unknown the broker asks the producer group"}
                properties: {type: object, additionalProperties: {type: string}, description: "User properties"}
            example: {topic: described, body: hello, key: first, order: order-17}
      responses:
        "200":
          description: Its position
          content:
            application/json:
              schema:
                required: [id, status, broker, queue, offset]
                properties:
                  id: {type: string}
                  status: {type: string}
                  broker: {type: string}
                  queue: {type: integer}
                  offset: {type: integer}
  /api/message/consume:
    post:
      summary: Delivers a stored message to a connected client again
      requestBody:
        content:
          application/json:
            schema:
              required: [topic, id, group, client]
              properties:
                topic: {type: string}
                id: {type: string}
                group: {type: string}
                client: {type: string}
      responses:
        "200":
          description: The client's result
          content:
            application/json:
              schema:
                required: [result, took]
                properties:
                  result: {type: string, description: CR_SUCCESS or another result}
                  remark: {type: string}
                  took: {type: integer}
  /api/dead-letter/resend:
    post:
      summary: Resends a dead letter to its group, which needs a connected consumer
      requestBody:
        content:
          application/json:
            schema:
              required: [group, id]
              properties:
                group: {type: string}
                id: {type: string, description: The client's id}
                broker: {type: string, description: "With queue and offset: which letter, since a message that dies again keeps its id"}
                queue: {type: integer}
                offset: {type: integer}
                body: {type: string, description: "New body; absent: unchanged"}
                once: {type: boolean, description: Refuses a dead letter that has been resent}
      responses:
        "200":
          description: Resent
          content:
            application/json:
              schema:
                required: [id]
                properties:
                  id: {type: string}
                  again: {type: boolean, description: It had been resent before}
  /api/dead-letter/resent:
    get:
      summary: The dead letters of a group that have been resent or dropped, as ranges of offsets
      parameters:
        - {name: group, in: query, required: true, schema: {type: string}, example: mail}
      responses:
        "200":
          description: The ranges
          content:
            application/json:
              schema:
                required: [items]
                properties:
                  items:
                    type: array
                    items:
                      required: [broker, queue, from, to]
                      properties:
                        broker: {type: string}
                        queue: {type: integer}
                        from: {type: integer}
                        to: {type: integer, description: Exclusive}
  /api/dead-letters:
    get:
      summary: Counts the dead letters of a group by reason, without those that were resent or dropped
      parameters:
        - {name: group, in: query, required: true, schema: {type: string}, example: mail}
      responses:
        "200": {$ref: "#/components/responses/DeadSelection"}
  /api/dead-letters/resend:
    post:
      summary: Resends the dead letters that a preview has counted
      description: Works for about 2 s. Repeat it with the ranges of its response, until these are empty.
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DeadOrder"}
      responses:
        "200": {$ref: "#/components/responses/DeadSelection"}
  /api/dead-letters/drop:
    post:
      summary: Drops the dead letters that a preview has counted, and records them in the discard journal
      description: Works for about 2 s. Repeat it with the ranges of its response, until these are empty.
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DeadOrder"}
      responses:
        "200": {$ref: "#/components/responses/DeadSelection"}
  /api/delayed:
    get:
      summary: The messages of a topic that wait for their delivery time, first the cancellable ones that are due first
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}, example: orders}
        - {name: key, in: query, schema: {type: string}, description: A search key}
        - {name: id, in: query, schema: {type: string}, description: The client's id}
        - {name: size, in: query, schema: {type: integer, default: 200, maximum: 1000}}
      responses:
        "200":
          description: The messages. Cancelled ones are listed only for a key or an id
          content:
            application/json:
              schema:
                required: [messages, total]
                properties:
                  messages: {$ref: "#/components/schemas/DelayedMessages"}
                  total: {type: integer}
                  incomplete: {type: string, description: Why there may be more than the total}
  /api/delayed/cancel:
    post:
      summary: Cancels messages that /api/delayed has listed, and records them in the discard journal
      requestBody:
        content:
          application/json:
            schema:
              required: [topic, messages]
              properties:
                topic: {type: string}
                messages: {$ref: "#/components/schemas/DelayedMessages"}
      responses:
        "200":
          description: The result for each message. Only the state "cancelled" means that it is never delivered
          content:
            application/json:
              schema:
                required: [messages]
                properties:
                  messages: {$ref: "#/components/schemas/DelayedMessages"}
  /api/group/create:
    post:
      summary: Creates a consumer group on all brokers
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                retries: {type: integer, default: 16}
                ordered: {type: boolean, default: false}
            example: {name: described_group, retries: 3}
      responses:
        "200": {$ref: "#/components/responses/Made"}
  /api/group/change:
    post:
      summary: Changes the pause, the attributes or the retry policy of a group on all brokers. With lane.of it creates a lane
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                attributes: {$ref: "#/components/schemas/Attributes"}
                retryPolicy: {$ref: "#/components/schemas/RetryPolicy"}
                paused: {$ref: "#/components/schemas/GroupPaused"}
                preview: {type: boolean}
            example: {name: described_group, attributes: {consume.rate: "100"}, retryPolicy: {type: EXPONENTIAL}}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/group/retire:
    post:
      summary: Hands the queues of a member of a group with handover=calm over. /api/group/settings tells when it can stop
      requestBody:
        content:
          application/json:
            schema:
              required: [group, client]
              properties:
                group: {type: string}
                client: {type: string, description: Its id}
                undo: {type: boolean}
                preview: {type: boolean}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/group/skip:
    post:
      summary: Makes the message that blocks a queue a dead letter. /api/group names it
      requestBody:
        content:
          application/json:
            schema:
              required: [group, id, offset]
              properties:
                group: {type: string}
                id: {type: string}
                offset: {type: integer}
                preview: {type: boolean}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/group/reset:
    post:
      summary: Resets a group to a time
      requestBody:
        content:
          application/json:
            schema:
              required: [group, topic, time]
              properties:
                group: {type: string}
                topic: {type: string}
                time: {type: integer, description: "-1: the end of the queues"}
                upTo: {type: array, description: "That of the preview, so that later messages are not skipped", items: {type: object}}
                preview: {type: boolean}
            example: {group: mail, topic: orders, time: 1, preview: true}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/group/delete:
    post:
      summary: Deletes a consumer group with its offsets and dead letters
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                preview: {type: boolean}
            example: {name: described_group}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/topic/delete:
    post:
      summary: Deletes a topic with its messages
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                preview: {type: boolean}
            example: {name: described}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/discards:
    get:
      summary: The records of the discard journals, without those of log files that have expired as usual
      parameters:
        - {name: topic, in: query, description: "Only those of this topic since it was last created; of a deleted topic, all. Without a topic that exists, the call needs Get for the cluster", schema: {type: string}}
        - {name: group, in: query, description: Only those that name this group, schema: {type: string}}
      responses:
        "200":
          description: By master
          content:
            application/json:
              schema:
                required: [brokers]
                properties:
                  brokers:
                    type: array
                    items:
                      required: [name]
                      properties:
                        name: {type: string}
                        error: {type: string}
                        older: {type: integer, description: Records beyond the 500 that are listed}
                        records:
                          type: array
                          description: "Findings first, then the newest"
                          items:
                            required: [count, reason, state, finding, time, text]
                            properties:
                              topic: {type: string}
                              group: {type: string, description: "Absent: all groups, or several"}
                              count: {type: integer, description: "Messages; 0: not known"}
                              reason: {type: string}
                              detail: {type: string}
                              state: {type: string, enum: [open, acknowledged, recovered]}
                              finding: {type: boolean, description: It waits for an operator}
                              time: {type: integer, description: When the last of the messages was passed}
                              text: {type: string}
  /api/trash:
    get:
      summary: The trash of all masters and replicas; only for administrators
      responses:
        "200":
          description: By broker
          content:
            application/json:
              schema:
                required: [brokers]
                properties:
                  brokers:
                    type: array
                    items:
                      required: [name, address]
                      properties:
                        name: {type: string}
                        address: {type: string}
                        error: {type: string}
                        master: {type: boolean}
                        older: {type: integer, description: Items that are not listed}
                        items:
                          type: array
                          description: Oldest first
                          items:
                            required: [id, kind, time, until]
                            properties:
                              id: {type: string}
                              kind: {type: string, enum: [topic, cut, replica, unknown]}
                              topic: {type: string}
                              time: {type: integer}
                              until: {type: integer}
                              obstacle: {type: string, description: Why it cannot be restored as it is}
  /api/trash/restore:
    post:
      summary: Restores a deleted topic or a cut end, as crocket admin restoreTrash does; only for administrators
      requestBody:
        content:
          application/json:
            schema:
              properties:
                topic: {type: string, description: Its last deletion}
                id: {type: string, description: "An item; either this or the topic is required"}
                as: {type: string, description: Copies the messages to a new topic of this name}
                preview: {type: boolean, description: "Only checks; the numbers are 0"}
            example: {topic: described}
      responses:
        "200":
          description: What each master has restored
          content:
            application/json:
              schema:
                required: [preview, brokers]
                properties:
                  preview: {type: boolean}
                  brokers:
                    type: array
                    items:
                      required: [name, messages, missing, unconfigured]
                      properties:
                        name: {type: string}
                        messages: {type: integer}
                        missing: {type: integer, description: Messages that could not be restored}
                        unconfigured: {type: boolean, description: "The messages are back, but the topic has to be created"}
                        unpinned: {type: string, description: Why the queues of an ordered topic are not pinned on all name servers}
  /api/broker/configure:
    post:
      summary: Changes one configuration key of a broker
      requestBody:
        content:
          application/json:
            schema:
              required: [name, key, value]
              properties:
                name: {type: string}
                id: {type: integer, default: 0}
                key: {type: string}
                value: {type: string}
                preview: {type: boolean}
            example: {name: broker-a, key: transactionCheckMax, value: "14"}
      responses:
        "200": {$ref: "#/components/responses/Changed"}

  /api/session:
    get:
      summary: The current user; status 401 if a login is required
      responses:
        "200": {$ref: "#/components/responses/Session"}
  /api/login:
    post:
      summary: Logs in; the answer has the session cookie
      requestBody:
        content:
          application/json:
            schema:
              required: [name, secret]
              properties:
                name: {type: string}
                secret: {type: string, description: The secret key}
      responses:
        "200": {$ref: "#/components/responses/Session"}
  /api/logout:
    post:
      summary: Ends the session
      requestBody:
        content:
          application/json:
            schema: {}
            example: {}
      responses:
        "200": {$ref: "#/components/responses/Session"}
  /api/users:
    get:
      summary: The users of the brokers with their permissions
      responses:
        "200":
          description: All users
          content:
            application/json:
              schema:
                required: [items]
                properties:
                  incomplete: {type: string, description: "Why a broker's users are left out"}
                  items:
                    type: array
                    items:
                      required: [name, administrator, enabled, policies]
                      properties:
                        name: {type: string}
                        administrator: {type: boolean}
                        protected: {type: boolean, description: "It cannot be locked or deleted here: it is the caller, or the servers sign as it"}
                        enabled: {type: boolean}
                        differsOn: {type: array, items: {type: string}, description: "The brokers that lack the user, or have it otherwise than the first"}
                        policies:
                          type: array
                          items:
                            required: [resource, decision, actions]
                            properties:
                              resource: {type: string}
                              decision: {type: string}
                              actions: {type: array, items: {type: string}}
                              sourceIps: {type: array, items: {type: string}}
                              default: {type: boolean, description: "It comes from plain_acl.yml, and cannot be removed here"}
  /api/user/create:
    post:
      summary: Creates a user on all brokers
      requestBody:
        content:
          application/json:
            schema:
              required: [name, secret]
              properties:
                name: {type: string}
                secret: {type: string}
                role: {type: string, enum: [team, reader, operator, administrator]}
                topics: {type: string, description: "Of a team, which may send to and consume them: names or prefixes, such as orders,shop-*"}
                groups: {type: string, description: "Of a team, which may consume as them and read their dead letters"}
      responses:
        "200": {$ref: "#/components/responses/Users"}
  /api/user/change:
    post:
      summary: Changes a user's secret key
      requestBody:
        content:
          application/json:
            schema:
              required: [name, secret]
              properties:
                name: {type: string}
                secret: {type: string}
      responses:
        "200": {$ref: "#/components/responses/Users"}
  /api/user/lock:
    post:
      summary: Locks a user
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
      responses:
        "200": {$ref: "#/components/responses/Users"}
  /api/user/unlock:
    post:
      summary: Unlocks a user
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
      responses:
        "200": {$ref: "#/components/responses/Users"}
  /api/user/delete:
    post:
      summary: Deletes a user
      requestBody:
        content:
          application/json:
            schema:
              required: [name]
              properties:
                name: {type: string}
                preview: {type: boolean}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
  /api/user/allow:
    post:
      summary: Allows or denies a user access to a resource
      requestBody:
        content:
          application/json:
            schema:
              required: [name, resource, actions]
              properties:
                name: {type: string}
                resource: {type: string, description: "Topic:orders*, Group:*, Cluster:*"}
                actions: {type: string, description: "Pub, Sub, Get, List, Create, Update, Delete, All; separated by commas"}
                decision: {type: string, enum: [Allow, Deny]}
                sourceIps: {type: string}
                add: {type: boolean, description: "Keeps the actions that the user has for this resource, and refuses another decision or other addresses. Absent: replaces them"}
      responses:
        "200": {$ref: "#/components/responses/Users"}
  /api/user/disallow:
    post:
      summary: Removes a user's permissions for a resource
      requestBody:
        content:
          application/json:
            schema:
              required: [name, resource]
              properties:
                name: {type: string}
                resource: {type: string}
      responses:
        "200": {$ref: "#/components/responses/Users"}

components:
  parameters:
    q: {name: q, in: query, description: Part of the name, schema: {type: string}}
    page: {name: page, in: query, schema: {type: integer, default: 0}}
    size: {name: size, in: query, schema: {type: integer, default: 25, maximum: 200}}
    key: {name: key, in: query, description: "One of its KEYS, or several with spaces between them", schema: {type: string}}
    tag: {name: tag, in: query, description: "A tag, or several: a || b", schema: {type: string}}
    field: {name: field, in: query, description: "A value in a JSON body, such as customer.id=17 or items.0.sku=A-1. Without an index any item of an array, and without = any value", schema: {type: string}}
    text: {name: text, in: query, description: Part of the body, schema: {type: string}}
  responses:
    DeadSelection:
      description: The dead letters that were counted, resent or dropped
      content:
        application/json:
          schema:
            required: [count, cleared, reasons, otherReasons, ranges]
            properties:
              count: {type: integer}
              cleared: {type: integer, description: "Left out, because they were resent or dropped before"}
              reasons:
                type: array
                description: The 100 most frequent
                items:
                  required: [reason, count, first, last]
                  properties:
                    reason: {type: string, description: Empty if the consumer gave none}
                    count: {type: integer}
                    first: {type: integer}
                    last: {type: integer}
              otherReasons: {type: integer, description: The number of dead letters with other reasons}
              ranges: {$ref: "#/components/schemas/DeadRanges"}
              before: {type: integer, description: "Of a preview: all its dead letters are older. Pass it on as \"to\""}
              lacksMarks: {type: boolean, description: A broker may not remember which were resent}
              incomplete: {type: string, description: Why dead letters may be missing from a count or preview}
    Session:
      description: The session
      content:
        application/json:
          schema:
            required: [administrator, changes, needed]
            properties:
              name: {type: string}
              administrator: {type: boolean}
              changes: {type: boolean, description: The user may change something}
              needed: {type: boolean, description: "The server has users, so a login is required"}
    Users:
      description: Done
      content:
        application/json:
          schema:
            required: [brokers]
            properties:
              brokers: {type: integer, description: Number of changed brokers}
              warnings: {$ref: "#/components/schemas/Warnings"}
    Made:
      description: Created
      content:
        application/json:
          schema:
            required: [name, brokers]
            properties:
              name: {type: string}
              brokers: {type: integer}
              warnings: {$ref: "#/components/schemas/Warnings"}
    Changed:
      description: The changes, or in a preview the changes that would be made
      content:
        application/json:
          schema:
            required: [preview, changes]
            properties:
              preview: {type: boolean}
              changes:
                type: array
                items:
                  required: [where, what]
                  properties:
                    where: {type: string, description: "A broker, or a queue"}
                    what: {type: string}
                    from: {type: string}
                    to: {type: string}
                    error: {type: string, description: Error of this change}
              warnings: {$ref: "#/components/schemas/Warnings"}
              groups: {type: array, description: Affected consumer groups, items: {type: string}}
              clients: {type: integer, description: Their connected clients}
              messages: {type: integer, description: "Messages that are deleted, or that a new retention hides at once"}
              wait: {$ref: "#/components/schemas/QueuesWait"}
              final: {type: boolean, description: "Of a purge or a topic's deletion: the trash does not keep the messages"}
              becomesLane: {type: boolean, description: The new lane is a group that exists}
              upTo:
                type: array
                description: Where the counts end, in the preview of a purge or of a reset to the end
                items:
                  required: [broker, before]
                  properties:
                    broker: {type: string}
                    before: {type: integer}
                    logEnd: {type: integer, description: Of a purge}
                    queue: {type: integer, description: Of a reset}
                    offset: {type: integer, description: Of a reset}
              retries: {type: integer, description: Retries that a purge leaves}
              delayed: {type: integer, description: Delayed messages that a purge leaves}
              again: {type: integer, description: Messages that are consumed again}
              skipped: {type: integer, description: Messages that are not consumed}
              unread: {type: integer, description: Unread messages that a deleted group gives up}
              queues: {type: integer, description: Queues that are reset}
              note: {type: string, description: When the change takes effect}
    Moved:
      description: The changes, or in a preview the changes that would be made
      content:
        application/json:
          schema:
            required: [preview, changes, topics]
            properties:
              preview: {type: boolean}
              changes:
                type: array
                items:
                  required: [where, what]
                  properties:
                    where: {type: string, description: A broker}
                    what: {type: string}
                    from: {type: string}
                    to: {type: string}
                    error: {type: string, description: Error of this change}
              topics:
                type: array
                description: Topics that change, and those that a broker loses once its messages are consumed. Static ones are named, but stay
                items: {$ref: "#/components/schemas/Carriers"}
              wait: {$ref: "#/components/schemas/QueuesWait"}
              total: {type: integer, description: "Topics that can move, when all are asked for"}
              rest: {type: integer, description: "When none of the last topics is on a drained broker: the messages that still hold it, such as retries, delayed messages and dead letters"}
              stays: {type: string, description: "Then also: why its server must not stop"}
              closed: {type: boolean, description: "Or else: it refuses all messages now, and its server can stop"}
  schemas:
    DelayedMessages:
      type: array
      items:
        required: [broker, offset, due, state]
        properties:
          broker: {type: string}
          offset: {type: integer, description: Where it waits on that broker}
          id: {type: string}
          keys: {type: string}
          tag: {type: string}
          due: {type: integer}
          state: {type: string, enum: [waiting, cancelled, tooLate, notCancellable, unknown]}
          why: {type: string, description: "Why it is not cancellable, or its state is unknown"}
    DeadRanges:
      type: array
      description: The offsets that a preview has counted, or that a change has yet to look at
      items:
        required: [broker, queue, from, to]
        properties:
          broker: {type: string}
          queue: {type: integer}
          from: {type: integer}
          to: {type: integer, description: Exclusive}
    DeadOrder:
      required: [group]
      properties:
        group: {type: string}
        reason: {type: string, description: A part of the failure's reason}
        exact: {type: boolean, description: '"reason" is the whole reason'}
        from: {type: integer, description: "Only those that died at this time or later, in ms since 1970"}
        to: {type: integer, description: Only those that died before this time}
        rate: {type: integer, description: Resends at most so many each second}
        preview: {type: boolean}
        ranges: {$ref: "#/components/schemas/DeadRanges"}
    Finding:
      required: [kind, name, text, mend, words]
      properties:
        kind: {type: string, enum: [problem, note]}
        name: {type: string, description: 'Its name in docs/findings.md, such as "disk-refuses"'}
        text: {type: string}
        mend: {type: string, description: What to do}
        words: {type: array, items: {type: string}, description: 'The values in the text: names, addresses, numbers'}
        machine: {type: string, description: 'The machine that is down, if that is the cause'}
    Attributes:
      description: 'Such as expire.after or consume.rate. In a request "" removes one, and those that are absent stay'
      type: object
      additionalProperties: {type: string}
    RetryPolicy:
      description: RocketMQ's groupRetryPolicy, with times in ms; absent if it is the default
      properties:
        type: {type: string, enum: [CUSTOMIZED, EXPONENTIAL]}
        customizedRetryPolicy: {properties: {next: {type: array, items: {type: integer}}}}
        exponentialRetryPolicy: {properties: {initial: {type: integer}, max: {type: integer}, multiplier: {type: integer}}}
    Silent:
      type: array
      items: {type: string}
      description: Brokers that did not answer, or keep no history, as Java's
    Carriers:
      required: [topic]
      properties:
        topic: {type: string}
        ordered: {type: boolean, description: Its queues stay the same for producers when they move}
        static: {type: boolean}
        changes: {type: boolean, description: "Of a change: whether this topic has something to change"}
        movesKeys: {type: boolean, description: "Of a drain: its sharding keys move to other queues, which needs acceptRisks"}
        stays: {type: string, description: "Of a change: why it stays on a former broker until the user decides"}
        error: {type: string}
        brokers:
          type: array
          items:
            required: [broker, queues, part, stored, left, updated, leaving]
            properties:
              broker: {type: string}
              queues: {type: integer, description: Queues that take new messages there}
              part: {type: number, description: Percentage of the new messages}
              next: {type: integer, description: "Of a change: the queues after it"}
              nextPart: {type: number, description: "Of a change: the percentage after it"}
              stored: {type: integer, description: Messages there}
              left: {type: integer, description: "Of these, not consumed by the group that is furthest behind"}
              updated: {type: integer, description: "Store time of the last message; 0: none"}
              leaving: {type: boolean, description: "Takes no more messages, and loses the topic when nothing is left"}
              remains:
                type: object
                description: "Of a change, where the topic leaves: the broker's count of each kind, which are givenUp, retained, broadcast, read, unread, unclaimed, retries, popped, delayed and undecided"
                additionalProperties:
                  required: [messages, until, topic, group]
                  properties:
                    messages: {type: integer}
                    until: {type: integer, description: "When the last of them is due or expires; 0: that does not end by itself"}
                    topic: {type: string}
                    group: {type: string, description: "Of one of them, or empty"}
    ListedGroup:
      required: [name, clients, dead]
      properties:
        name: {type: string}
        clients: {type: integer}
        dead: {type: integer, description: Dead letters that have not been resent}
        deadUnknown: {type: boolean, description: "They cannot be counted, as for a user who may not look at them; dead is 0"}
        lag: {type: integer, description: Messages not yet consumed}
        out: {$ref: "#/components/schemas/Fetched"}
        acked: {$ref: "#/components/schemas/Acked"}
        growing: {$ref: "#/components/schemas/Growing"}
        blockedQueues: {$ref: "#/components/schemas/BlockedQueues"}
        overdueBytes: {$ref: "#/components/schemas/OverdueBytes"}
        topics: {type: array, items: {type: string}}
        note: {type: string, description: Reason for a missing lag}
        rateLimit: {type: string, description: Its attribute consume.rate}
        paused: {$ref: "#/components/schemas/GroupPaused"}
        ordered: {$ref: "#/components/schemas/GroupOrdered"}
        laneOf: {type: string, description: The base group of a lane}
        lanes: {type: array, description: Only with lanes=nested, items: {$ref: "#/components/schemas/ListedGroup"}}
    Retention: {type: integer, description: "For how many ms the topic keeps its messages. Absent: it has no time of its own"}
    DefaultRetention:
      type: integer
      description: "The same without a time of its own, by the settings of the first master. Absent for compaction, lite and retry topics, and without the permission Get for the cluster"
    Warnings: {type: array, items: {type: string}, description: "What the change can lose, and keys that it moves. Absent if there is nothing"}
    TopicPaused: {type: boolean, description: "A broker refuses sends to the topic, other than one that the topic is leaving"}
    TopicOrdered: {type: boolean, description: "Each key keeps its queue, also while a broker is down"}
    GroupPaused: {type: boolean, description: Its consumers get no messages}
    GroupOrdered: {type: boolean, description: Its gRPC consumers get FIFO topics in order}
    Fetched: {type: number, description: "Messages delivered to consumers per second, over the last minute"}
    Acked: {type: number, description: "Messages acknowledged per second, over the last minute. Absent if a broker does not measure it"}
    OverdueBytes: {type: integer, description: "Estimated size of the unread messages that are older than fileReservedTime; absent if there are none"}
    BlockedQueues: {type: integer, description: Queues that a message has blocked for a minute or more}
    Growing: {type: boolean, description: "The lag keeps growing, by the rule of the finding lag-grows"}
    ScaleStep: {type: string, enum: [open, switch], description: "open: consumers can read the new queues, and nothing else changes. Repeat the call with switch after the seconds in its wait. Absent: both at once, which is refused while a group of the topic broadcasts"}
    QueuesWait: {type: integer, description: "After the step open: seconds until consumers know the new queues. A change of a topic has it only if the step switch has to follow"}
    Perm: {type: integer, description: "2: write, 4: read, 6: both"}
    Message:
      required: [offsetId, topic, broker, queue, offset, stored, born, from, attempts, properties, size]
      properties:
        id: {type: string, description: The client's id}
        offsetId: {type: string}
        topic: {type: string}
        broker: {type: string}
        queue: {type: integer}
        offset: {type: integer}
        stored: {type: integer}
        born: {type: integer}
        from: {type: string}
        attempts: {type: integer}
        properties: {type: object}
        size: {type: integer}
        cut: {type: boolean, description: The body is cut}
        text: {type: string, description: "The body, if it is text"}
        binary: {type: string, description: The body in base64}
