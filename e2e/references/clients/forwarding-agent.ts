/** kafkajs or `@platformatic/kafka`. See forwarding-services.ts. */
const [library, servers, name] = process.argv.slice(2) as [string, string, string];

function forwarded(value: Buffer | null): Buffer {
  console.log(`read ${String(value)}`);
  return Buffer.from(`${name} ${String(value)}`);
}

if (library === "kafkajs") {
  const { default: kafkajs } = await import("kafkajs");
  const kafka = new kafkajs.Kafka({ brokers: servers.split(",") });
  const [consumer, producer] = [kafka.consumer({ groupId: name }), kafka.producer()];
  consumer.on(consumer.events.CRASH, ({ payload }) => console.log(`failed ${payload.error.message}`));
  await producer.connect();
  await consumer.subscribe({ topic: "in" });
  await consumer.run({
    async eachMessage({ message }) {
      await producer.send({ topic: "out", messages: [{ value: forwarded(message.value) }] });
    },
  });
} else {
  const { Consumer, Producer } = await import("@platformatic/kafka");
  const options = { clientId: name, bootstrapBrokers: servers.split(",") };
  const producer = new Producer(options);
  for await (const { value } of await new Consumer({ ...options, groupId: name }).consume({ topics: ["in"] }))
    await producer.send({ messages: [{ topic: "out", value: forwarded(value) }] });
}
