// Calls the Node SDK for each line of the input; ../../applications.py describes the lines.
"use strict";

const { createInterface } = require("node:readline");
const { MQClient, MessageProperties } = require("@aliyunmq/mq-http-sdk");

async function send(server, c) {
  const properties = new MessageProperties();
  for (const [name, value] of Object.entries(c.properties ?? {})) properties.putProperty(name, value);
  properties.messageKey(c.key);
  properties.shardingKey(c.shardingKey);
  properties.startDeliverTime(c.at);
  properties.transCheckImmunityTime(c.checkAfter);
  const producer = c.checkAfter ? server.getTransProducer(c.ns, c.topic, c.group) : server.getProducer(c.ns, c.topic);
  const { body } = await producer.publishMessage(c.body, c.tag, properties);
  return { id: body.MessageId, md5: body.MessageBodyMD5 };
}

async function receive(server, c) {
  const consumer = server.getConsumer(c.ns, c.topic, c.group, c.tag);
  try {
    const { body } = await (c.ordered ? consumer.consumeMessageOrderly(c.max, c.wait) : consumer.consumeMessage(c.max, c.wait));
    return body.map((m) => ({
      id: m.MessageId,
      md5: m.MessageBodyMD5,
      body: m.MessageBody,
      tag: m.MessageTag ?? "",
      handle: m.ReceiptHandle,
      attempt: Number(m.ConsumedTimes),
      sentAt: Number(m.PublishTime),
      visibleAt: Number(m.NextConsumeTime),
      properties: { ...m.Properties, KEYS: m.MessageKey, __SHARDINGKEY: m.ShardingKey, __STARTDELIVERTIME: m.StartDeliverTime?.toString() },
    }));
  } catch (error) {
    if (error.Code === "MessageNotExist") return [];
    throw error;
  }
}

async function acknowledge(server, c) {
  const { code, body } = await server.getConsumer(c.ns, c.topic, c.group).ackMessage(c.handles);
  return code === 204 ? {} : Object.fromEntries(body.map((one) => [one.ReceiptHandle, one.ErrorCode]));
}

async function main() {
  for await (const line of createInterface({ input: process.stdin })) {
    const c = JSON.parse(line);
    const response = await { send, receive, acknowledge }[c.verb](new MQClient(c.url, c.user, c.secret), c).then(
      (result) => ({ result }),
      (error) => ({ code: error.Code, error: error.message, request: error.RequestId }),
    );
    console.log(JSON.stringify(response));
  }
}

main();
