/**
 * Fetches the log data that group rows need and the boards lack: end offsets of partitions led by other brokers, and
 * the timestamps of the records at committed offsets. Leaders are queried at most once per second, with bounded
 * concurrency, and only while a view is open or a small lag may consist of transaction markers.
 */
import { type Ends, partitionKey } from "@vitrine/core";
import { partitionColumns, type LiveTables } from "@vitrine/api";
import type { Engine } from "@vitrine/engine";
import { CommittedTimes, type TimeQuery, endsOf } from "@vitrine/operations";
import { Admin } from "@vitrine/kafka-client";

/** Times read per round; the others are unknown until their turn comes. */
const TIMES_MAX = 500;
const NOTHING: Ends = { logStart: null, end: null };

export class GroupEnds {
  readonly #engine: Engine;
  readonly #tables: LiveTables;
  readonly #times: CommittedTimes;
  #remote = new Map<string, Map<number, Ends>>();
  #isAsking = false;

  constructor(engine: Engine, tables: LiveTables) {
    this.#engine = engine;
    this.#tables = tables;
    this.#times = new CommittedTimes(engine);
  }

  /** From the leader's own report where there is one, else as last asked. */
  endsOf(topic: string, partition: number): Ends {
    const row = this.#tables.get("partitions", partitionKey(topic, partition));
    if (row !== undefined && partitionColumns.get(row, "positions_epoch") >= 0)
      return { logStart: partitionColumns.get(row, "log_start"), end: partitionColumns.get(row, "hw") };
    return this.#remote.get(topic)?.get(partition) ?? NOTHING;
  }

  /** The lag of a committed offset; transaction markers alone are no lag. */
  lagOf(at: Omit<TimeQuery, "offset">, committed: number | null, ends: Ends): number | null {
    return this.#times.lagOf(at, committed, ends);
  }

  /** Reads at the offsets whose time is not known yet. Never rejects. */
  readTimes(times: readonly TimeQuery[]): Promise<void> {
    return this.#times.read(times.filter((question) => this.#times.known(question) === undefined).slice(0, TIMES_MAX));
  }

  /** Time of a record; undefined: not read (yet). */
  timeAt(question: TimeQuery): number | null | undefined {
    return this.#times.known(question);
  }

  /** Asks for what is missing; resolves when it is there, at once when an earlier round still runs. Rejects never. */
  async ask(unknown: ReadonlyMap<string, ReadonlySet<number>>, times: readonly TimeQuery[]): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    try {
      const [ends] = await Promise.all([endsOf(new Admin(this.#engine), unknown), this.readTimes(times)]);
      this.#remote = ends;
    } catch {
      // A topic that was deleted meanwhile: the next round has another list.
    } finally {
      this.#isAsking = false;
    }
  }
}
