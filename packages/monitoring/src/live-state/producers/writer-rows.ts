import { type LiveTables, writerColumns } from "@vitrine/api";
import type { NodeId, WriterReport } from "@vitrine/core";
import { SmoothedRate } from "../smoothed-rate.ts";

/** With more writers, rates are updated in rotation, because building and sending rows is most of the cost. */
const UPDATES_PER_ROUND = 1_000;

interface Shown {
  readonly key: string;
  readonly meter: SmoothedRate;
  records: number;
  /** When `records` was read. Null if the writer is older than the first round. */
  atMs: number | null;
  rate?: number | null;
  seconds?: number | null;
  round: number;
}

/** Rows of a broker's `writers` table: the rate at which each client writes to each topic. */
export class WriterRows {
  readonly #tables: LiveTables;
  readonly #selfId: NodeId;
  readonly #shown = new Map<number, Shown>();
  #round = 0;
  #roundMs: number | null = null;

  constructor(tables: LiveTables, selfId: NodeId) {
    this.#tables = tables;
    this.#selfId = selfId;
  }

  second(nowMs: number, writers: readonly WriterReport[]): void {
    const round = ++this.#round;
    const period = Math.ceil(writers.length / UPDATES_PER_ROUND);
    for (const { id, topic, clientId, user, agent, records, secondsTimestamp: seconds = null } of writers) {
      let shown = this.#shown.get(id);
      if (shown === undefined) {
        // Every broker averages over the same period, so their rates still add up after a leader has moved.
        const meter = new SmoothedRate({ wasIdle: this.#roundMs !== null });
        shown = { key: `${this.#selfId}/${id}`, meter, records: 0, atMs: this.#roundMs, round };
        this.#shown.set(id, shown);
      }
      shown.round = round;
      if (shown.rate !== undefined && (id + round) % period !== 0) continue;
      const rate = shown.atMs === null ? null : shown.meter.add(records - shown.records, nowMs - shown.atMs);
      shown.records = records;
      shown.atMs = nowMs;
      if (rate === shown.rate && seconds === shown.seconds) continue;
      shown.rate = rate;
      shown.seconds = seconds;
      const row = writerColumns.row({
        id: shown.key,
        topic,
        client_id: clientId,
        user,
        agent,
        rate,
        seconds_ts: seconds,
      });
      this.#tables.set("writers", shown.key, row);
    }
    for (const [id, shown] of this.#shown) {
      if (shown.round === round) continue;
      this.#shown.delete(id);
      this.#tables.remove("writers", shown.key);
    }
    this.#roundMs = nowMs;
  }
}
