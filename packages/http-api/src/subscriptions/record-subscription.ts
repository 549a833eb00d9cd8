import { type Problem, type SeekFrame, type SubRecordsFrame, WS_LIMITS, formatCursor } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import { Admin, EARLIEST, LATEST, type RecordTail, type TailStart } from "@vitrine/kafka-client";
import { ProblemError, rejectRequest } from "@vitrine/operations";
import type { RequestContext } from "../options.ts";
import { RecordFlow, type RecordSocket } from "./record-flow.ts";
import { badFromProblem, parseFrom } from "./tail-start.ts";

/** Log bounds are only for display, so a slow leader is left out. */
const BOUNDS_MS = 1_000;

/** A record subscription: one tail per topic, sharing one credit window. */
export class RecordSubscription extends RecordFlow<SubRecordsFrame> {
  #gen: number | undefined;
  #closed = false;

  /** Throws a ProblemError if the frame is invalid. The tails are opened by `open`. */
  constructor(frame: SubRecordsFrame, socket: RecordSocket, context: RequestContext) {
    super(frame, socket, context);
    if (frame.mode === "sample" && frame.max_rate === undefined) {
      const detail = "mode sample requires max_rate, in records per second";
      rejectRequest({ status: 422, slug: "invalid-frame", title: "Invalid subscription", detail });
    }
    startsOf(frame.topics, frame.from);
  }

  /** Opens the tails and gives the `subbed` frame; records flow after `start`. Rejects with a ProblemError. */
  async open(): Promise<string> {
    const { topics, partitions, mode, max_rate: maxRate = null } = this.frame;
    const starts = startsOf(topics, this.frame.from);
    try {
      for (const topic of topics) {
        if (this.pumps.has(topic)) continue;
        const tail = await this.openTail({ topic, start: starts.get(topic)!, ...(partitions && { partitions }) });
        this.addPump(topic, tail, {
          maxRate: mode === "sample" ? maxRate : null,
          gen: () => this.#gen,
          failed: (problem) => this.#fail(problem),
        });
        if (this.#closed) this.close();
      }
      this.#checkPartitions();
    } catch (error) {
      this.close();
      throw error;
    }
    const bounds = new Map<string, string[]>();
    for (const [topic, { tail }] of this.pumps)
      bounds.set(topic, await Promise.all([EARLIEST, LATEST].map((end) => this.#listOffsets(topic, tail, end))));
    return JSON.stringify({
      t: "subbed",
      id: this.id,
      start: this.#vectors((_topic, tail) => formatCursor(tail.positions())),
      end: this.#vectors((topic) => bounds.get(topic)![1]!),
      log_start: this.#vectors((topic) => bounds.get(topic)![0]!),
      topic_ids: Object.fromEntries(Array.from(this.pumps, ([topic, { tail }]) => [topic, tail.topicId])),
    });
  }

  /** One value for the only topic, else an object by topic. */
  #vectors(of: (topic: string, tail: RecordTail) => string): string | Record<string, string> {
    const pairs = [...this.pumps].map(([topic, { tail }]) => [topic, of(topic, tail)] as const);
    return this.frame.topics.length === 1 ? pairs[0]![1] : Object.fromEntries(pairs);
  }

  /** Lets records flow; resolves when all tails have ended. */
  async start(): Promise<void> {
    await Promise.all(Array.from(this.pumps.values(), (pump) => pump.run()));
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Throws a ProblemError when `from` is no position. */
  seek(frame: SeekFrame): void {
    const starts = startsOf(this.frame.topics, frame.from);
    this.#gen = frame.gen;
    for (const [topic, pump] of this.pumps) pump.seek(starts.get(topic)!);
  }

  close(_grace = false): void {
    this.#closed = true;
    for (const pump of this.pumps.values()) pump.close();
  }

  /** The log start or end offsets of the tail's partitions, as a cursor without epochs. Never rejects. */
  async #listOffsets(name: string, tail: RecordTail, timestamp: number): Promise<string> {
    const { engine } = this.context;
    const topic = engine.topic(name);
    if (topic === undefined) return formatCursor(new Map());
    const { isolation = "committed" } = this.frame;
    const request = { partitions: [...tail.positions().keys()], isolation, timestamp, timeoutMs: BOUNDS_MS };
    const known = [...(await new Admin(engine).listOffsets(topic, request))].filter(([, { offset }]) => offset >= 0);
    return formatCursor(new Map(known.map(([partition, { offset }]) => [partition, { offset, epoch: -1 }])));
  }

  #checkPartitions(): void {
    let partitions = 0;
    for (const pump of this.pumps.values()) partitions += pump.tail.positions().size;
    if (partitions <= WS_LIMITS.partitions) return;
    const detail =
      `the subscription covers ${partitions} partitions, but the limit is ${WS_LIMITS.partitions}; select fewer ` +
      "topics or partitions";
    rejectRequest({ status: 422, slug: "too-many-partitions", title: "Too many partitions", detail });
  }

  #fail(problem: Problem): void {
    if (this.#closed) return;
    this.close();
    this.socket.ended(this.id, problem);
  }
}

/** Where each topic begins. Throws a ProblemError. */
function startsOf(topics: readonly string[], from: SubRecordsFrame["from"]): Map<string, TailStart> {
  const starts = new Map<string, TailStart>();
  for (const topic of topics) {
    const text = typeof from === "object" ? ownValue(from, topic) : from;
    const start = parseFrom(text);
    if (start === null) throw new ProblemError(badFromProblem(text ?? ""));
    starts.set(topic, start);
  }
  return starts;
}
