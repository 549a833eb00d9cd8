/** A small topic behind the gateway's read and search routes, and behind its live subscriptions. */
import { parseRecordsFrame } from "@vitrine/live-client";
import { vi } from "vitest";
import { connection } from "../src/live/connection.ts";
import type { TailRecord } from "../src/live/tail-record.ts";
import { NOW } from "./page.ts";

/** A record as a line of NDJSON has it. */
export interface WireRecord {
  readonly p: number;
  readonly o: number;
  readonly ts: number;
  readonly k: string | null;
  readonly [field: string]: unknown;
}

/** Its time is `offset` seconds after 11:59:00, and its value names its position. */
export function record(p: number, o: number, k: string | null, fields: object = {}): WireRecord {
  return { p, o, ts: NOW - 60_000 + 1_000 * o, k, v: `v${p}.${o}`, enc: "text", ...fields };
}

export function tailRecord(wire: WireRecord): TailRecord {
  return { ...parseRecordsFrame(JSON.stringify({ r: [wire] })).records[0]!, partition: wire.p };
}

export const ndjson = (lines: readonly unknown[]): Response =>
  new Response(lines.map((line) => `${JSON.stringify(line)}\n`).join(""));

interface SearchBody {
  readonly filter?: string;
  readonly cursor?: string;
}

/** The routes of topic `orders`, which holds `log`, oldest first. A search knows only the filter `key = KEY`. */
export function topicRoutes(log: readonly WireRecord[]): Record<string, unknown> {
  const read =
    (p: number) =>
    ({ searchParams: query }: URL) => {
      const [from, until] = [Number(query.get("offset")), Number(query.get("until") ?? Infinity)];
      return ndjson(
        log.filter((one) => one.p === p && one.o >= from && one.o < until).slice(0, Number(query.get("limit"))),
      );
    };
  const search = ({ searchParams: query }: URL, { filter, cursor }: SearchBody) => {
    const isNewestFirst = query.get("order") === "newest";
    const from = Number(cursor?.split(":")[1] ?? (isNewestFirst ? Infinity : 0));
    const found = (isNewestFirst ? log.toReversed() : log)
      .filter(({ p }) => query.get("partitions")?.split(",").includes(`${p}`) ?? true)
      .filter(
        ({ o, k }) =>
          (isNewestFirst ? o < from : o >= from) && (filter?.replaceAll('"', "") ?? `key = ${k}`) === `key = ${k}`,
      );
    const progress = {
      state: "done",
      looked: log.length,
      total: log.length,
      skipped: 0,
      indexed: 0,
      next: "0:9",
      end: "0:9",
    };
    return ndjson([...found.slice(0, Number(query.get("limit") ?? 500)), { search: progress }]);
  };
  const reads = log.map(({ p }) => [`GET /topics/orders/partitions/${p}/records`, read(p)]);
  return { ...Object.fromEntries(reads), "POST /topics/orders/search": search };
}

export interface Subscription {
  readonly request: Parameters<typeof connection.records>[0];
  readonly listener: Parameters<typeof connection.records>[1];
  /** The records that the server may still send, if it has sent none. */
  credit: number;
  isOpen: boolean;
}

/** The subscriptions to records from now on, until the page closes. */
export function watchSubscriptions(): Subscription[] {
  const subscriptions: Subscription[] = [];
  vi.spyOn(connection, "records").mockImplementation((request, listener) => {
    const subscription = { request, listener, credit: request.credit.records, isOpen: true };
    subscriptions.push(subscription);
    const credit = (records: number) => void (subscription.credit += records);
    return { credit, close: () => void (subscription.isOpen = false) } as unknown as ReturnType<
      typeof connection.records
    >;
  });
  return subscriptions;
}
