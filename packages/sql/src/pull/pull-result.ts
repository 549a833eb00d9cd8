/** Runs a pull query as its client reads the result (XV9). */
import { SqlError } from "../language/errors.ts";
import type { Notice, QueryEvent, QueryResult, ResultRow } from "../queries/query-result.ts";
import { PULL_UNREAD_MAX_MS, TYPE_CHECK_MAX_MS, TYPE_CHECK_ROWS_MAX } from "../views/limits.ts";
import { Execution } from "./execution.ts";
import { TypesWidened } from "./inferred-types.ts";
import type { PullPlan } from "./plan-pull.ts";
import type { Inputs } from "./rows.ts";
import type { ScanScheduler, SlotHolder } from "./scan-scheduler.ts";

/** A larger result is computed again after its types are settled. */
const HELD_ROWS_MAX = 10_000;
const HELD_CHARS_MAX = 1024 ** 2;

interface PullOptions {
  readonly id: string;
  readonly plan: PullPlan;
  readonly inputs: Inputs;
  readonly signal: AbortSignal;
  readonly scheduler: ScanScheduler;
  /** Called once, when the query no longer needs its views and slot. */
  readonly release: () => void;
}

export class PullResult implements QueryResult, SlotHolder {
  readonly id: string;
  readonly kind = "pull";
  readonly events = this.#run();
  readonly #options: PullOptions;
  readonly #unread: NodeJS.Timeout | undefined;
  #execution: Execution;
  /** The first rows, if `settleTypes` has computed them. */
  #held: ResultRow[] = [];
  #mayWiden = false;
  #unreadMs = 0;
  /** Null while the query is running. */
  #unreadSinceMs: number | null = performance.now();
  #isClosed = false;
  #failure: SqlError | null = null;

  constructor(options: PullOptions) {
    this.id = options.id;
    this.#options = options;
    this.#execution = this.#execute(options.plan);
    // The export of a topic may pause for any time. If it holds a slot, a waiting query can take that over.
    if (options.plan.scanned.length === 0)
      this.#unread = setTimeout(() => {
        if (this.#unreadSinceMs === null) return;
        const seconds = PULL_UNREAD_MAX_MS / 1_000;
        this.fail(new SqlError(`the result was not read for ${seconds} seconds; read it faster, or add a LIMIT`));
      }, PULL_UNREAD_MAX_MS).unref();
    if (options.plan.isComplex) options.scheduler.holders.add(this);
    options.signal.addEventListener("abort", this.#onAbort);
    if (options.signal.aborted) this.#onAbort();
  }

  get columns(): QueryResult["columns"] {
    return this.#execution.plan.columns;
  }

  readonly skipped = (): Notice[] => this.#execution.skipped();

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
    this.#execution.close();
    this.#options.release();
  };

  /** Runs ahead until the input is known to fit `columns`, which cannot change once the client has them (XQ8). */
  async settleTypes(): Promise<void> {
    const deadlineMs = performance.now() + TYPE_CHECK_MAX_MS;
    this.#mayWiden = true;
    while (
      !hasReadInput(this.#execution) &&
      this.#execution.rowCount < TYPE_CHECK_ROWS_MAX &&
      performance.now() < deadlineMs
    )
      try {
        const { rowCount, chars } = this.#execution;
        const rows = await this.#next();
        if (rowCount < HELD_ROWS_MAX && chars < HELD_CHARS_MAX) this.#held.push(...rows);
      } catch (error) {
        if (error instanceof TypesWidened) this.#restart(error.plan);
        else {
          this.close();
          throw error;
        }
      }
    this.#mayWiden = false;
    if (this.#held.length < this.#execution.rowCount) this.#restart(this.#execution.plan);
  }

  readonly #onAbort = (): void => {
    const reason: unknown = this.#options.signal.reason;
    if (reason instanceof SqlError) this.#failure = reason;
    this.close();
  };

  #execute(plan: PullPlan): Execution {
    const { inputs, scheduler } = this.#options;
    const onTypeMismatch: Inputs["onTypeMismatch"] = (...args) => {
      if (this.#mayWiden) inputs.onTypeMismatch(...args);
    };
    return new Execution(plan, { ...inputs, onTypeMismatch }, scheduler);
  }

  #restart(plan: PullPlan): void {
    this.#held = [];
    if (this.#isClosed) return;
    this.#execution.close();
    this.#execution = this.#execute(plan);
  }

  async #next(): Promise<ResultRow[]> {
    [this.#unreadMs, this.#unreadSinceMs] = [this.unreadMs(), null];
    const rows = await this.#execution.next();
    this.#unread?.refresh();
    this.#unreadSinceMs = performance.now();
    return rows;
  }

  async *#run(): AsyncGenerator<QueryEvent> {
    try {
      const execution = this.#execution;
      for (let rows = this.#held.splice(0); !this.#isClosed; rows = await this.#next()) {
        if (rows.length > 0) yield { type: "rows", rows };
        if (execution.isDone) break;
      }
      if (this.#failure !== null) throw this.#failure;
      if (this.#isClosed) return;
      const notices = [...execution.skipped(), ...(execution.rowCount === 0 ? execution.explainEmpty() : [])];
      for (const notice of notices) yield { type: "notice", notice };
    } finally {
      this.close();
    }
  }
}

/** Groups and sorts return their first row after their last input. */
function hasReadInput({ isDone, rowCount, plan: { steps } }: Execution): boolean {
  const blocking = steps.findLastIndex(({ kind }) => kind === "group" || kind === "sort");
  return isDone || (rowCount > 0 && blocking > steps.findLastIndex(({ kind }) => kind === "subquery"));
}
