/** Follows a SQL table on the client's connection, and decides whether its rows are current (PC20). */
import { type ClientFrame, clientProblem, type Problem, type SubId } from "@vitrine/api";
import type { OnTable, TableState, WatchTableOptions } from "./browser-types.ts";
import { definedFields } from "./defined-fields.ts";
import { type Freshness, type Obstacle, signalReporter, signalsOf, STARTING } from "./freshness.ts";
import { memberSlices } from "./json-slices.ts";
import type { SubscriptionFrame } from "./live-connection.ts";
import type { LiveSocket } from "./live-socket.ts";
import { logProblem } from "./problem-error.ts";
import { Subscription, type SubscriptionChannel } from "./subscription.ts";
import { type Changes, type Columns, type TableRow, TableRows } from "./table-rows.ts";

const NO_SUCH_TABLE = 40400;

/** `since` is absent if the cause is the table's own topic, and not a query that feeds it. */
interface Stale {
  readonly message: string;
  readonly since?: number | null;
}

/** Why the server's rows are not current. */
interface Cause {
  readonly obstacle: Obstacle;
  readonly error: Problem | null;
}

const LOADING: Cause = { obstacle: "loading", error: null };

/** Reports to the handlers of one `watchTable` call, whose subscription is replaced when the user changes. */
export class TableWatch {
  readonly #socket: LiveSocket;
  readonly #name: string;
  readonly #listener: OnTable<TableRow>;
  readonly #options: WatchTableOptions;
  readonly #stopStatus: () => void;
  readonly #reportSignals: (freshness: Freshness) => void;
  #subscription: TableSubscription;
  #status: TableState["status"] = "loading";
  #cause: Cause | null = LOADING;
  #reported: TableState = { ...signalsOf(STARTING), error: null };
  #hasRows = false;

  constructor(socket: LiveSocket, name: string, listener: OnTable<TableRow>, options: WatchTableOptions) {
    this.#socket = socket;
    this.#name = name;
    this.#listener = listener;
    this.#options = options;
    this.#reportSignals = signalReporter(options);
    this.#subscription = this.#subscribe();
    this.#stopStatus = socket.onStatus(() => this.#onConnection());
    if (socket.status.state === "stopped") this.#onConnection();
    else this.#subscription.queue.add(() => this.#report());
  }

  /** The earlier user's rows must not stay on the page, and the new user may have the permission that it lacked. */
  restart(): void {
    this.#subscription.close();
    this.#subscription = this.#subscribe();
    this.#subscription.queue.add(() => {
      if (this.#hasRows) this.#show([]);
      this.#setState("loading", LOADING);
    });
  }

  fail(problem: Problem): void {
    this.#subscription.fail(problem);
  }

  close(): void {
    this.#stopStatus();
    this.#subscription.close();
  }

  #subscribe(): TableSubscription {
    const failed = (error: Problem) => {
      this.#setState("error", { ...LOADING, error });
      (this.#options.onError ?? logProblem)(error);
    };
    const report: Report = (rows, cause) => {
      if (rows !== null && (this.#hasRows || cause?.error?.["error_code"] !== NO_SUCH_TABLE))
        this.#show([...rows.entries.values()]);
      this.#setState(this.#hasRows ? "caught-up" : "loading", cause);
    };
    return this.#socket.addReader((channel) => new TableSubscription(this.#name, { report, failed }, channel));
  }

  #show(entries: readonly (readonly [TableRow, string])[]): void {
    this.#hasRows = true;
    this.#listener(
      entries.map(([row]) => row),
      entries.map(([, text]) => text),
    );
  }

  #onConnection(): void {
    const { state } = this.#socket.status;
    if (state === "stopped") this.#subscription.close();
    else if (state !== "live" && this.#status !== "error") {
      this.#subscription.onDisconnected();
      this.#cause = LOADING;
    }
    this.#report();
  }

  #setState(status: TableState["status"], cause: Cause | null): void {
    [this.#status, this.#cause] = [status, cause];
    this.#report();
  }

  #report(): void {
    const { obstacle = null, error = null } = this.#cause ?? {};
    const freshness = { connection: this.#socket.pageStatus, status: this.#status, obstacle };
    const [before, now] = [this.#reported, { ...signalsOf(freshness), error }];
    if (before.status === now.status && before.staleReason === now.staleReason && before.error === error) return;
    this.#reported = now;
    this.#options.onState?.(now);
    this.#reportSignals(freshness);
  }
}

