/** One run of a plan, in short slices (XV8). */
import { SqlError } from "../language/errors.ts";
import { incompleteError } from "../queries/incomplete-results.ts";
import { failsResult, type Notice, type ResultRow } from "../queries/query-result.ts";
import { JOIN_KEY_ADVICE, JoinMatches } from "../topology/join-matches.ts";
import { MissingColumns } from "../topology/missing-columns.ts";
import { counted, failureMessage, problemNotice } from "../topology/notices.ts";
import type { Problem } from "../topology/problems.ts";
import { inputNotices } from "../transient/input-notices.ts";
import { queryError } from "../transient/query-error.ts";
import { sizeOf } from "../values/size.ts";
import type { Row } from "../values/value.ts";
import { expiredWindowsNotice } from "../views/expired-windows.ts";
import { PULL_BUSY_MAX_MS, PULL_BUSY_PER_RECORD_MS } from "../views/limits.ts";
import { pipeline } from "./pipeline.ts";
import type { PullPlan } from "./plan-pull.ts";
import { selectsOf } from "./plan.ts";
import type { Context, Inputs } from "./rows.ts";
import type { ScanScheduler } from "./scan-scheduler.ts";
import { Scratch, scratchError } from "./scratch.ts";

const SLICE_MS = 4;
const SLICE_ROWS_MAX = 1_000;
/** Passing on a large value takes no time, so the time alone would not bound a slice. */
const SLICE_CHARS_MAX = 1024 ** 2;

export class Execution {
  readonly plan: PullPlan;
  isDone = false;
  /** Rows in the result so far. */
  rowCount = 0;
  chars = 0;
  readonly #scheduler: ScanScheduler;
  readonly #context: Context;
  readonly #problems = new Map<Problem["reason"], { readonly last: Problem; readonly count: number }>();
  #rows: Iterator<Row | null> | null = null;
  #busyMs = 0;
  #isClosed = false;

