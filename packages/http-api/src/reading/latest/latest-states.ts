/** Chooses the source of a caller's state, and bounds the tables of a server (LV3, LV5, LV6). */
import { isRecentTombstone, rejectRequest } from "@vitrine/api";
import { type Principal, principalText } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { lastOfEachKey } from "../shared-tail/key-history.ts";
import { type LatestQuery, LatestReader, type LatestState, type ReaderHost, rejectLoading } from "./latest-reader.ts";
import { entryOf } from "./latest-table.ts";

const LIMITS = { tableBytes: 144 * 1024 * 1024, totalBytes: 288 * 1024 * 1024, roundMs: 10_000 };
const IDLE_MS = 60_000;
/** Counted for each table, which bounds their number. */
const READER_BYTES = 256 * 1024;

/** Callers with the same scope share tables, which are read with the engine of one of them. */
interface Source {
  readonly engine: Engine;
  readonly scope: string;
}

interface Caller {
  readonly engine: Engine;
  readonly tails: Source & { readonly identity: { readonly principal: Principal } };
}

interface Held {
  readonly reader: LatestReader;
  readonly expiry: NodeJS.Timeout;
  callers: number;
}

export class LatestStates implements ReaderHost {
  readonly closing: AbortSignal;
  readonly limits: typeof LIMITS;
  readonly #held = new Map<string, Held>();

  constructor(closing: AbortSignal, limits: Partial<typeof LIMITS> = {}) {
    this.closing = closing;
    this.limits = { ...LIMITS, ...limits };
  }

  /** The caller must have READ on the topic, and must filter the result by its keys. */
  async read({ engine, tails }: Caller, query: LatestQuery, signal: AbortSignal): Promise<LatestState> {
    const last = await lastOfEachKey(engine, { ...query, isolation: "committed", signal });
    if (last !== null) {
      const records = last.found.filter(({ record }) => record.value !== null).map((found) => entryOf(query, found));
      const deleted = last.found.filter(
        ({ record }) => record.value === null && (last.others.length > 0 || isRecentTombstone(record, Date.now())),
      );
      const hidden = [...deleted, ...last.others].map((found) => entryOf(query, found));
      return { records, hidden, positions: last.positions };
    }
    if (signal.aborted) rejectLoading("the request was interrupted");
    const source =
      engine.quota("fetch") === null ? tails : { engine, scope: `metered ${principalText(tails.identity.principal)}` };
    const state = (await this.#readTable(source, { ...query, keys: null })) ?? (await this.#readTable(source, query));
    if (state !== null) return state;
    const detail =
      `the latest records of ${query.topic.name} take more than ${this.limits.tableBytes} bytes; select fewer with ` +
      "key_prefix or partitions, or subscribe from earliest";
    return rejectRequest("state-too-large", detail);
  }

  makeRoom(): void {
    const { totalBytes } = this.limits;
    let bytes = this.#held.values().reduce((sum, { reader }) => sum + READER_BYTES + reader.sizeBytes, 0);
    for (const [name, { reader }] of this.#held)
      if (bytes > totalBytes && this.#dropIfIdle(name)) bytes -= READER_BYTES + reader.sizeBytes;
    if (bytes <= totalBytes) return;
    const detail = `the states that are being read take more than ${totalBytes} bytes together; retry later`;
    rejectRequest("too-many-states", detail);
  }

  async #readTable({ engine, scope }: Source, query: LatestQuery) {
    const name = JSON.stringify([scope, query.topic.topicId, query.partitions, query.keys, query.keepsStored]);
    this.makeRoom();
    const held = this.#held.getOrInsertComputed(name, () => ({
      reader: new LatestReader(query, this),
      expiry: setTimeout(() => this.#dropIfIdle(name), IDLE_MS).unref(),
      callers: 0,
    }));
    // This leaves its expiry alone, so that a topic that has shrunk is read again.
    if (held.reader.isTooLarge) return null;
    held.callers++;
    const state = await held.reader.read(engine).finally(() => {
      held.callers--;
      held.expiry.refresh();
    });
    // Further responses from this table would escape the quota.
    if (state !== null && engine.quota("fetch") !== null) this.#dropIfIdle(name);
    return state;
  }

  #dropIfIdle(name: string): boolean {
    const held = this.#held.get(name);
    if (held?.callers !== 0) return false;
    clearTimeout(held.expiry);
    return this.#held.delete(name);
  }
}