/** `rows` is null if they have not changed, or are only a part of a snapshot. */
type Report = (rows: TableRows | null, cause: Cause | null) => void;

class TableSubscription extends Subscription {
  readonly afterFailure = "the table is no longer watched";
  readonly #name: string;
  readonly #report: Report;
  #rows = new TableRows();
  #columns: Columns = { columns: [] };
  #cursor: string | undefined;
  /** `#rows` is a whole table. */
  #isComplete = false;
  #isChanged = true;
  #cause: Cause | null = LOADING;
  #isReportDue = false;

  constructor(
    name: string,
    handlers: { report: Report; failed: (problem: Problem) => void },
    channel: SubscriptionChannel,
  ) {
    super({ topics: [] }, { records() {}, failed: handlers.failed }, channel);
    this.#name = name;
    this.#report = handlers.report;
  }

  subFrame(id: SubId): ClientFrame {
    this.id = id;
    return { t: "sub", id, table: this.#name, ...definedFields({ cursor: this.#cursor }) };
  }

  onFrame(frame: SubscriptionFrame, text: string): void {
    if (frame.t !== "table") return;
    const { event, data } = frame;
    this.#cursor = frame.cursor ?? this.#cursor;
    if (event === "columns") [this.#columns, this.#isComplete] = [data as Columns, false];
    else if (event === "rows") {
      this.#rows.apply(this.#columns, data as Changes, memberSlices(text, 0).get("data")!);
      this.#isChanged = true;
      this.#change(this.#cause);
    } else if (event === "caught-up") {
      const { stale } = data as { readonly stale?: Stale };
      this.#isComplete = true;
      this.#change(stale ? causeOf(stale) : null);
    } else if (event === "stale") this.#change(causeOf(data as Stale));
    else if (event === "reset") {
      this.#discardRows({ isComplete: false });
      this.#change(LOADING);
    } else if (event === "waiting") {
      const error = data as Problem;
      const isMissing = error["error_code"] === NO_SUCH_TABLE;
      if (isMissing) {
        // A dropped table has no rows.
        this.#discardRows({ isComplete: true });
        this.#cursor = undefined;
      }
      this.#change({ obstacle: isMissing ? "loading" : "unavailable", error });
    }
  }

  onError(problem: Problem): boolean {
    this.fail(problem);
    return true;
  }

  onDisconnected(): void {
    this.#change(LOADING);
  }

  override onLateness(): void {
    this.#change(this.#cause);
  }

  #discardRows({ isComplete }: { readonly isComplete: boolean }): void {
    [this.#rows, this.#isComplete, this.#isChanged] = [new TableRows(), isComplete, true];
  }

  /** One report covers all frames that have arrived, so that a slow listener does not fall ever further behind. */
  #change(cause: Cause | null): void {
    this.#cause = cause;
    if (this.#isReportDue) return;
    this.#isReportDue = true;
    setTimeout(() => {
      this.#isReportDue = false;
      this.queue.add(() => {
        const isDue = this.#isComplete && this.#isChanged;
        // The first snapshot of a table that was missing is a change, even if it is empty.
        if (isDue) this.#isChanged = this.#cause?.error?.["error_code"] === NO_SUCH_TABLE;
        const lagging = this.channel.isLate?.() === true ? ({ obstacle: "lagging", error: null } as const) : null;
        this.#report(isDue ? this.#rows : null, this.#cause ?? lagging);
      });
    });
  }
}

function causeOf({ message: detail, since }: Stale): Cause {
  const error = clientProblem("stale-table", detail);
  return { obstacle: since === undefined ? "unavailable" : "query", error };
}
