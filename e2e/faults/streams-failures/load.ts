/** Continuously produces the workload to the topics `PREFIX.events` and `PREFIX.receipts`. */
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Producer, sleep } from "@vitrine/kafka-client";
import { eventOf, PARTITIONS, receiptOf } from "./workload.ts";

const BATCH_EVENTS = 12;
const BATCH_INTERVAL_MS = 25;
const DELIVERY_TIMEOUT_MS = 90_000;

export class Load {
  /** The timestamp of event 0. */
  readonly startMs = Date.now();
  eventCount = 0;
  isProducing = true;
  readonly #producer: Producer;
  readonly #prefix: string;

  constructor(engine: KafkaEngine, prefix: string) {
    this.#producer = new Producer(engine, { deliveryTimeoutMs: DELIVERY_TIMEOUT_MS });
    this.#prefix = prefix;
  }

  /** Resolves when the scenario has ended and every record is acknowledged. */
  async during(scenario: () => Promise<void>): Promise<void> {
    await Promise.all([this.#produce(), scenario().finally(() => (this.isProducing = false))]);
  }

  close(): void {
    this.isProducing = false;
    void this.#producer.close();
  }

  async #produce(): Promise<void> {
    while (this.isProducing) {
      const records = Array.from({ length: BATCH_EVENTS }, (_, at) => this.eventCount + at).flatMap((id) => {
        const shared = { key: String(id), partition: id % PARTITIONS, timestampMs: this.startMs + id };
        return [
          { ...shared, topic: `${this.#prefix}.events`, value: JSON.stringify(eventOf(id)) },
          { ...shared, topic: `${this.#prefix}.receipts`, value: JSON.stringify(receiptOf(id)) },
        ];
      });
      this.eventCount += BATCH_EVENTS;
      await Promise.all([sleep(BATCH_INTERVAL_MS), ...records.map((record) => this.#producer.produce(record))]);
    }
  }
}
