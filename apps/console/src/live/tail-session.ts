import { httpProblem, type Problem, type TopicSerdes } from "@vitrine/api";
import { ProblemError, type RecordsGap } from "@vitrine/live-client";
import { explain } from "../rest/problem-error.ts";
import { type SearchProgress, type SearchRange, searchRecords } from "../rest/search-records.ts";
import { plural } from "../format/numbers.ts";
import { connection, describeGap } from "./connection.ts";
import type { RecordsHandle } from "./connection.ts";
import type { TailRecord } from "./tail-record.ts";
import { TailRing } from "./tail-ring.ts";

export interface TailRequest {
  readonly topic: string;
  readonly range: SearchRange;
  /** `earliest`, `latest`, `-50`, an ISO time, or a cursor `0:42`. */
  readonly from: string;
  /** Longer values are truncated. */
  readonly previewBytes: number;
  readonly serdes: TopicSerdes;
  /**
   * History is read by a search, which merges partitions by timestamp. A subscription sends one partition after the
   * other.
   */
  readonly isMerged: boolean;
}

export interface TailState {
  readonly version: number;
  readonly status: "opening" | "reading" | "full" | "live" | "ended" | "failed";
  readonly records: readonly TailRecord[];
  readonly dropped: number;
  readonly gaps: readonly string[];
  readonly problem: Problem | null;
}

/** Records per page of history. */
const pageRecords = 500;
const pageBytes = 4 * 1_048_576;
const gapsMax = 20;
const flushEveryMs = 250;

/**
 * One live tail. History is loaded page by page, on request. At the end of the log the session follows new records and
 * replenishes its flow-control credit automatically. A session that starts near the end does so from the start, because
 * the last records of many partitions can exceed one page. It lives outside React; components read `state` and
 * subscribe to changes.
 */
export class TailSession {
  readonly #ring = new TailRing();
  readonly #listeners = new Set<() => void>();
  readonly #request: TailRequest;
  readonly #closed = new AbortController();
  /** null while merged history is read. */
  #handle: RecordsHandle | null = null;
  /** Where merged history continues. */
  #cursor: string | null = null;
  /** The session starts at or near the log end, so it does not pause between pages. */
  readonly #beginsNearEnd: boolean;
  #state: TailState = { version: 0, status: "opening", records: [], dropped: 0, gaps: [], problem: null };
  #gaps: string[] = [];
  #status: TailState["status"] = "opening";
  #problem: Problem | null = null;
  #granted = pageRecords;
  #flushTimer: ReturnType<typeof setTimeout> | null = null;
  #flushedMs = -Infinity;
  /** The total record count at the last live flush; null before the first. */
  #shownLive: number | null = null;

  constructor(request: TailRequest) {
    this.#beginsNearEnd = request.from === "latest" || request.from.startsWith("-");
    this.#request = request;
    if (request.isMerged) void this.#readPage();
    else this.#follow();
  }

  async #readPage(): Promise<void> {
    const { topic, range, previewBytes, serdes } = this.#request;
    const { signal } = this.#closed;
    const reports: SearchProgress[] = [];
    const found = (records: readonly TailRecord[]) => {
      this.#ring.add(records);
      this.#schedule();
    };
    const progress = (report: SearchProgress) => {
      reports[0] = report;
      this.#cursor = report.next;
    };
    const page = { order: "oldest", cursor: this.#cursor, previewBytes } as const;
    const error = await searchRecords({ topic, filter: "", serdes, ...range }, page, { found, progress }, signal).catch(
      (thrown: unknown) => thrown,
    );
    if (signal.aborted) return;
    const [last] = reports;
    if (last !== undefined && last.skipped > 0)
      this.#addGap(`${plural(last.skipped, "offset was", "offsets were")} skipped because of a corrupt batch.`);
    if (last?.state === "limit") this.#status = "full";
    else if (last?.state !== "done")
      this.#onPageFailed(last?.problem === undefined ? error : new ProblemError(last.problem));
    else if (range.untilMs === undefined) this.#follow();
    else this.#status = "ended";
    this.#schedule();
  }

