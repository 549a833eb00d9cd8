/** Follows a SQL table through `GET /sql/tables/{name}/changes`, and resumes from its cursor after a disconnect. */
import { ownValue } from "@vitrine/core";
import { Backoff } from "./backoff.ts";
import type { OnTable, Problem, WatchTableOptions } from "./browser-types.ts";
import { itemSlices, memberSlices } from "./json-slices.ts";
import { platformFetch } from "./platform.ts";
import { handlerFailed, ProblemError, problemOf } from "./problem-error.ts";
import { sseBatches } from "./sse-events.ts";
import type { TokenSource } from "./token-source.ts";

/** Three of the server's heartbeats. A connection can be lost without being closed. */
const SILENCE_MAX_MS = 45_000;
const NO_SUCH_TABLE = 40400;

type TableRow = Readonly<Record<string, unknown>>;

interface Columns {
  readonly columns: readonly { readonly name: string }[];
  readonly expires_by?: string;
}

interface Changes {
  readonly keys: readonly string[];
  readonly deleted?: readonly number[];
  readonly expired_before?: number;
}

interface Watch extends WatchTableOptions {
  readonly url: string;
  readonly tokens: TokenSource | undefined;
  readonly onError: (problem: Problem) => void;
  /** Ends the watch. */
  readonly signal: AbortSignal;
}

export async function watchTable(listener: OnTable<TableRow>, watch: Watch): Promise<void> {
  const { url, tokens, signal, onError, onCurrent } = watch;
  const backoff = new Backoff(Math.random);
  const rows = new Map<string, readonly [row: TableRow, text: string]>();
  let cursor: string | null = null;
  /** `rows` is a whole table, and not a part of a snapshot. */
  let isComplete = false;
  let isChanged = true;
  let isCurrent = false;
  /** An event has no rows that its own `expired_before` removes, so only a new value needs a pass over all rows. */
  let sweptBefore: number | null = null;

  const report = (isNowCurrent: boolean) => {
    if (signal.aborted) return;
    try {
      if (isComplete && isChanged) {
        const entries = [...rows.values()];
        isChanged = false;
        listener(
          entries.map(([row]) => row),
          entries.map(([, text]) => text),
        );
      }
      if (isCurrent !== isNowCurrent) onCurrent?.((isCurrent = isNowCurrent));
    } catch (error) {
      throw new ProblemError(handlerFailed(error, "the table is no longer watched"));
    }
  };

  const apply = ({ columns, expires_by }: Columns, data: string) => {
    const members = memberSlices(data, 0);
    const field = <Name extends keyof Changes>(name: Name) => JSON.parse(members.get(name) ?? "null") as Changes[Name];
    const [keys, deleted, expiredBefore] = [field("keys"), new Set(field("deleted")), field("expired_before")];
    for (const [at, values] of itemSlices(members.get("rows")!, 0).entries()) {
      const cells = itemSlices(values, 0).map((cell, index) => `${JSON.stringify(columns[index]!.name)}:${cell}`);
      const text = `{${cells.join(",")}}`;
      if (deleted.has(at)) rows.delete(keys[at]!);
      else rows.set(keys[at]!, [JSON.parse(text) as TableRow, text]);
    }
    if (typeof expiredBefore === "number" && expiredBefore !== sweptBefore) {
      sweptBefore = expiredBefore;
      for (const [key, [row]] of rows) if ((ownValue(row, expires_by!) as number) < expiredBefore) rows.delete(key);
    }
    isChanged = true;
  };

  const read = async (connection: AbortSignal, onBytes: () => void) => {
    const token = await tokens?.get();
    const response = await platformFetch()(cursor === null ? url : `${url}?cursor=${cursor}`, {
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
      signal: connection,
    });
    if (!response.ok) {
      const problem = problemOf(response.status, await response.text());
      if (response.status === 401 && tokens?.isRenewable === true) return tokens.rejected(token);
      if (problem["error_code"] !== NO_SUCH_TABLE) throw new ProblemError(problem);
      // A dropped table has no rows.
      [isComplete, isChanged, cursor] = [true, cursor !== null, null];
      rows.clear();
      report(false);
      isChanged = true;
      return;
    }
    let columns: Columns = { columns: [] };
    for await (const events of sseBatches(response.body!)) {
      onBytes();
      for (const { type, data, id } of events) {
        cursor = id ?? cursor;
        if (type === "columns") columns = JSON.parse(data) as Columns;
        if (type === "rows") apply(columns, data);
        if (type === "stale") report(false);
        if (type === "reset") {
          rows.clear();
          [isComplete, isChanged] = [false, true];
          report(false);
        }
        if (type === "caught-up") {
          isComplete = true;
          backoff.reset();
          report(true);
        }
      }
      // Once for all changes that have arrived, so that a slow listener does not fall ever further behind.
      report(isCurrent);
    }
  };

  while (!signal.aborted) {
    const connection = new AbortController();
    const disconnect = () => connection.abort();
    let timer = setTimeout(disconnect, SILENCE_MAX_MS);
    signal.addEventListener("abort", disconnect);
    try {
      // After an `error` event, the response to the next request shows whether the error is permanent.
      await read(connection.signal, () => {
        clearTimeout(timer);
        timer = setTimeout(disconnect, SILENCE_MAX_MS);
      }).catch((error: unknown) => {
        if (error instanceof ProblemError && !error.problem.retriable) throw error;
      });
      isComplete = false;
      report(false);
      clearTimeout(timer);
      await new Promise<void>((resolve) => {
        timer = setTimeout(resolve, signal.aborted ? 0 : backoff.nextMs());
        connection.signal.addEventListener("abort", () => resolve());
      });
    } catch (error) {
      if (signal.aborted) return;
      if (isCurrent) onCurrent?.(false);
      return onError((error as ProblemError).problem);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener("abort", disconnect);
      disconnect();
    }
  }
}
