import { clientProblem, type Problem, type TopicSerdes } from "@vitrine/api";
import { ProblemError, type RecordsGap } from "@vitrine/live-client";
import { explain } from "../rest/problem-error.ts";
import { type SearchProgress, type SearchRange, searchRecords } from "../rest/search-records.ts";
import { plural } from "../format/numbers.ts";
import { connection, describeGap } from "./connection.ts";
import type { RecordsHandle } from "./connection.ts";
import { type Availability, includesAny, type Partitions, startOf, unreadPartitions } from "./tail-partitions.ts";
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
  /** A subscription has lost its connection, or one of its partitions is unavailable. */
  readonly isInterrupted?: boolean;
  readonly records: readonly TailRecord[];
  readonly dropped: number;
  /** Records that were received, and then removed from the log by a truncation or with their topic. */
  readonly truncatedCount: number;
  /** The session has moved on to a new topic of the same name. */
  readonly isRecreated: boolean;
  readonly gaps: readonly string[];
  readonly problem: Problem | null;
}

export const OPENING: TailState = {
  version: 0,
  status: "opening",
  records: [],
  dropped: 0,
  truncatedCount: 0,
  isRecreated: false,
  gaps: [],
  problem: null,
};

/** One subscription. Partitions that had no leader at the start get their own, so the others are not interrupted. */
interface Reader {
  readonly partitions: Partitions;
  readonly handle: RecordsHandle;
  status: "opening" | "reading" | "live";
  isCurrent?: boolean;
  /** The remaining credit in records. */
  granted: number;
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
  /** Ends the search for a page of merged history. */
  #search = new AbortController();
  /** The partitions of that search. */
  #searched: Partitions = null;
  /** null while merged history is read. */
  #readers: Reader[] | null = null;
  #isClosed = false;
  #availability: Availability = { count: 0, leaderless: [] };
  /** Where merged history continues. */
  #cursor: string | null = null;
  /** The session starts at or near the log end, so it does not pause between pages. */
  readonly #beginsNearEnd: boolean;
  #state = OPENING;
  readonly #truncated = new WeakSet<TailRecord>();
  #truncatedCount = 0;
  #isRecreated = false;
  #gaps: string[] = [];
  #status: TailState["status"] = "opening";
  #problem: Problem | null = null;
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

