/** The share groups of a Vitrine or Apache Kafka cluster. Apache Kafka reveals and accepts only their start offsets. */
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type Admin,
  completeShareRecords,
  isVitrine,
  readShareStatus,
  retry,
  type RetryOptions,
  SHARE_COMPLETIONS_MAX,
} from "@vitrine/kafka-client";
import {
  type Bounds,
  nameOf,
  type Partition,
  type QueueProgress,
  type Queues,
  type Settings,
  type Span,
} from "./cluster.ts";

interface Logs {
  /** Throws if the topic was deleted, or the move was interrupted. */
  infoOf(partition: Partition): TopicInfo;
  bounds(partition: Partition): Promise<Bounds>;
}

export class KafkaQueues implements Queues {
  readonly #admin: Admin;
  readonly #logs: Logs;
  readonly #retries: RetryOptions;
  #knownAsVitrine: Promise<boolean> | null = null;

  constructor(admin: Admin, logs: Logs, retries: RetryOptions) {
    this.#admin = admin;
    this.#logs = logs;
    this.#retries = retries;
  }

  async settings(group: string): Promise<Settings> {
    const configs = await retry(() => this.#admin.describeConfigs({ type: "group", name: group }), this.#retries);
    const own = configs.filter(({ source }) => source === "DYNAMIC_GROUP_CONFIG");
    return new Map(own.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const])));
  }

  async configure(group: string, settings: Settings): Promise<void> {
    const [current, hasAll] = await Promise.all([this.settings(group), this.#isVitrine()]);
    const changes = [...new Set([...current.keys(), ...settings.keys()])]
      .filter((name) => (hasAll || name.startsWith("share.")) && current.get(name) !== settings.get(name))
      .map((name) => [name, settings.get(name) ?? null] as const);
    if (changes.length === 0) return;
    const errorPrefix = "cannot copy its settings";
    await retry(() => this.#admin.alterConfigs([{ type: "group", name: group, changes, errorPrefix }]), this.#retries);
  }

  async progress(group: string, of: Partition): Promise<QueueProgress | null> {
    // Before the lag, so that records written meanwhile do not appear to be finished.
    const { start: logStart, end } = await this.#logs.bounds(of);
    const offsets = await retry(() => this.#admin.shareOffsets(group), this.#retries);
    const row = offsets.find(({ topic, partition }) => topic === of.topic && partition === of.partition);
    if (row === undefined || row.startOffset < 0) return null;
    const unlisted = (start: number, lag: number) => (lag >= 0 && lag < end - Math.max(start, logStart) ? null : []);
    if (!(await this.#isVitrine()))
      return { start: row.startOffset, finished: unlisted(row.startOffset, row.lag), isUsed: null };
    const { startOffset, progress, totals, waiting, inFlight, delayed, archiving } = await this.#status(group, of);
    return {
      start: startOffset,
      finished: progress?.completed ?? unlisted(startOffset, waiting + inFlight + delayed + archiving),
      isUsed: inFlight + totals.accepted + totals.failed + (totals.failedAttempts ?? 0) > 0,
    };
  }

  async reset(group: string, of: Partition, startOffset: number, finished: readonly Span[]): Promise<void> {
    const { topic, partition } = of;
    await retry(() => this.#admin.alterShareOffsets(group, [{ topic, partition, startOffset }]), this.#retries);
    if (finished.length === 0) return;
    const progress = (await this.#isVitrine()) ? (await this.#status(group, of)).progress : undefined;
    if (progress === undefined)
      throw new Error(
        `the target cannot record that jobs after offset ${startOffset} of ${nameOf(of)} are finished, so they would ` +
          "run again; let the workers finish the earlier jobs at the source",
      );
    for (const offsets of chunksOf(finished))
      await retry(
        () => completeShareRecords(this.#admin.engine, this.#partitionOf(group, of), progress.stateEpoch, offsets),
        this.#retries,
      );
  }

  #status(group: string, of: Partition) {
    return retry(() => readShareStatus(this.#admin.engine, this.#partitionOf(group, of)), this.#retries);
  }

  #partitionOf(group: string, of: Partition) {
    return { group, topic: this.#logs.infoOf(of), partition: of.partition };
  }

  #isVitrine(): Promise<boolean> {
    return (this.#knownAsVitrine ??= retry(() => isVitrine(this.#admin.engine), this.#retries));
  }
}

function* chunksOf(spans: readonly Span[]): Generator<number[]> {
  let chunk: number[] = [];
  for (const [from, to] of spans)
    for (let offset = from; offset < to; offset++) {
      if (chunk.push(offset) < SHARE_COMPLETIONS_MAX) continue;
      yield chunk;
      chunk = [];
    }
  if (chunk.length > 0) yield chunk;
}
