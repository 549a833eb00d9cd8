/**
 * What a consumer group waits for. A group does not state its isolation level, so aborted records count towards its
 * lag in offsets, but not towards its time lag or status. The records of an open transaction count towards all three.
 */
import type { Ends } from "@vitrine/core";
import { CommittedTimes, type TimeQuery } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";

export class GroupTimes extends CommittedTimes {
  readonly #uncommitted: CommittedTimes;

  constructor(engine: Engine) {
    super(engine, "committed");
    this.#uncommitted = new CommittedTimes(engine);
  }

  override async read(queries: readonly TimeQuery[]): Promise<void> {
    await super.read(queries);
    const rest = queries.filter((query) => this.known(query) === undefined);
    await this.#uncommitted.read(rest);
    const inTransaction = rest.filter((query) => this.#uncommitted.known(query) !== undefined);
    await this.#uncommitted.read(inTransaction.map((query) => ({ ...query, offset: this.skipMarkers(query) })));
  }

  override lagOf(at: Omit<TimeQuery, "offset">, committed: number | null, ends: Ends): number | null {
    return this.#uncommitted.lagOf(at, committed, ends);
  }

  /** Whether there are records from the offset to the end, and all of them are aborted. */
  hasOnlyAborted(query: TimeQuery, { end }: Ends): boolean {
    if (end === null || query.offset >= end) return false;
    return this.skipMarkers(query) >= end && this.#uncommitted.known(query) !== undefined;
  }

  /** The timestamp of the next record that is not aborted; undefined if it has not been read. */
  waitingSinceMs(query: TimeQuery): number | null | undefined {
    const time = this.known(query);
    return time === undefined ? this.#uncommitted.known({ ...query, offset: this.skipMarkers(query) }) : time;
  }
}