  constructor(plan: PullPlan, inputs: Inputs, scheduler: ScanScheduler) {
    this.plan = plan;
    this.#scheduler = scheduler;
    this.#context = {
      ...inputs,
      result: plan.columns,
      scratch: new Scratch(inputs.memoryBytes),
      onProblem: (last) => {
        this.#problems.set(last.reason, { last, count: (this.#problems.get(last.reason)?.count ?? 0) + 1 });
      },
      joins: new JoinMatches(),
      missingColumns: new MissingColumns(false),
      readers: new Set(),
      counts: { records: 0, tombstones: 0, WHERE: 0, HAVING: 0 },
      nullKeys: new Map(),
      windowsFromMs: new Map(),
      pending: null,
      sliceEndMs: 0,
    };
  }

  /** Runs one slice, and returns its rows. */
  async next(): Promise<ResultRow[]> {
    const context = this.#context;
    const { from, isComplex } = this.plan;
    const isLookup = !isComplex && (from === null || (from.kind === "table" && from.isLookup));
    try {
      if (context.pending !== null) await context.pending;
      context.pending = null;
      if (!isLookup || this.#rows !== null) await this.#scheduler.nextTurn();
      if (this.isDone) return [];
      const allowedMs = PULL_BUSY_MAX_MS + context.counts.records * PULL_BUSY_PER_RECORD_MS;
      if (this.#busyMs > allowedMs) throw tooSlow(this.plan, allowedMs);
      const rows = this.#runSlice();
      if (!context.acceptsIncomplete) this.#failIfIncomplete();
      return rows;
    } catch (error) {
      if (this.#isClosed) return [];
      throw scratchError(error) ?? queryError(error);
    }
  }

  close(): void {
    this.isDone = true;
    this.#isClosed = true;
    for (const reader of this.#context.readers) reader.close();
    this.#context.scratch.close();
  }

  /** XC42. It runs before a slice's rows are returned, so none of them has a NULL that stands for an error. */
  #failIfIncomplete(): void {
    for (const { last } of this.#problems.values()) {
      const message = failureMessage(last);
      // An expression that fails is the request's fault, like a division by zero.
      if (message !== null) throw incompleteError(message, last.cause === undefined ? undefined : "badRequest");
    }
    const loss = this.#skippedByTables().find(failsResult);
    if (loss !== undefined) throw incompleteError(`The result is incomplete. ${loss.message}`);
  }

  #skippedByTables(): Notice[] {
    const { tables, nullKeys } = this.#context;
    const { from, isComplex } = this.plan;
    const keys = !isComplex && from?.kind === "table" && from.isLookup ? from.ranges : undefined;
    return [...[...tables.values()].flatMap(({ store }) => store.skipped(keys)), ...nullKeys.values()];
  }

  /** The records and values that have been skipped so far. */
  skipped(): Notice[] {
    const { counts } = this.#context;
    const notices = this.#skippedByTables();
    if (this.isDone) notices.push(...this.#context.joins.notices(), ...this.#context.missingColumns.notices());
    for (const [{ view, store }, fromMs] of this.#context.windowsFromMs) {
      const expired = expiredWindowsNotice(view.source, store.state, fromMs);
      if (expired !== null) notices.push(expired);
    }
    for (const { last, count } of this.#problems.values()) notices.push(problemNotice(last, count));
    if (counts.tombstones === 0) return notices;
    const message =
      `Skipped ${counted(counts.tombstones, "record")} with a NULL value. Streams ignore tombstones; ` +
      "declare the topic as a table to apply them.";
    return [...notices, { reason: "null_value", message, count: counts.tombstones }];
  }

  explainEmpty(): Notice[] {
    const { counts, tables, partitions } = this.#context;
    const { from, steps } = this.plan;
    const limit = steps.find((step) => step.kind === "limit");
    if (limit?.count === 0) return [];
    const filtered = (message: string, count: number | null = null): Notice[] => [
      { reason: "filtered", message, count },
    ];
    if (limit !== undefined && limit.offset > 0) return filtered(`No row remains after OFFSET ${limit.offset}.`);
    for (const [clause, noun] of [
      ["HAVING", "group"],
      ["WHERE", "row"],
    ] as const)
      if (counts[clause] > 0)
        return filtered(`The ${clause} condition rejected ${counted(counts[clause], noun)}.`, counts[clause]);
    const empty = [...tables.values()].find(({ view, store }) => !view.read(store, () => store.hasRows()));
    if (empty !== undefined) {
      const { name, topic } = empty.view.source;
      const hasRecords = empty.store.state.positions.some(({ offset }) => offset > 0);
      const cause = hasRecords ? "each one was deleted, has expired or was skipped" : `topic ${topic} has no records`;
      return [{ reason: "empty_input", message: `Table ${name} has no rows: ${cause}.`, count: null }];
    }
    const emptyTopics = inputNotices([...partitions.values()].flat(), new Set(), "");
    if (emptyTopics.length > 0) return emptyTopics;
    for (const step of selectsOf(this.plan).flatMap((select) => select.steps)) {
      if (step.kind === "explode") return filtered(`${step.calls[0]!.name} returned no rows; check its argument.`);
      if (step.kind === "join")
        return [
          { reason: "no_join_match", message: `The join found no matching rows. ${JOIN_KEY_ADVICE}`, count: null },
        ];
    }
    if (from?.kind === "table") return filtered("No row has a key that the WHERE condition names.");
    return counts.records > 0 ? [] : filtered("No committed record is in the range that the query reads.");
  }

  #runSlice(): ResultRow[] {
    const context = this.#context;
    const startedAtMs = performance.now();
    context.sliceEndMs = startedAtMs + SLICE_MS;
    const source = (this.#rows ??= pipeline(this.plan, context)([])[Symbol.iterator]());
    const charsMax = this.chars + SLICE_CHARS_MAX;
    const rows: ResultRow[] = [];
    do {
      const next = source.next();
      if (next.done === true) this.isDone = true;
      else if (next.value !== null) {
        this.chars += sizeOf(next.value);
        if (rows.push({ values: next.value, key: null, isDeleted: false }) === SLICE_ROWS_MAX || this.chars >= charsMax)
          break;
      }
    } while (!this.isDone && context.pending === null && performance.now() < context.sliceEndMs);
    // The next slice reports a failure, but the client may never ask for one.
    context.pending?.catch(() => {});
    this.#busyMs += performance.now() - startedAtMs;
    this.rowCount += rows.length;
    return rows;
  }
}

function tooSlow({ steps }: PullPlan, allowedMs: number): SqlError {
  const fix = steps.some((step) => step.kind === "join" && step.keys.length === 0)
    ? "join on an equality such as a.id = b.id"
    : "look up keys, or compute the result with CREATE TABLE AS SELECT";
  return new SqlError(
    `the pull query exceeded its processing time of ${Math.floor(allowedMs / 1_000)} seconds; ${fix}`,
  );
}
