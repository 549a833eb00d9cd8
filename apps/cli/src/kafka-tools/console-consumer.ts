/** `kafka-console-consumer`. It commits a record only after standard output has accepted it. */
import { errorMessageOf, partitionKey, type TopicPartition } from "@vitrine/core";
import {
  type Admin,
  Consumer,
  type ConsumerBatch,
  fail,
  isRetriable,
  noPartition,
  type TopicPosition,
} from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { CommandError } from "@vitrine/app-server/command-error";
import { CONSUMER_OPTIONS, type ConsumerSettings, consumerSettings } from "./consumer-settings.ts";
import { API_TIMEOUT_MS } from "./connection.ts";
import { recordFormatter } from "./record-formatter.ts";
import type { Tool, ToolContext } from "./tool.ts";
import { requestTopic } from "./topic-selection.ts";

const POLL_MS = 250;
const POLL_RECORDS_MAX = 2_000;
/** Kafka's default for `auto.commit.interval.ms`. */
const COMMIT_INTERVAL_MS = 5_000;

type Formatter = ReturnType<typeof recordFormatter>;

export const consumerTool: Tool = {
  options: CONSUMER_OPTIONS,
  async run(context) {
    const settings = consumerSettings(context.args);
    const formatter = recordFormatter(settings.format);
    for (const warning of settings.format.warnings()) context.warn(warning);
    const { properties, timeoutMs } = settings;
    const admin = await context.connect({ properties, timeoutMs, clientId: "console-consumer" });
    await new ConsoleConsumer(context, admin, settings, formatter).run();
  },
};

class ConsoleConsumer {
  readonly #context: ToolContext;
  readonly #admin: Admin;
  readonly #settings: ConsumerSettings;
  readonly #formatter: Formatter;
  readonly #consumer: Consumer;
  readonly #signal: AbortSignal;
  /** The positions up to which everything is printed, by `partitionKey`. */
  readonly #printed = new Map<string, TopicPosition>();
  readonly #timestampTypes = new Map<string, string>();
  #printing: Promise<void> = Promise.resolve();
  /** The selected topics and their partition counts; null before the first lookup. */
  #selection: string | null = null;
  #count = 0;
  #lastWarning = "";

  constructor(context: ToolContext, admin: Admin, settings: ConsumerSettings, formatter: Formatter) {
    this.#context = context;
    this.#admin = admin;
    this.#settings = settings;
    this.#formatter = formatter;
    this.#consumer = new Consumer(admin.engine, settings.options);
    this.#signal = context.interruption();
  }

