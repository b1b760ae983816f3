openapi: 3.1.0
info:
  title: Crocket's messages over HTTP
  version: "1"
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    Sends and receives messages at the port of `--http-port`, on any broker or proxy. The manual's page is http.md.

    Unknown query parameters and unknown members of a request are refused. Members of responses may be added, but are never renamed or
    removed. Times are milliseconds since 1970. Every response has the header `x-mq-request-id`.

    Repeated tags of a receive, keys and properties are joined; anything else that is repeated with another value is refused. A boolean parameter may
    also be `True`, `False`, `1` or `0`. A path may end with a slash. A body may come in chunks.

    Requests with the header `x-mq-version` are in the XML dialect of Alibaba's SDKs, which this file does not describe.
servers:
  - url: http://localhost:8082
security:
  - {}
  - basic: []

paths:
  /topics/{topic}/messages:
    parameters:
      - $ref: "#/components/parameters/topic"
      - $ref: "#/components/parameters/ns"
    post:
      operationId: send
      summary: Send one message, or many
      description: All messages are checked before one is sent. After that each can fail on its own; then the error has `results`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              oneOf:
                - $ref: "#/components/schemas/Message"
                - {type: array, minItems: 1, maxItems: 256, items: {$ref: "#/components/schemas/Message"}}
            examples:
              one:
                value: {body: paid, tag: payment, keys: [order-17], properties: {shop: berlin}}
              many:
                value: [{bodyBase64: /wA=}, {body: in order, shardingKey: customer-4}, {body: later, delay: 600}]
      responses:
        "201":
          description: Stored
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/Sent"
                  - type: object
                    required: [results]
                    properties:
                      results: {type: array, description: In the order of the request, items: {$ref: "#/components/schemas/Sent"}}
        "400": {$ref: "#/components/responses/Invalid"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Denied"}
        "404": {$ref: "#/components/responses/Missing"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/NotJson"}
        "429": {$ref: "#/components/responses/Busy"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: acknowledge
      summary: Acknowledge messages, so that they do not come again
      description: Some libraries cannot send a body with DELETE. They use `acknowledgeByPost`.
      parameters:
        - $ref: "#/components/parameters/consumer"
      requestBody: {$ref: "#/components/requestBodies/Handles"}
      responses:
        "204": {description: All are acknowledged}
        "400": {$ref: "#/components/responses/Invalid"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Denied"}
        "404": {$ref: "#/components/responses/Missing"}
        "410": {$ref: "#/components/responses/Expired"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/NotJson"}
        "429": {$ref: "#/components/responses/Busy"}
        "503": {$ref: "#/components/responses/Unavailable"}
    patch:
      operationId: changeInvisibleTime
      summary: Extend the invisible time of messages, or give them back
      parameters:
        - $ref: "#/components/parameters/consumer"
        - name: invisible
          in: query
          required: true
          description: Seconds from now; 0 gives the messages back. The maximum is `maxInvisibleTimeMills`.
          schema: {type: integer, minimum: 0, maximum: 43200}
          example: 120
        - name: suspend
          in: query
          description: This delivery does not count as an attempt.
          schema: {type: boolean, default: false}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [handles]
              additionalProperties: false
              properties:
                handles: {type: array, minItems: 1, maxItems: 256, items: {type: string}}
                reason: {type: string, description: "Why the messages have failed. It is cut to one line of 512 bytes, and comes with them as `failureReason`"}
      responses:
        "200":
          description: The new handles, in the order of the request. They replace the old ones.
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      type: object
                      required: [handle, visibleAt]
                      properties:
                        handle: {type: string}
                        visibleAt: {type: integer, format: int64}
        "400": {$ref: "#/components/responses/Invalid"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Denied"}
        "404": {$ref: "#/components/responses/Missing"}
        "410": {$ref: "#/components/responses/Expired"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/NotJson"}
        "429": {$ref: "#/components/responses/Busy"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /topics/{topic}/messages/plain:
    parameters:
      - $ref: "#/components/parameters/topic"
      - $ref: "#/components/parameters/ns"
    post:
      operationId: sendPlain
      summary: Send the body of the request as one message
      parameters:
        - {name: tag, in: query, schema: {type: string}}
        - {name: key, in: query, description: To find the message by. May be repeated, schema: {type: array, items: {type: string}}}
        - {name: shardingKey, in: query, description: Messages with the same key keep their order, schema: {type: string}}
        - {name: delay, in: query, description: Seconds until it is delivered, schema: {type: integer, minimum: 0}}
        - {name: deliverAt, in: query, description: When it is delivered, schema: {type: integer, format: int64, minimum: 0}}
      requestBody:
        required: true
        content:
          "*/*": {}
      responses:
        "201":
          description: Stored
          content: {application/json: {schema: {$ref: "#/components/schemas/Sent"}}}
        "400": {$ref: "#/components/responses/Invalid"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Denied"}
        "404": {$ref: "#/components/responses/Missing"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/NotJson"}
        "429": {$ref: "#/components/responses/Busy"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /topics/{topic}/messages/ack:
    parameters:
      - $ref: "#/components/parameters/topic"
      - $ref: "#/components/parameters/ns"
    post:
      operationId: acknowledgeByPost
      summary: Acknowledge messages, so that they do not come again
      parameters:
        - $ref: "#/components/parameters/consumer"
      requestBody: {$ref: "#/components/requestBodies/Handles"}
      responses:
        "204": {description: All are acknowledged}
        "400": {$ref: "#/components/responses/Invalid"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Denied"}
        "404": {$ref: "#/components/responses/Missing"}
        "410": {$ref: "#/components/responses/Expired"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/NotJson"}
        "429": {$ref: "#/components/responses/Busy"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /topics/{topic}/messages/receive:
    parameters:
      - $ref: "#/components/parameters/topic"
      - $ref: "#/components/parameters/ns"
    post:
      operationId: receive
      summary: Receive messages, which come again unless they are acknowledged
      parameters:
        - $ref: "#/components/parameters/consumer"
        - name: max
          in: query
          description: The most messages to return. Fewer do not mean that there are no more.
          schema: {type: integer, minimum: 1, maximum: 16, default: 1}
        - name: wait
          in: query
          description: Seconds to wait for a first message
          schema: {type: integer, minimum: 0, maximum: 30, default: 0}
        - name: invisible
          in: query
          description: Seconds for which the group's other consumers do not get the messages. The maximum is `maxInvisibleTimeMills`.
          schema: {type: integer, minimum: 1, maximum: 43200, default: 60}
        - name: tag
          in: query
          description: >-
            Only messages with one of these tags, as in `paid||sent`. The group skips the others. Repeated parameters are joined.
            `a,b` selects `a`, `b` and the tag `a,b`. A single `|` is refused.
          schema: {type: string, default: "*"}
        - name: order
          in: query
          description: A queue delivers no further messages until those in flight are done. Always so for a group with `consumeMessageOrderly`.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: The messages; none if the wait has ended
          content:
            application/json:
              schema:
                type: object
                required: [messages]
                properties:
                  messages: {type: array, items: {$ref: "#/components/schemas/Received"}}
        "400": {$ref: "#/components/responses/Invalid"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Denied"}
        "404": {$ref: "#/components/responses/Missing"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Busy"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /health:
    get:
      operationId: health
      summary: Check that this server takes requests
      security: []
      responses:
        "200":
          description: It does. This says nothing about the other servers of the cluster.
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: {type: string, enum: [ok]}
    head:
      operationId: healthWithoutBody
      summary: Check that this server takes requests
      security: []
      responses:
        "200": {description: It does}

  /ready:
    get:
      operationId: ready
      summary: Check whether a load balancer should send clients to this machine
      security: []
      responses:
        "200":
          description: It is healthy, or no other machine of its cluster is healthier.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
        "503":
          description: Another machine is healthier, or may be; or the server is starting or stopping.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
    head:
      operationId: readyWithoutBody
      summary: Check whether a load balancer should send clients to this machine
      security: []
      responses:
        "200": {description: It should}
        "503": {description: It should not}

components:
  securitySchemes:
    basic: {type: http, scheme: basic, description: "A user and its secret, if the server has users. Only over TLS, or from the server's own machine."}

  parameters:
    topic: {name: topic, in: path, required: true, schema: {type: string}, example: orders}
    consumer: {name: consumer, in: query, required: true, description: The consumer group, schema: {type: string}, example: shop}
    ns: {name: ns, in: query, description: "A namespace: topic and group are then NS%NAME", schema: {type: string}}

  requestBodies:
    Handles:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [handles]
            additionalProperties: false
            properties:
              handles: {type: array, minItems: 1, maxItems: 256, items: {type: string}}

  schemas:
    Readiness:
      type: object
      required: [ready, health, reason]
      properties:
        ready: {type: boolean}
        health:
          type: string
          description: The worst verdict on a broker of this machine
          enum: [healthy, catching-up, cut-off, tables-unsaved, disk-full, disk-unwritable, disk-hangs]
        reason: {type: string, description: For people}
    Message:
      type: object
      description: Has either `body` or `bodyBase64`, of at least one byte, and at most one of `delay` and `deliverAt`.
      additionalProperties: false
      properties:
        body: {description: "A string is stored as its text, any other value except null as it is written"}
        bodyBase64: {type: string, contentEncoding: base64, description: May have line breaks}
        tag: {type: string}
        keys: {type: array, items: {type: string}, description: To find the message by}
        properties: {type: object, additionalProperties: {type: string}}
        shardingKey: {type: string, description: "Messages with the same key keep their order. Shorter than `maxMessageGroupSize`, 64 bytes"}
        delay: {type: integer, minimum: 0, description: Seconds until it is delivered}
        deliverAt: {type: integer, format: int64, description: When it is delivered}
    Sent:
      type: object
      required: [id]
      properties:
        id: {type: string}
        warning: {type: string, description: "What consumers will not get: properties with an empty value"}
    Received:
      type: object
      required: [id, handle, properties, sentAt, visibleAt, attempt]
      properties:
        id: {type: string}
        handle: {type: string, description: "To acknowledge the message with, at any machine, until `visibleAt`"}
        body: {type: string, description: If the body is UTF-8}
        bodyBase64: {type: string, contentEncoding: base64, description: If it is not}
        compressed: {type: boolean, description: The body could not be uncompressed, and is as it was stored}
        tag: {type: string}
        keys: {type: array, items: {type: string}}
        shardingKey: {type: string}
        properties: {type: object, additionalProperties: {type: string}}
        percentEncoded: {type: boolean, description: "Tag, keys and properties are percent-encoded, because one of them is not UTF-8"}
        sentAt: {type: integer, format: int64}
        visibleAt: {type: integer, format: int64, description: When it comes again}
        attempt: {type: integer, minimum: 1}
        failureReason: {type: string, description: The last reason that a consumer has given for failing on it}
    Code:
      type: string
      enum:
        - InvalidArgument
        - ReceiptHandleError
        - ReceiptHandleExpired
        - Unauthorized
        - AccessDenied
        - TopicNotExist
        - GroupNotExist
        - NotFound
        - MethodNotAllowed
        - Conflict
        - TooLarge
        - UnsupportedMediaType
        - TooManyRequests
        - Unavailable
    Error:
      type: object
      required: [error, code]
      properties:
        error: {type: string, description: What has happened}
        code: {$ref: "#/components/schemas/Code"}
        results:
          type: array
          description: One for each message or handle of the request. Those without `error` have succeeded. The status is that of the first failure.
          items:
            type: object
            properties:
              id: {type: string}
              warning: {type: string}
              handle: {type: string}
              visibleAt: {type: integer, format: int64}
              error: {type: string}
              code: {$ref: "#/components/schemas/Code"}

  responses:
    Invalid:
      description: The request or a handle is malformed
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Unauthorized:
      description: The user or its secret is missing or wrong
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Denied:
      description: The user or the topic lacks the permission, a secret came without TLS, or the request came from a browser
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Missing:
      description: The topic or the group does not exist
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Conflict:
      description: The group has consumers that pull, which would miss the messages
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Expired:
      description: The invisible time is over, and the message comes again
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    TooLarge:
      description: The request or a message is too large
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    NotJson:
      description: "The request is compressed, or lacks `Content-Type: application/json` where it needs that"
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Busy:
      description: A quota is used up, or the server is overloaded. Try again later
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Unavailable:
      description: No broker can serve the request now. Try again; a message may be stored all the same
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