  /** Omits the partitions without a leader, and adds them when they have one. Loaded records are retained. */
  setAvailability(availability: Availability): void {
    this.#availability = availability;
    if (this.#isClosed || this.#status === "failed") return;
    if (this.#readers !== null) return this.#follow();
    const { partition } = this.#request.range;
    const isWaiting = this.#status === "opening" || this.#status === "reading";
    const hasReturned = unreadPartitions(partition, availability, [this.#searched])?.length !== 0;
    if (!hasReturned && !(isWaiting && includesAny(this.#searched, availability.leaderless))) return;
    if (hasReturned) this.#cursor = null;
    this.#status = "reading";
    this.#schedule();
    void this.#readPage();
  }

  async #readPage(): Promise<void> {
    const { topic, range, previewBytes, serdes } = this.#request;
    this.#search.abort();
    const { signal } = (this.#search = new AbortController());
    const partitions = unreadPartitions(range.partition, this.#availability, []);
    const isPartial = range.partition === null ? partitions !== null : partitions?.length === 0;
    if (isPartial && range.untilMs === undefined) {
      if (range.partition === null) this.#addGap("From here on, partitions are not merged by time.");
      return this.#follow();
    }
    this.#searched = partitions;
    if (partitions?.length === 0) return;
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
    const search = { topic, filter: "", serdes, ...range, ...(partitions && { partitions }) };
    const error = await searchRecords(search, page, { found, progress }, signal).catch((thrown: unknown) => thrown);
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
    this.#problem = clientProblem("unreadable", detail, { title });
  }

  /** Subscribes to the partitions that have a leader and no subscription. */
  #follow(): void {
    // A subscription cannot open without every leader. Once it is open, it waits for a lost one and reads the others.
    const isBlocked = ({ status, partitions }: Reader) =>
      status === "opening" && includesAny(partitions, this.#availability.leaderless);
    for (const reader of this.#readers ?? []) if (isBlocked(reader)) reader.handle.close();
    this.#readers = (this.#readers ?? []).filter((reader) => !isBlocked(reader));
    const read = this.#readers.map(({ partitions }) => partitions);
    const partitions = unreadPartitions(this.#request.range.partition, this.#availability, read);
    if (partitions?.length !== 0) this.#readers.push(this.#subscribeTo(partitions));
  }

  #subscribeTo(partitions: Partitions): Reader {
    const { topic, range, from, previewBytes, serdes } = this.#request;
    const handle = connection.records(
      {
        topic,
        partitions,
        from: startOf(this.#cursor ?? from, partitions),
        previewBytes,
        serdes,
        isolation: range.isolation ?? "committed",
        credit: { records: pageRecords, bytes: pageBytes },
      },
      {
        records: (records, bytes) => this.#onRecords(reader, records, bytes),
        caughtUp: () => this.#onCaughtUp(reader),
        current: (isCurrent) => {
          if (isCurrent !== reader.isCurrent) this.#schedule();
          reader.isCurrent = isCurrent;
        },
        gap: (gap) => this.#onGap(gap),
        opened: () => {
          if (reader.status === "opening") reader.status = "reading";
          if (this.#status === "opening") this.#status = "reading";
          this.#schedule();
        },
        failed: (problem) => {
          for (const other of this.#readers ?? []) if (other !== reader) other.handle.close();
          this.#status = "failed";
          this.#problem = problem;
          this.#schedule();
        },
      },
    );
    const reader: Reader = { partitions, handle, status: "opening", granted: pageRecords };
    return reader;
  }

  get state(): TailState {
    return this.#state;
  }

  /** Undefined if the record is not in the buffer. */
  record(key: string): TailRecord | undefined {
    return this.#ring.get(key);
  }

  /** Whether a record of an earlier state has since been removed by a truncation or with its topic. */
  wasTruncated(record: TailRecord): boolean {
    return this.#truncated.has(record);
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** The next page of history. */
  more(): void {
    if (this.#status !== "full") return;
    if (this.#readers === null) void this.#readPage();
    else for (const reader of this.#readers) if (reader.granted <= 0) this.#grant(reader, pageRecords, pageBytes);
    this.#status = "reading";
    this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#search.abort();
    for (const { handle } of this.#readers ?? []) handle.close();
    if (this.#flushTimer !== null) clearTimeout(this.#flushTimer);
    this.#listeners.clear();
  }

  #grant(reader: Reader, records: number, bytes: number): void {
    reader.granted += records;
    reader.handle.credit(records, bytes);
  }

  #onRecords(reader: Reader, records: readonly TailRecord[], bytes: number): void {
    this.#ring.add(records);
    reader.granted -= records.length;
    // A live tail replenishes its credit. History waits for the user to request the next page.
    if (reader.status === "live" || this.#beginsNearEnd) this.#grant(reader, records.length, bytes);
    else if (reader.granted <= 0) this.#status = "full";
    // A page of long previews exceeds the byte credit.
    else this.#grant(reader, 0, bytes);
    this.#schedule();
  }

  #addGap(text: string): void {
    this.#gaps = [...this.#gaps, text].slice(-gapsMax);
  }

  #onGap(gap: RecordsGap): void {
    this.#addGap(describeGap(gap));
    this.#isRecreated ||= gap.reason === "topic_recreated";
    if (gap.reason === "truncated" || gap.reason === "topic_recreated") {
      const removed = this.#ring.truncate(gap.partition, gap.to);
      for (const record of removed) this.#truncated.add(record);
      this.#truncatedCount += removed.length;
    }
    this.#schedule();
  }

  #onCaughtUp(reader: Reader): void {
    if (reader.status !== "live" && reader.granted < pageRecords)
      this.#grant(reader, pageRecords - Math.max(0, reader.granted), pageBytes);
    reader.status = "live";
    if (this.#readers?.every(({ status }) => status !== "reading") === true) this.#status = "live";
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
      isInterrupted: this.#readers?.some(({ isCurrent }) => isCurrent === false) === true,
      records: [...this.#ring.items],
      dropped: this.#ring.dropped,
      truncatedCount: this.#truncatedCount,
      isRecreated: this.#isRecreated,
      gaps: this.#gaps,
      problem: this.#problem,
    };
    for (const listener of this.#listeners) listener();
  }
}
