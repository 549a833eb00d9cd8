/** How far a poll of PostgreSQL may read without passing a row that is not committed yet (IO146). */
import { setTimeout as sleep } from "node:timers/promises";
import { DEFAULTS } from "@vitrine/connect/plugin";
import type { Database, SqlRow } from "../database.ts";
import { Horizon, assumedTransactions } from "./horizon.ts";
import { type Sources, openTransactions, sourcesOfCursor } from "./open-transactions.ts";
import type { PollQuery, Statement } from "./poll-query.ts";
import type { RowPosition } from "./row-position.ts";
import type { SourceConfig } from "./source-settings.ts";

/** Most transactions end within this time, which saves their rows the wait for the next poll. */
const RECHECK_MS = 20;
const REPORTED_WAIT_MS = 10_000;
/** A transaction takes its `now()` when its first statement arrives, just before the catalogs show it. */
const START_MARGIN_US = 250_000n;

export interface Limit {
  /** The last id to read, or the instant before which timestamps are read. null: read nothing. */
  readonly end: bigint | null;
  readonly problem: string | null;
}

/** Valid for one table on one connection: after a failover or a truncate, earlier observations mean nothing. */
export class PollLimit {
  readonly #database: Database;
  readonly #config: SourceConfig;
  readonly #tableId: string;
  readonly #horizon = new Horizon();

  constructor(database: Database, config: SourceConfig, tableId: string) {
    this.#database = database;
    this.#config = config;
    this.#tableId = tableId;
  }

  isFor(database: Database, tableId: string): boolean {
    return database === this.#database && tableId === this.#tableId;
  }

  /** `nowUs` is the database's time before this call. */
  async next(query: PollQuery, start: RowPosition, nowUs: bigint): Promise<Limit> {
    const isById = this.#config.mode === "incrementing";
    const delayMs = Number(this.#config["timestamp.delay.interval.ms"]);
    const { row, sources } = await this.#probe(isById ? query.idsAfter(start) : query.nothing(), query);
    const risk = this.#riskOf(sources, delayMs);
    const newest = isById ? (query.idOf(row[0] ?? null) ?? start.incrementing) : nowUs - START_MARGIN_US;
    const isAssumed = isById && sources.obstacle !== null && delayMs > 0;
    // Without a gap before the newest id, no row can arrive below it.
    const hasNoGap = isById && start.incrementing !== null && newest! - start.incrementing === BigInt(String(row[1]));
    const list = async () => [
      ...(await openTransactions(this.#database, isById ? sources.relations : null)),
      ...(isAssumed ? assumedTransactions(delayMs, performance.now()) : []),
    ];

    const open = await list();
    const nowMs = performance.now();
    this.#horizon.observe(newest, open, nowMs);
    if (hasNoGap) return { end: newest, problem: risk };
    if (this.#horizon.blocker?.firstSeenMs === nowMs) {
      await sleep(RECHECK_MS);
      this.#horizon.retain(await list());
    }
    const wait = isAssumed ? null : await this.#waitOf(query.after(start, newest!), nowMs);
    return { end: this.#horizon.final, problem: risk ?? wait };
  }

  async #probe({ sql, values }: Statement, query: PollQuery): Promise<{ row: SqlRow; sources: Sources }> {
    const cursor = await this.#database.openCursor(sql, values);
    const [row = []] = await cursor.fetch(1);
    const sources = await sourcesOfCursor(this.#database, this.#config.mode === "incrementing" ? query.idName : null);
    await cursor.close();
    return { row, sources };
  }

  /** Throws, except for a connector of 0.6, which an upgrade must not stop. */
  #riskOf({ obstacle }: Sources, delayMs: number): string | null {
    if (obstacle === null || delayMs > 0) return null;
    const risk = `rows that commit late would be missed: ${obstacle}, or set timestamp.delay.interval.ms above the longest time that a row can be late`;
    if (this.#config[DEFAULTS] === "0.6") return risk;
    throw new Error(risk);
  }

  async #waitOf({ sql, values }: Statement, nowMs: number): Promise<string | null> {
    const { blocker } = this.#horizon;
    if (blocker === null || nowMs - blocker.firstSeenMs < REPORTED_WAIT_MS) return null;
    if ((await this.#database.query(`SELECT FROM (${sql}) AS unread LIMIT 1`, values)).length === 0) return null;
    return `new rows wait for ${blocker.label}, which may still commit earlier ones; commit or end it`;
  }
}