  async run(): Promise<void> {
    try {
      await this.#consume().catch(async (error: unknown) => {
        await this.#commitOrWarn();
        throw error;
      });
      await this.#commit();
    } finally {
      await this.#consumer.close();
      this.#context.warn(`Processed a total of ${this.#count} messages`);
    }
  }

  async #consume(): Promise<void> {
    const { maxMessages, timeoutMs } = this.#settings;
    let lastRecordMs = performance.now();
    let lastCommitMs = lastRecordMs;
    while (this.#count < maxMessages && !this.#signal.aborted) {
      await this.#followTopics();
      const maxRecords = Math.min(POLL_RECORDS_MAX, maxMessages - this.#count);
      const batches = await this.#consumer
        .poll({ timeoutMs: POLL_MS, maxRecords, signal: this.#signal })
        .catch((error: unknown) => {
          if (!isRetriable(error)) throw error;
          this.#warnOnce(errorMessageOf(error));
          return [];
        });
      await (this.#printing = this.#print(batches));
      const outage = this.#admin.engine.outage();
      if (outage) this.#warnOnce(outage.reason);
      const nowMs = performance.now();
      if (batches.length > 0) lastRecordMs = nowMs;
      else if (this.#hasTimedOut(nowMs - lastRecordMs))
        return this.#context.warn(`No record arrived for ${timeoutMs} ms.`);
      if (nowMs - lastCommitMs < COMMIT_INTERVAL_MS) continue;
      await this.#commitOrWarn();
      lastCommitMs = performance.now();
    }
  }

  /** Scripts take the timeout for the end of the topic, so a slow join or an outage must not pass for it. */
  #hasTimedOut(idleMs: number): boolean {
    const { timeoutMs, options } = this.#settings;
    if (idleMs < timeoutMs) return false;
    const outage = this.#admin.engine.outage();
    if (outage) throw new CommandError(`The output may be incomplete: ${outage.reason}.`);
    const hasJoined = options.groupId === undefined || this.#consumer.groupState().isStable;
    if (this.#selection === "" || (hasJoined && this.#consumer.isCaughtUp())) return true;
    if (idleMs < timeoutMs + API_TIMEOUT_MS) return false;
    const cause = hasJoined ? "a partition leader is not responding" : "the group is still rebalancing";
    throw new CommandError(`The output may be incomplete: ${cause}.`);
  }

  async #findTopics(): Promise<TopicInfo[]> {
    const { topics, createsTopic, excludesInternal } = this.#settings;
    const { engine } = this.#admin;
    if (typeof topics === "string") return [(await requestTopic(this.#admin, topics, createsTopic)) ?? []].flat();
    await engine.loadTopics(null);
    return [...engine.topics()].filter(({ name, internal }) => topics.test(name) && !(internal && excludesInternal));
  }

  async #followTopics(): Promise<void> {
    const found = await this.#findTopics();
    const selection = found
      .map(({ name, partitions }) => `${name}:${partitions.length}`)
      .toSorted()
      .join();
    if (selection === this.#selection) return;
    const { options, topics } = this.#settings;
    if (found.length === 0) this.#context.warn(`Waiting for topic ${topics}, which does not exist yet.`);
    const names = typeof topics === "string" ? [topics] : found.map(({ name }) => name);
    if (options.groupId === undefined) this.#assign(found);
    else if (names.length > 0) this.#subscribe(names);
    this.#selection = selection;
  }

  /** Kafka's tool would join a new group of its own, which takes seconds and commits nothing. */
  #assign(topics: readonly TopicInfo[]): void {
    const { partition: only, offset } = this.#settings;
    const partitions = topics.flatMap((topic) => {
      if (only !== undefined && only >= topic.partitions.length) fail(noPartition(topic, only));
      const numbers = only === undefined ? [...topic.partitions.keys()] : [only];
      return numbers.map((partition) => ({ topic: topic.name, partition }));
    });
    const previous = new Set(this.#consumer.assignment().map(keyOf));
    this.#consumer.assign(partitions);
    // All records of a partition that appears later are newer than this consumer.
    const start = offset ?? (this.#selection === null ? null : "earliest");
    for (const at of partitions) if (start !== null && !previous.has(keyOf(at))) this.#consumer.seek(at, start);
  }

  #subscribe(names: readonly string[]): void {
    const release = async (partitions: readonly TopicPartition[], canCommit: boolean) => {
      // The poll loop reports a failed write.
      await this.#printing.catch(() => {});
      if (canCommit) await this.#commitOrWarn();
      for (const at of partitions) this.#printed.delete(keyOf(at));
    };
    this.#consumer.subscribe(names, {
      onRevoked: (partitions) => release(partitions, true),
      onLost: (partitions) => release(partitions, false),
    });
  }

  async #print(batches: readonly ConsumerBatch[]): Promise<void> {
    // Unlike the batches, these include empty partitions and trailing transaction markers.
    const positions = this.#consumer.positions();
    for (const { topic, partition, records, reset, next } of batches) {
      if (reset !== null) {
        const move = `from offset ${reset.from.offset} to ${records[0]?.offset ?? next.offset}`;
        this.#context.warn(`WARN: The position in ${topic}-${partition} was reset ${move} (${reset.reason}).`);
      }
      const source = { partition, timestampType: await this.#timestampType(topic) };
      const lines: Uint8Array[][] = [];
      try {
        for (const record of records) lines.push(this.#formatter(record, source));
      } finally {
        // The records before one that cannot be deserialized are still printed.
        await this.#context.write(Buffer.concat(lines.flat()), this.#signal);
        this.#count += lines.length;
      }
      this.#printed.set(partitionKey(topic, partition), { topic, partition, next });
    }
    for (const position of positions) this.#printed.set(keyOf(position), position);
  }

  /** Fetched records do not expose their timestamp type, so this is the topic's setting if the user may read it. */
  async #timestampType(name: string): Promise<string> {
    if (this.#settings.format.flag("print.timestamp") && !this.#timestampTypes.has(name)) {
      const names = ["message.timestamp.type"];
      const [config] = await this.#admin.describeConfigs({ type: "topic", name }, { names }).catch(() => []);
      this.#timestampTypes.set(name, config?.value ?? "CreateTime");
    }
    return this.#timestampTypes.get(name) ?? "";
  }

  async #commit(): Promise<void> {
    const owned = [...this.#printed.values()].filter((at) => this.#consumer.position(at) !== null);
    if (this.#settings.commits && owned.length > 0) await this.#consumer.commit(owned);
  }

  #commitOrWarn(): Promise<void> {
    return this.#commit().catch((error: unknown) => this.#warnOnce(errorMessageOf(error)));
  }

  #warnOnce(message: string): void {
    if (message !== this.#lastWarning) this.#context.warn(`WARN: ${message}.`);
    this.#lastWarning = message;
  }
}

const keyOf = ({ topic, partition }: TopicPartition) => partitionKey(topic, partition);
