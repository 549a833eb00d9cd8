/** The Node clients that `pnpm bench node-clients` compares, behind one interface. */
export const CLIENT_NAMES = ["Vitrine", "kafkajs", "@platformatic/kafka"] as const;
export type ClientName = (typeof CLIENT_NAMES)[number];

export interface BenchRecord {
  readonly topic: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

export interface ClientDriver {
  /** Resolves when all in-sync replicas have the records, which share a topic. */
  produce(records: BenchRecord[]): Promise<void>;
  /** Reads the topic from its start in a new group, and passes each value to `onValue`, until the process exits. */
  consume(topic: string, groupId: string, onValue: (value: Uint8Array | null) => void): Promise<void>;
}

/** Only the measured library is loaded. */
export const DRIVERS: Readonly<Record<ClientName, (brokers: string[]) => Promise<ClientDriver>>> = {
  async Vitrine(brokers) {
    const { openKafkaEngine } = await import("@vitrine/kafka-client/network-engine");
    const { Consumer, KafkaError, Producer } = await import("@vitrine/kafka-client");
    const bootstrap = brokers.map((address) => {
      const { hostname, port } = new URL(`kafka://${address}`);
      return { host: hostname, port: Number(port) };
    });
    const engine = await openKafkaEngine({ bootstrap });
    const producer = new Producer(engine);
    return {
      async produce(records) {
        const [failure] = (await producer.produceAll(records)).failures.values();
        if (failure !== undefined) throw new KafkaError(failure);
      },
      async consume(topic, groupId, onValue) {
        const consumer = new Consumer(engine, { groupId });
        consumer.subscribe([topic]);
        for (;;)
          for (const { records } of await consumer.poll({ timeoutMs: 1_000 }))
            for (const { value } of records) onValue(value);
      },
    };
  },

  async kafkajs(brokers) {
    const { Kafka, logLevel, Partitioners } = (await import("kafkajs")).default;
    const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    return {
      produce: async (messages) => void (await producer.send({ topic: messages[0]!.topic, messages, acks: -1 })),
      async consume(topic, groupId, onValue) {
        const consumer = kafka.consumer({ groupId });
        await consumer.connect();
        await consumer.subscribe({ topic, fromBeginning: true });
        await consumer.run({
          autoCommit: false,
          async eachBatch({ batch }) {
            for (const { value } of batch.messages) onValue(value);
          },
        });
      },
    };
  },

  async "@platformatic/kafka"(bootstrapBrokers) {
    const { Consumer, MessagesStreamModes, Producer } = await import("@platformatic/kafka");
    const options = { clientId: "bench", bootstrapBrokers, retries: 100, retryDelay: 100 };
    const producer = new Producer(options);
    return {
      produce: async (messages) => void (await producer.send({ messages, acks: -1 })),
      async consume(topic, groupId, onValue) {
        const consumer = new Consumer({ ...options, groupId });
        const mode = MessagesStreamModes.EARLIEST;
        const stream = await consumer.consume({ topics: [topic], mode, autocommit: false });
        stream.on("data", ({ value }) => onValue(value));
      },
    };
  },
};