  /** A search needs every partition. A subscription reads those that are available, but cannot stop at a time. */
  #onPageFailed(error: unknown): void {
    const { title, text: detail } = explain(error ?? new Error("The response ended early."));
    if (this.#request.range.untilMs === undefined) {
      this.#addGap(`From here on, partitions are not merged by time: ${detail}`);
      return this.#follow();
    }
    this.#status = "failed";
    this.#problem = httpProblem({ status: 503, slug: "unreadable", title, detail });
  }

  #follow(): void {
    const { topic, range, from, previewBytes, serdes } = this.#request;
    this.#handle = connection.records(
      {
        topic,
        partition: range.partition,
        from: this.#cursor ?? from,
        previewBytes,
        serdes,
        isolation: range.isolation ?? "committed",
        credit: { records: pageRecords, bytes: pageBytes },
      },
      {
        records: (records, bytes) => this.#onRecords(records, bytes),
        caughtUp: () => this.#onCaughtUp(),
        gap: (gap) => this.#onGap(gap),
        opened: () => {
          if (this.#status === "opening") this.#status = "reading";
          this.#schedule();
        },
        failed: (problem) => {
          this.#status = "failed";
          this.#problem = problem;
          this.#schedule();
        },
      },
    );
  }

  get state(): TailState {
    return this.#state;
  }

  /** Undefined if the record is not in the buffer. */
  record(key: string): TailRecord | undefined {
    return this.#ring.get(key);
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** The next page of history. */
  more(): void {
    if (this.#status !== "full") return;
    if (this.#handle === null) void this.#readPage();
    else this.#grant(pageRecords, pageBytes);
    this.#status = "reading";
    this.#schedule();
  }

  close(): void {
    this.#closed.abort();
    this.#handle?.close();
    if (this.#flushTimer !== null) clearTimeout(this.#flushTimer);
    this.#listeners.clear();
  }

  #grant(records: number, bytes: number): void {
    this.#granted += records;
    this.#handle?.credit(records, bytes);
  }

  #onRecords(records: readonly TailRecord[], bytes: number): void {
    this.#ring.add(records);
    this.#granted -= records.length;
    // A live tail replenishes its credit. History waits for the user to request the next page.
    if (this.#status === "live" || this.#beginsNearEnd) this.#grant(records.length, bytes);
    else if (this.#granted <= 0) this.#status = "full";
    this.#schedule();
  }

  #addGap(text: string): void {
    this.#gaps = [...this.#gaps, text].slice(-gapsMax);
  }

  #onGap(gap: RecordsGap): void {
    this.#addGap(describeGap(gap));
    if (gap.reason === "truncated" || gap.reason === "topic_recreated") this.#ring.truncate(gap.partition, gap.to);
    this.#schedule();
  }

  #onCaughtUp(): void {
    if (this.#status !== "live" && this.#granted < pageRecords)
      this.#grant(pageRecords - Math.max(0, this.#granted), pageBytes);
    this.#status = "live";
    this.#schedule();
  }

  #schedule(): void {
    // A live record that follows a pause is shown at once. History waits, so that its partitions are merged by time.
    const waitMs = this.#status === "live" ? this.#flushedMs + flushEveryMs - performance.now() : flushEveryMs;
    this.#flushTimer ??= setTimeout(
      () => {
        this.#flushTimer = null;
        this.#flushedMs = performance.now();
        requestAnimationFrame(() => this.#flush());
      },
      Math.max(0, waitMs),
    );
  }

  #flush(): void {
    // Records that were already shown live keep their order.
    this.#ring.mergeByTime(this.#shownLive === null ? 0 : Math.max(0, this.#shownLive - this.#ring.dropped));
    if (this.#status === "live") this.#shownLive = this.#ring.items.length + this.#ring.dropped;
    this.#state = {
      version: this.#state.version + 1,
      status: this.#status,
      records: [...this.#ring.items],
      dropped: this.#ring.dropped,
      gaps: this.#gaps,
      problem: this.#problem,
    };
    for (const listener of this.#listeners) listener();
  }
}
