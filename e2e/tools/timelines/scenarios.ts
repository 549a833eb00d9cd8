/** What the applications do. Each scenario has its own topic and group, both named after it. */
import type { TopicOptions } from "../../fixtures/cluster/topics.ts";
import type { ClientHost, ConsumerOptions, ProduceOptions, RunningConsumer } from "./client-host.ts";

export interface Stage {
  /** Resolves at this second of the recording. The waits reject when the recording ends. */
  at(second: number): Promise<void>;
  pause(seconds: number): Promise<void>;
  produce(options: ProduceOptions): void;
  /** Produces to every partition, unless one is given, once per second. */
  traffic(options?: Partial<ProduceOptions>, untilSecond?: number): void;
  consume(options?: ConsumerOptions, host?: ClientHost): RunningConsumer;
  /** A process for a consumer that exits or is killed. */
  ownProcess(): Promise<ClientHost>;
  /** Runs `kafka-console-consumer` to its end. */
  consoleConsumer(...args: string[]): Promise<void>;
  deleteRecords(): Promise<void>;
}

export interface Scenario {
  readonly name: string;
  readonly client: "librdkafka" | "java";
  readonly topic?: TopicOptions;
  run(stage: Stage): unknown;
}

type Run = (stage: Stage) => unknown;

const EARLIEST = { "auto.offset.reset": "earliest" };
const MANUAL = { "enable.auto.commit": false };
/** The default of five minutes would make one round of a storm as long as the recording. */
const SHORT_POLL_INTERVAL = { "max.poll.interval.ms": 10_000, "session.timeout.ms": 10_000 };
const POISON = { count: 1, value: "poison" } as const;

const of =
  (client: Scenario["client"]) =>
  (name: string, run: Run, topic: TopicOptions = {}): Scenario => ({ name: `${client}-${name}`, client, run, topic });
const [librdkafka, java] = [of("librdkafka"), of("java")];
const both = (name: string, run: Run, topic?: TopicOptions) => [librdkafka(name, run, topic), java(name, run, topic)];

/** Keeps up with two records per second, until `change` at second 40. */
const running =
  (options: ConsumerOptions, change?: (stage: Stage, consumer: RunningConsumer) => unknown): Run =>
  async (stage) => {
    stage.traffic();
    const consumer = stage.consume(options);
    await stage.at(40);
    await change?.(stage, consumer);
  };

/** Restarts the application 10 s after each end, as a supervisor does. */
async function supervise(stage: Stage, options: ConsumerOptions): Promise<void> {
  for (;;) {
    await stage.consume(options, options.poison === "exit" ? await stage.ownProcess() : undefined).ended;
    await stage.pause(10);
  }
}

const crashLoop =
  (options: ConsumerOptions): Run =>
  (stage) => {
    stage.traffic();
    return Promise.all([supervise(stage, options), stage.at(40).then(() => stage.produce(POISON))]);
  };

const crashLoopAtStart =
  (options: ConsumerOptions): Run =>
  (stage) => {
    stage.produce(POISON);
    stage.traffic();
    return supervise(stage, { ...EARLIEST, ...options });
  };

