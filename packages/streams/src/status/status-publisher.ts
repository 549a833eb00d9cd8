/** Publishes an instance's status reports. No failure here affects processing. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, KafkaError, Producer, waitAtMost } from "@vitrine/kafka-client";
import type { StreamsMetrics, TaskMetrics } from "./report.ts";

const TASKS_MAX = 500;
const REPORT_BYTES_MAX = 512 << 10;
const DELIVERY_TIMEOUT_MS = 5_000;
/** How long `close` waits for the last report. */
const CLOSE_TIMEOUT_MS = 2_000;
/** Retrying a denied request at every interval would flood the broker's authorizer log. */
const DENIED_BACKOFF_MS = 60_000;

const TOPIC_CONFIGS = {
  "cleanup.policy": "delete",
  "retention.ms": "3600000",
  "retention.bytes": String(8 << 20),
  "segment.ms": "600000",
  "segment.bytes": String(4 << 20),
  // Readers tell a report's age from its timestamp, so it must not depend on the instance's clock.
  "message.timestamp.type": "LogAppendTime",
};

export interface StatusPublisherOptions {
  readonly engine: Engine;
  readonly applicationId: string;
  /** 0 publishes nothing. */
  readonly intervalMs: number;
  /** Default: the cluster's. */
  readonly replicationFactor?: number;
  readonly report: () => StreamsMetrics;
  readonly warn: (message: string) => void;
}

export class StatusPublisher {
  readonly #options: StatusPublisherOptions;
  readonly #topic: string;
  #producer: Producer | null = null;
  #timer: NodeJS.Timeout | undefined;
  #inFlight: Promise<void> | null = null;
  #hasTopic = false;
  #hasWarned = false;
  #deniedUntilMs = 0;

  constructor(options: StatusPublisherOptions) {
    this.#options = options;
    this.#topic = `${options.applicationId}-streams-status`;
  }

  start(): void {
    const { engine, intervalMs } = this.#options;
    if (intervalMs === 0 || this.#producer !== null) return;
    const producer = new Producer(engine, { compression: "gzip", deliveryTimeoutMs: DELIVERY_TIMEOUT_MS });
    this.#producer = producer;
    const tick = () => void (this.#inFlight ??= this.#publish(producer).finally(() => (this.#inFlight = null)));
    this.#timer = setInterval(tick, intervalMs).unref();
    tick();
  }

  /** Publishes a last report. Call it once the state is final and before the engine is closed. It never rejects. */
  async close(): Promise<void> {
    const producer = this.#producer;
    if (producer === null) return;
    this.#producer = null;
    clearInterval(this.#timer);
    const last = Promise.resolve(this.#inFlight).then(() => this.#publish(producer));
    await waitAtMost(CLOSE_TIMEOUT_MS, last);
    void producer.close();
  }

  async #publish(producer: Producer): Promise<void> {
    if (performance.now() < this.#deniedUntilMs) return;
    const { engine, replicationFactor = -1, warn } = this.#options;
    const topic = this.#topic;
    try {
      if (!this.#hasTopic)
        await new Admin(engine).ensureTopic({ name: topic, partitions: 1, replicationFactor, configs: TOPIC_CONFIGS });
      this.#hasTopic = true;
      const report = this.#options.report();
      await producer.produce({ topic, partition: 0, key: report.instanceId, value: encodeReport(report) });
    } catch (error) {
      // The topic may have been deleted.
      this.#hasTopic = false;
      const isDenied = error instanceof KafkaError && error.failure.error.endsWith("AUTHORIZATION_FAILED");
      if (isDenied) this.#deniedUntilMs = performance.now() + DENIED_BACKOFF_MS;
      const isTransient = !isDenied && error instanceof KafkaError && error.failure.retriable;
      if (this.#hasWarned || isTransient || this.#producer === null) return;
      this.#hasWarned = true;
      const reason = (error instanceof Error ? error.message : String(error)).replace(/\.$/, "");
      const fix = isDenied ? "grant CREATE and WRITE on that topic, or set" : "to disable the reports, set";
      warn(`cannot publish status reports to ${topic}: ${reason}; processing continues; ${fix} statusIntervalMs: 0`);
    }
  }
}

/** Keeps the tasks that most need attention, as many as fit. */
export function encodeReport(report: StreamsMetrics): Uint8Array {
  const urgency = ({ state, inputs }: TaskMetrics) =>
    state === "restoring" ? Number.MAX_VALUE : inputs.reduce((sum, { lag }) => sum + 1 + (lag ?? 0), 0);
  const tasks = report.tasks.toSorted((a, b) => urgency(b) - urgency(a));
  for (let count = Math.min(tasks.length, TASKS_MAX); ; count >>= 1) {
    const bytes = Buffer.from(JSON.stringify({ ...report, tasks: tasks.slice(0, count) }));
    if (bytes.length <= REPORT_BYTES_MAX) return bytes;
    if (count === 0) throw new RangeError(`the topology needs ${bytes.length} bytes; the limit is ${REPORT_BYTES_MAX}`);
  }
}
