/** Reads the signal topic in the background, so that an outage of its cluster does not delay streaming. */
import type { SourceContext } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Consumer, findTopic, storableTopicId } from "@vitrine/kafka-client";
import { openCluster } from "../../mirror/clusters.ts";
import { positionAfter, sourceOffsetOf } from "../../mirror/source-offsets.ts";
import { pause } from "../../pause.ts";
import { type PostgresSourceConfig, topicPrefix } from "../settings.ts";
import type { TopicProgress } from "./progress.ts";

interface Received {
  readonly name: string;
  readonly text: string;
  /** Including this signal. */
  readonly progress: TopicProgress;
}

const RETRY_MS = 2_000;

export class SignalTopic {
  /** The task removes what it applies. Nothing more is fetched until then. */
  readonly received: Received[] = [];
  readonly #config: PostgresSourceConfig;
  readonly #log: SourceContext["log"];
  #progress: TopicProgress;

  constructor(config: PostgresSourceConfig, stored: TopicProgress | null, log: SourceContext["log"]) {
    const topic = config["signal.kafka.topic"] || `${topicPrefix(config)}-signal`;
    this.#config = config;
    this.#log = log;
    this.#progress = stored?.topic === topic ? stored : { topic, offsets: [] };
  }

  async run(signal: AbortSignal): Promise<void> {
    const settings = objectOf<unknown>([
      ["signal.cluster.bootstrap.servers", this.#config["signal.kafka.bootstrap.servers"]],
      ...[...this.#config["signal.consumer.PROPERTY"]].map(
        ([name, value]) => [name.replace("consumer", "cluster"), value] as const,
      ),
    ]);
    let engine: KafkaEngine | undefined;
    let reported = "";
    while (!signal.aborted) {
      try {
        await this.#consume((engine ??= await openCluster("signal", settings)), signal);
      } catch (error) {
        const message = `cannot read the signal topic ${this.#progress.topic}, retrying: ${(error as Error).message}`;
        if (message !== reported && !signal.aborted) this.#log("error", (reported = message));
        await pause(RETRY_MS, signal);
      }
    }
    engine?.close();
  }

  /** Returns when the number of partitions changes. */
  async #consume(engine: KafkaEngine, signal: AbortSignal): Promise<void> {
    const { topic } = this.#progress;
    const info = await findTopic(engine, topic);
    const hasTopicId = storableTopicId(info) !== null;
    const parts = info.partitions.map((_, partition) => ({ topic, partition }));
    const consumer = new Consumer(engine, { isolation: "committed", offsetReset: "earliest", verifyTopicIds: true });
    const [prefix, decoder] = [topicPrefix(this.#config), new TextDecoder()];
    try {
      consumer.assign(parts);
      for (const part of parts)
        consumer.seek(part, positionAfter(this.#progress.offsets[part.partition] ?? null, hasTopicId) ?? "earliest");
      while (!signal.aborted && engine.topic(topic)?.partitions.length === parts.length) {
        for (const { partition, records, next } of await consumer.poll({ timeoutMs: RETRY_MS, signal }))
          for (const { key, value, offset } of records) {
            const name = `${topic}-${partition}@${offset}`;
            if (key === null) this.#log("warn", `ignoring the signal ${name}, which has no key; use the key ${prefix}`);
            if (key === null || value === null || decoder.decode(key) !== prefix) continue;
            const offsets = parts.map((_, at) => this.#progress.offsets[at] ?? null);
            this.#progress = { topic, offsets: offsets.with(partition, sourceOffsetOf(offset, next, hasTopicId)) };
            this.received.push({ name, text: decoder.decode(value), progress: this.#progress });
          }
        while (this.received.length > 0 && !signal.aborted) await pause(RETRY_MS / 4, signal);
      }
    } finally {
      await consumer.close();
    }
  }
}