const FAULTY = [
  ...both(
    "hangs",
    running({ poison: "hang" }, (stage) => stage.produce(POISON)),
  ),
  java(
    "one-member-hangs",
    running({ poison: "hang" }, async (stage) => {
      stage.consume({ poison: "hang" });
      await stage.at(70);
      stage.produce(POISON);
    }),
    { partitions: 2 },
  ),
  librdkafka(
    "stops",
    running({}, (_, consumer) => consumer.stop()),
  ),
  java("is-killed", async (stage) => {
    const host = await stage.ownProcess();
    stage.traffic();
    stage.consume({}, host);
    await stage.at(60);
    host.kill();
  }),
  java("crash-loop", crashLoop({ poison: "close" })),
  java("crash-loop-in-one-partition", crashLoop({ poison: "close" }), { partitions: 2 }),
  librdkafka("crash-loop", crashLoop({ poison: "exit" })),
  java("crash-loop-at-start", crashLoopAtStart({ poison: "close", ...MANUAL })),
  librdkafka("crash-loop-at-start", crashLoopAtStart({ poison: "exit" })),
  librdkafka("quick-crash-loop-at-start", crashLoopAtStart({ poison: "close", ...MANUAL })),
  java(
    "rebalance-storm",
    running({ ...SHORT_POLL_INTERVAL, work: 40 }, async (stage) => {
      stage.consume({ ...SHORT_POLL_INTERVAL, work: 40 });
      await stage.at(60);
      for (const partition of [0, 1]) stage.produce({ count: 2_000, partition });
    }),
    { partitions: 2 },
  ),
  librdkafka(
    "rebalance-storm-at-start",
    (stage) => {
      stage.traffic();
      for (const work of [13_000, 17_000])
        stage.consume({ ...SHORT_POLL_INTERVAL, ...EARLIEST, ...MANUAL, commit: true, work });
    },
    { partitions: 2 },
  ),
  librdkafka("too-slow", running({ work: 1_000 })),
  java(
    "hot-partition",
    running({ work: 40 }, (stage) => {
      stage.consume({ work: 40 });
      stage.consume({ work: 40 });
      stage.traffic({ count: 50, partition: 1 });
    }),
    { partitions: 3 },
  ),
  librdkafka("missing-topic", (stage) => stage.consume({ topic: "misspelled" })),
  java("missing-topic", (stage) => stage.consume({ topic: "mistyped", "allow.auto.create.topics": false })),
  librdkafka("oversized-records", (stage) => stage.traffic({ bytes: 2_000 }), {
    config: { "max.message.bytes": "1000" },
  }),
  librdkafka(
    "loses-records",
    running({}, async (stage, consumer) => {
      await consumer.stop();
      await stage.at(80);
      await stage.deleteRecords();
      await stage.at(90);
      stage.consume();
    }),
  ),
];

const HEALTHY = [
  ...both("steady", running({})),
  java("new-protocol", running({ "group.protocol": "consumer" }), { partitions: 2 }),
  java("standalone", running({ assign: true })),
  ...both("slow-commits", running({ "auto.commit.interval.ms": 60_000 })),
  librdkafka("never-commits", running(MANUAL)),
  librdkafka(
    "catches-up",
    running({ work: 50 }, (stage) => stage.produce({ count: 8_000 })),
  ),
  java(
    "catches-up",
    (stage) => {
      for (const partition of [0, 1, 2]) stage.produce({ count: 6_000, partition });
      stage.consume({ ...EARLIEST, work: 20 });
    },
    { partitions: 3 },
  ),
  java("bursts", async (stage) => {
    stage.consume({ work: 20 });
    for (;;) {
      await stage.pause(45);
      stage.produce({ count: 1_000 });
    }
  }),
  java(
    "slow-batches",
    running({ work: 50 }, (stage) => stage.produce({ count: 1_500 })),
  ),
  librdkafka("idle-topic", (stage) => {
    stage.traffic({}, 40);
    stage.consume();
  }),
  librdkafka("transaction-markers", (stage) => {
    stage.traffic({ transaction: true }, 60);
    stage.consume();
  }),
  java("console-consumer", async (stage) => {
    stage.traffic();
    await stage.consoleConsumer("--from-beginning", "--max-messages", "120");
  }),
  librdkafka("batch-job", async (stage) => {
    stage.traffic();
    for (;;) {
      const consumer = stage.consume();
      await stage.pause(20);
      await consumer.stop();
      await stage.pause(40);
    }
  }),
  java(
    "rolling-restarts",
    running({}, async (stage, first) => {
      for (const consumers = [first, stage.consume()]; ; consumers.push(stage.consume())) {
        await stage.pause(25);
        await consumers.shift()!.stop();
        await stage.pause(3);
      }
    }),
    { partitions: 2 },
  ),
  librdkafka(
    "scales",
    running({}, async (stage) => {
      for (;;) {
        const added = stage.consume();
        await stage.pause(20);
        await added.stop();
        await stage.pause(20);
      }
    }),
    { partitions: 2 },
  ),
  librdkafka("brief-runs", async (stage) => {
    stage.traffic();
    for (;;) {
      const consumer = stage.consume(EARLIEST);
      await stage.pause(2);
      await consumer.stop();
      await stage.pause(6);
    }
  }),
  librdkafka("restarts-on-idle-topic", async (stage) => {
    stage.produce({ count: 100 });
    await stage.at(20);
    for (;;) {
      const consumer = stage.consume();
      await stage.pause(30);
      await consumer.stop();
      await stage.pause(5);
    }
  }),
];

export const SCENARIOS: readonly Scenario[] = [...FAULTY, ...HEALTHY];
