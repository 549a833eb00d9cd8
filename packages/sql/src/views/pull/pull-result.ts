/** Runs a pull query in short slices, as its client reads the result (XV8, XV9). */
import { SqlError } from "../../language/errors.ts";
import type { Notice, QueryEvent, QueryResult, ResultRow } from "../../queries/query-result.ts";
import { counted, problemNotice } from "../../topology/notices.ts";
import type { Problem } from "../../topology/problems.ts";
import { sizeOf } from "../../values/size.ts";
import type { Row } from "../../values/value.ts";
import { PULL_BUSY_MAX_MS, PULL_UNREAD_MAX_MS } from "../limits.ts";
import { type Counts, pipeline } from "./pipeline.ts";
import type { PullPlan } from "./plan-pull.ts";
import type { Input } from "./rows.ts";
import type { ScanScheduler, SlotHolder } from "./scan-scheduler.ts";
import { Scratch, scratchError } from "./scratch.ts";

const SLICE_MS = 4;
const EVENT_ROWS_MAX = 1_000;
/** Passing on a large value takes no time, so the slice alone would not bound an event. */
const EVENT_CHARS_MAX = 1024 ** 2;

interface PullOptions {
  readonly id: string;
  readonly plan: PullPlan;
  readonly inputs: readonly Input[];
  readonly signal: AbortSignal;
  readonly scheduler: ScanScheduler;
  /** Called once, when the query no longer needs its views and slot. */
  readonly release: () => void;
}

export class PullResult implements QueryResult, SlotHolder {
  readonly id: string;
  readonly kind = "pull";
  readonly columns: QueryResult["columns"];
  readonly events = this.#run();
  readonly #options: PullOptions;
  readonly #scratch = new Scratch();
  readonly #counts: Counts = { joined: 0, grouped: 0 };
  readonly #unread: NodeJS.Timeout;
  #problem: { readonly last: Problem; readonly count: number } | null = null;
  #unreadMs = 0;
  /** Null while the query is running. */
  #unreadSinceMs: number | null = performance.now();
  #isClosed = false;
  #failure: SqlError | null = null;

  constructor(options: PullOptions) {
    this.id = options.id;
    this.columns = options.plan.columns;
    this.#options = options;
    this.#unread = setTimeout(() => {
      const seconds = PULL_UNREAD_MAX_MS / 1_000;
      this.fail(new SqlError(`the result was not read for ${seconds} seconds; read it faster, or add a LIMIT`));
    }, PULL_UNREAD_MAX_MS).unref();
    if (options.plan.isComplex) options.scheduler.holders.add(this);
    options.signal.addEventListener("abort", this.#onAbort);
    if (options.signal.aborted) this.#onAbort();
  }

  unreadMs(): number {
    return this.#unreadSinceMs === null ? 0 : this.#unreadMs + performance.now() - this.#unreadSinceMs;
  }

  fail(error: SqlError): void {
    this.#failure = error;
    this.close();
  }

  readonly close = (): void => {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#unread);
    this.#options.signal.removeEventListener("abort", this.#onAbort);
    this.#options.scheduler.holders.delete(this);
    this.#scratch.close();
    this.#options.release();
  };

  readonly #onAbort = (): void => {
    const reason: unknown = this.#options.signal.reason;
    if (reason instanceof SqlError) this.#failure = reason;
    this.close();
  };

  async *#run(): AsyncGenerator<QueryEvent> {
    const { plan, inputs, scheduler } = this.#options;
    const onProblem = (last: Problem) => void (this.#problem = { last, count: (this.#problem?.count ?? 0) + 1 });
    const limit = plan.limit ?? Infinity;
    let [count, busyMs] = [0, 0];
    try {
      const source = pipeline(plan, inputs, { scratch: this.#scratch, onProblem }, this.#counts)[Symbol.iterator]();
      for (let isDone = limit === 0; !isDone;) {
        [this.#unreadMs, this.#unreadSinceMs] = [this.unreadMs(), null];
        if (!plan.isLookup || plan.isComplex || busyMs > 0) await scheduler.nextTurn();
        if (this.#failure !== null) throw this.#failure;
        if (this.#isClosed) return;
        if (busyMs > PULL_BUSY_MAX_MS) throw tooSlow(plan);
        const startedAtMs = performance.now();
        const rows: ResultRow[] = [];
        const isLast = fill(rows, source, Math.min(EVENT_ROWS_MAX, limit - count), startedAtMs + SLICE_MS);
        busyMs += performance.now() - startedAtMs;
        count += rows.length;
        isDone = isLast || count === limit;
        this.#unread.refresh();
        this.#unreadSinceMs = performance.now();
        if (rows.length > 0) yield { type: "rows", rows };
      }
      for (const notice of this.#notices(count === 0 && limit > 0)) yield { type: "notice", notice };
    } catch (error) {
      throw scratchError(error) ?? error;
    } finally {
      this.close();
    }
  }

  #notices(isEmpty: boolean): Notice[] {
    const notices = this.#options.inputs.flatMap(({ store }) => store.state.skipped);
    if (this.#problem !== null) notices.push(problemNotice(this.#problem.last, this.#problem.count));
    return isEmpty ? [...notices, this.#explainEmpty()] : notices;
  }

  #explainEmpty(): Notice {
    const { plan, inputs } = this.#options;
    const { joined, grouped } = this.#counts;
    if (grouped > 0 || joined > 0) {
      const [clause, count, noun] = grouped > 0 ? ["HAVING", grouped, "group"] : ["WHERE", joined, "row"];
      return { reason: "filtered", message: `The ${clause} condition rejected ${counted(count, noun)}.`, count };
    }
    const empty = inputs.find(({ view, store }) => !view.read(store, () => store.hasRows()));
    if (empty !== undefined) {
      const { name, topic } = empty.view.source;
      const hasRecords = empty.store.state.positions.some(({ offset }) => offset > 0);
      const cause = hasRecords ? "the records of its topic were deleted or skipped" : `topic ${topic} has no records`;
      return { reason: "empty_input", message: `Table ${name} has no rows: ${cause}.`, count: null };
    }
    if (plan.joins.length > 0)
      return { reason: "no_join_match", message: "The join found no matching rows.", count: null };
    return { reason: "filtered", message: "No row has a key that the WHERE condition names.", count: null };
  }
}

/** Returns whether the source has ended. */
function fill(rows: ResultRow[], source: Iterator<Row | null>, rowsMax: number, untilMs: number): boolean {
  let chars = 0;
  do {
    const next = source.next();
    if (next.done === true) return true;
    if (next.value === null) continue;
    rows.push({ values: next.value, key: null, isDeleted: false });
    chars += sizeOf(next.value);
  } while (rows.length < rowsMax && chars < EVENT_CHARS_MAX && performance.now() < untilMs);
  return false;
}

function tooSlow({ joins }: PullPlan): SqlError {
  const fix = joins.some(({ keys }) => keys.length === 0)
    ? "join on an equality such as a.id = b.id"
    : "look up keys, or compute the result with CREATE TABLE AS SELECT";
  return new SqlError(`the pull query exceeded its processing time of ${PULL_BUSY_MAX_MS / 1_000} seconds; ${fix}`);
}
