// The application with the SDK for Node.js (harness/applications.py).
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { ConsumeResult, Producer, PushConsumer, SimpleConsumer } = require('rocketmq-client-nodejs');

const [endpoints, plain, ordered, simple] = process.argv.slice(2);
const sessionCredentials = { accessKey: process.env.ROCKETMQ_ACCESS_KEY, accessSecret: process.env.ROCKETMQ_SECRET_KEY };
const jobMs = 1000 * process.env.JOB_S;
const server = { endpoints, namespace: '', sessionCredentials };
const reading = (topic, consumerGroup) => ({ ...server, consumerGroup, subscriptions: new Map([[topic, '*']]) });

async function main() {
  for (const topic of [plain, ordered]) {
    const consume = async (message) => {
      console.log(`@ got ${message.body} ${topic}`);
      if (jobMs) await sleep(jobMs);
      return ConsumeResult.SUCCESS;
    };
    await new PushConsumer({ ...reading(topic, topic), messageListener: { consume } }).startup();
  }
  const consumer = new SimpleConsumer(reading(plain, simple));
  const producer = new Producer({ ...server, topic: [plain, ordered] });
  await consumer.startup();
  await producer.startup();
  console.log('@ ready');
  createInterface({ input: process.stdin }).on('line', (line) => {
    const [body, messageGroup] = line.split(' ');
    producer.send({ topic: messageGroup ? ordered : plain, body: Buffer.from(body), messageGroup })
      .then(() => console.log(`@ sent ${body}`), (error) => console.log(`@ failed ${body} ${error}`));
  });
  for (;;) {
    try {
      for (const message of await consumer.receive(32, 15000)) {
        console.log(`@ got ${message.body} ${simple}`);
        await consumer.ack(message);
      }
    } catch (error) {
      console.log(`${error}`);
      await sleep(200);
    }
  }
}

main();
