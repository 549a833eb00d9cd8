/**
 * Fetches the log data that group rows need and the tables lack: end offsets of partitions led by other brokers, and
 * the timestamps of the records at committed offsets. Leaders are queried at most once per second, with bounded
 * concurrency, and only while a view is open or a small lag may consist of transaction markers.
 */
import { type Ends, lagOf, type NodeId, partitionKey } from "@vitrine/core";
import { partitionColumns, type LiveTables } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { type GroupTimes, endsOf } from "@vitrine/operations";
import { Admin, type TimeQuery } from "@vitrine/kafka-client";

/** The limit on timestamp lookups per round. The rest wait for a later one. */
const TIMES_MAX = 500;
const UNKNOWN_ENDS: Ends = { logStart: null, end: null };

export class GroupEnds {
  readonly #engine: Engine;
  readonly #tables: LiveTables;
  readonly #times: GroupTimes;
  #remote = new Map<string, Map<number, Ends>>();
  #remoteAtMs = 0;
  #isPolling = false;

  constructor(engine: Engine, tables: LiveTables, times: GroupTimes) {
    this.#engine = engine;
    this.#tables = tables;
    this.#times = times;
  }

  /** Uses the leader's report if there is one, and otherwise the last fetched offsets. */
  endsOf(topic: string, partition: number): Ends {
    const row = this.#tables.get("partitions", partitionKey(topic, partition));
    if (row !== undefined && partitionColumns.get(row, "positions_epoch") >= 0)
      return { logStart: partitionColumns.get(row, "log_start"), end: partitionColumns.get(row, "hw") };
    return this.#remote.get(topic)?.get(partition) ?? UNKNOWN_ENDS;
  }

  /** Empty if the topic does not exist. */
  topicIdOf(topic: string): string {
    return this.#engine.topic(topic)?.topicId ?? "";
  }

  /** How old the result of `endsOf` is. `ages` has the time since each broker's last report. */
  ageMsOf(topic: string, partition: number, ages: ReadonlyMap<NodeId, number>): number {
    const row = this.#tables.get("partitions", partitionKey(topic, partition));
    if (row === undefined || partitionColumns.get(row, "positions_epoch") < 0)
      return performance.now() - this.#remoteAtMs;
    return ages.get(partitionColumns.get(row, "leader")) ?? 0;
  }

  /** The partitions without a commit that are known to have records. */
  *unreadPartitions(topic: string, commits?: ReadonlyMap<number, unknown>): Iterable<number> {
    for (let partition = 0; this.#tables.get("partitions", partitionKey(topic, partition)) !== undefined; partition++)
      if (!commits?.has(partition) && (lagOf(null, this.endsOf(topic, partition)) ?? 0) > 0) yield partition;
  }

  /** The lag of a committed offset. It is 0 if only transaction markers follow. */
  lagOf(at: Omit<TimeQuery, "offset">, committed: number | null, ends: Ends): number | null {
    return this.#times.lagOf(at, committed, ends);
  }

  hasOnlyAborted(query: TimeQuery, ends: Ends): boolean {
    return this.#times.hasOnlyAborted(query, ends);
  }

  /** Fetches the timestamps that are not cached. Never rejects. */
  readTimes(times: readonly TimeQuery[]): Promise<void> {
    return this.#times.read(times.filter((query) => this.#times.known(query) === undefined).slice(0, TIMES_MAX));
  }

  /** A record's timestamp, or undefined if it has not been fetched. */
  timeAt(query: TimeQuery): number | null | undefined {
    return this.#times.waitingSinceMs(query);
  }

  /** Fetches missing end offsets and timestamps. Returns immediately if a round is in progress. Never rejects. */
  async fetchMissing(unknown: ReadonlyMap<string, ReadonlySet<number>>, times: readonly TimeQuery[]): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    try {
      const [ends] = await Promise.all([endsOf(new Admin(this.#engine), unknown), this.readTimes(times)]);
      [this.#remote, this.#remoteAtMs] = [ends, performance.now()];
    } catch {
      // A topic may have been deleted. The next round uses a new list.
    } finally {
      this.#isPolling = false;
    }
  }
}
