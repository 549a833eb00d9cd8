import { type LiveTables, writerColumns } from "@vitrine/api";
import type { NodeId, WriterReport } from "@vitrine/core";
import { RecentRate } from "../recent-rate.ts";

/** With more writers, rates are updated in rotation, because building and sending rows is most of the cost. */
const UPDATES_PER_ROUND = 1_000;

interface Shown {
  readonly key: string;
  readonly meter: RecentRate;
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
        shown = { key: `${this.#selfId}/${id}`, meter: new RecentRate(this.#roundMs ?? -Infinity), round };
        this.#shown.set(id, shown);
      }
      shown.round = round;
      if (shown.rate !== undefined && (id + round) % period !== 0) continue;
      const rate = shown.meter.sample(records, nowMs);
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
