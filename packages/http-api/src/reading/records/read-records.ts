/**
 * A bounded read: takes records up to its limits or the log end or, in a long poll, until the first one arrives.
 *
 * The records come from one of two sources (RD13). A long poll joins the shared tail if it can, where many readers wait
 * on the same fetches. Any other read, and a long poll that has to leave the tail, fetches for itself with a `LogScan`.
 *
 * - Each partition's `next` is after the records that were returned, and before any that did not fit.
 * - The first record is returned even if it exceeds the byte limit. Otherwise a client could never get past it.
 * - An unavailable partition is listed beside the others' records. The read fails on that account only if it has no
 *   record, and every partition is unavailable.
 * - `upToDate` means that no partition is unavailable, and each was read to an end that covers every record that was
 *   acknowledged before the request (RD14).
 */
import { type Problem, problemOf, throwProblem } from "@vitrine/api";
import type { Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { type LogRecord, recreationGaps, startPositions, type TailStart, unreadable } from "@vitrine/kafka-client";
import { keyLimitOf } from "../../access/key-limit.ts";
import { pollWhileAvailable } from "../availability/watch-availability.ts";
import { Latch } from "../../latch.ts";
import { cursorAt, type GapEvent, ReaderState, type RecordsEvent, type Request } from "../reader/reader-state.ts";
import { runSoon } from "../shared-tail/delivery-queue.ts";
import { KeyHistory } from "../shared-tail/key-history.ts";
import { selectKeys } from "../shared-tail/state/key-index.ts";
import type { LogOffsets } from "../shared-tail/state/partition-buffer.ts";
import { type TailContext, TailMember } from "../shared-tail/tail-member.ts";
import { LogScan, type Page } from "./log-scan.ts";
import type { ReadOptions } from "./read-options.ts";

/** How long to retry resolving the start offsets. It is long enough for an unresponsive leader to be replaced. */
const START_RETRY_TIMEOUT_MS = 5_000;
const UNKNOWN_LOG: LogOffsets = { end: -1, highWatermark: -1, logStart: 0 };

/** `end` is -1 if the leader has not responded. */
interface PartRead extends LogOffsets {
  readonly partition: number;
  readonly records: readonly LogRecord[];
  readonly start: Position;
  readonly next: Position;
}

export interface ReadResult {
  /** In the requested order. */
  readonly parts: readonly PartRead[];
  readonly upToDate: boolean;
  /** Reading started at `to`: the topic was recreated, or the search for the last matching records ended there. */
  readonly gaps: readonly Omit<GapEvent, "type" | "next">[];
  /** Partitions that could not be read. Their positions do not advance. */
  readonly unavailable: readonly { readonly partition: number; readonly problem: Problem }[];
}

/** Reads the records that the caller's key limit and filter allow. */
export async function readForCaller(
  context: TailContext,
  topic: TopicInfo,
  options: ReadOptions,
  signal: AbortSignal,
): Promise<ReadResult> {
  if (!options.reportsAvailability || options.waitMs === 0) return readSelected(context, topic, options, signal);
  const watched = {
    topics: [topic.name],
    readsPartition: (_topic: string, at: number) => options.partitions.includes(at),
  };
  const { result, unavailable } = await pollWhileAvailable(context, watched, (ended) =>
    readSelected(context, topic, options, AbortSignal.any([signal, ended])),
  );
  const added = (unavailable.get(topic.name) ?? [])
    .filter((at) => !result.unavailable.some(({ partition }) => partition === at))
    .map((partition) => ({
      partition,
      problem: problemOf(unreadable(context.engine, topic.name, partition, "refused")),
    }));
  return { ...result, upToDate: result.upToDate && added.length === 0, unavailable: [...result.unavailable, ...added] };
}

async function readSelected(context: TailContext, topic: TopicInfo, options: ReadOptions, signal: AbortSignal) {
  const { partitions, isolation, filter } = options;
  const query = { topic, options, signal, keys: selectKeys(keyLimitOf(context, "READ", topic.name), filter) };
  if (options.waitMs === 0) return readRecords(context.engine, query);
  const ready = new Latch();
  const wake = () => ready.open();
  const owner = { notify: () => runSoon(topic.name, wake), close: wake };
  const member = new TailMember(context, { topic: topic.name, partitions, isolation, filter }, owner);
  signal.addEventListener("abort", wake);
  try {
    return await readRecords(context.engine, query, { member, ready });
  } finally {
    signal.removeEventListener("abort", wake);
    member.close();
  }
}

/** A long poll's access to the shared tail. */
interface LongPoll {
  readonly member: TailMember;
  /** Opens when the member may have something new, or the read is interrupted. */
  readonly ready: Latch;
}

/** Reads one page. `longPoll` is null if the read does not wait. */
export async function readRecords(
  engine: Engine,
  read: Pick<Page, "topic" | "options" | "keys" | "signal">,
  longPoll: LongPoll | null = null,
): Promise<ReadResult> {
  const { topic, options, keys, signal } = read;
  const { partitions, isolation, start } = options;
  // With a key filter, "the last 10" means the last 10 that match, so a search has to find where they begin (TL17).
  const isSearch = keys !== null && start.from === "last";
  const history = isSearch ? await KeyHistory.last(engine, { ...read, partitions, isolation }, start.count) : null;

  const page: Page = { topic, options, keys, signal, start: null, waitUntilMs: 0, count: 0, sizeBytes: 0 };
  const reader = new PageReader(engine, page, history === null ? start : cursorAt(history.positions()), longPoll);
  await reader.read();

  const parts = reader.parts();
  const unavailable = reader.unavailable();
  if (unavailable.length === parts.length && page.count === 0) throwProblem(unavailable[0]!.problem);
  const upToDate = unavailable.length === 0 && reader.isAtEnd();
  return { parts, unavailable, upToDate, gaps: history?.gaps ?? recreationGaps(topic, start, page.start!) };
}

/** Drives a `ReaderState` for one response: takes its events, and performs the I/O that it requests. */
class PageReader {
  readonly #engine: Engine;
  readonly #page: Page;
  readonly #state: ReaderState;
  readonly #longPoll: LongPoll | null;
  readonly #records: ReadonlyMap<number, LogRecord[]>;
  /** Null while the shared tail is the source. A read that has begun to scan does not return to the tail. */
  #scan: LogScan | null = null;

  constructor(engine: Engine, page: Page, start: TailStart, longPoll: LongPoll | null) {
    this.#engine = engine;
    this.#page = page;
    this.#state = new ReaderState(start);
    this.#longPoll = longPoll;
    this.#records = new Map(page.options.partitions.map((partition) => [partition, []]));
  }

  async read(): Promise<void> {
    const page = this.#page;
    const state = this.#state;
    const { signal, options } = page;
    // The first pass opens a source. It runs even if the read is already interrupted, because the result has positions.
    do {
      const event = state.peek();
      const request = state.nextRequest();
      if (event !== null) {
        // Other events, such as a gap, only move the position.
        if (event.type !== "records") state.take();
        else state.take(addRecords(page, event, this.#records.get(event.partition)!));
      } else if (request === null) {
        if (!(await this.#waitAtTail())) break;
      } else if (request.type === "load") {
        if (!(await this.#scan!.load())) break;
        state.completed(null);
      } else {
        await this.#openSource(request);
      }
    } while (!signal.aborted && page.count < options.limit && page.sizeBytes < options.bytes);

    // After an election, a leader's end may be below records that were acknowledged, until its high watermark catches
    // up. A scan confirms the ends when it runs out of records. But if the page fills up exactly at such a stale end,
    // the loop stops before that, and the response would wrongly claim to be up to date (RD14). The shared tail needs
    // no confirmation, because it lists the ends when it admits a reader.
    if (this.#scan?.failures.size === 0 && this.isAtEnd()) await this.#scan.confirmEnds(options.partitions);
  }

  isAtEnd(): boolean {
    const positions = this.#state.positions();
    return this.#page.options.partitions.every((partition) => {
      const log = this.#logOf(partition);
      return log !== null && positions.get(partition)!.offset >= log.end;
    });
  }

  parts(): PartRead[] {
    const positions = this.#state.positions();
    return Array.from(this.#records, ([partition, records]) => ({
      partition,
      records,
      start: this.#page.start!.get(partition)!,
      next: positions.get(partition)!,
      ...(this.#logOf(partition) ?? UNKNOWN_LOG),
    }));
  }

  unavailable(): ReadResult["unavailable"] {
    return Array.from(this.#scan?.failures ?? [], ([partition, why]) => ({ partition, problem: problemOf(why) }));
  }

  /** Opens the first source (`seek`), or a scan that continues where the read has left the shared tail (`resume`). */
  async #openSource({ type, start }: Exclude<Request, { type: "load" }>): Promise<void> {
    const page = this.#page;
    const { topic, options } = page;
    const member = this.#longPoll?.member;
    // Only a scan can stop at an end offset.
    const mayShare = member !== undefined && type === "seek" && options.until === null;
    if (mayShare && (await member.attach(topic, start))) {
      this.#state.completed(member);
    } else {
      member?.takePrivateSlot();
      const { partitions, isolation } = options;
      const query = { topic, partitions, start, isolation, deadline: performance.now() + START_RETRY_TIMEOUT_MS };
      this.#scan = new LogScan(this.#engine, page, await startPositions(this.#engine, query));
      this.#state.completed(this.#scan);
    }
    // A change of source neither moves the page's start nor extends its wait.
    if (page.start !== null) return;
    page.start = new Map(this.#state.positions());
    page.waitUntilMs = performance.now() + options.waitMs;
  }

  /** Called when the shared tail has nothing more for now. Returns false if the read is over. */
  async #waitAtTail(): Promise<boolean> {
    const { member, ready } = this.#longPoll!;
    const leftMs = this.#page.waitUntilMs - performance.now();
    if (this.#page.count === 0 && leftMs > 0) {
      await ready.wait(Math.ceil(leftMs));
      return true;
    }
    if (!member.hasErrors) return false;
    // A partition may be silent only because the tail cannot fetch it, and then the read is not up to date. Leaving the
    // tail makes the read resume with a scan, which finds out which partition is unavailable, and why.
    member.detach();
    return true;
  }

  #logOf(partition: number): LogOffsets | null {
    if (this.#scan === null) return this.#longPoll!.member.logOf(partition);
    return this.#scan.logs.get(partition) ?? null;
  }
}

/** Returns how many of the event's records fit. The first record of a response always does. */
function addRecords(page: Page, { records }: RecordsEvent, to: LogRecord[]): number {
  const before = to.length;
  for (const record of records) {
    // A record that does not fit is counted too, which marks the page as full and ends the read.
    page.sizeBytes += (record.value?.length ?? 0) + (record.key?.length ?? 0);
    if (page.count >= page.options.limit || (page.count > 0 && page.sizeBytes > page.options.bytes)) break;
    to.push(record);
    page.count++;
  }
  return to.length - before;
}
