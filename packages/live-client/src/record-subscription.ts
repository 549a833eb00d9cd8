import {
  type ClientFrame,
  type CaughtUpFrame,
  type Cursor,
  formatCursor,
  type GapFrame,
  mergeCursor,
  parseCursor,
  type Problem,
  type SubbedFrame,
  type SubId,
} from "@vitrine/api";
import type { SubscriptionFrame } from "./live-connection.ts";
import type { RecordsHandlers, RecordsRequest } from "./live-types.ts";
import type { SubscriptionChannel } from "./subscription-channel.ts";
import { Subscription } from "./subscription.ts";
import type { RecordBatch } from "./tail-record.ts";

/**
 * One record subscription. Its cursor advances after a batch is processed, so a reconnect resumes at the first
 * unprocessed record. The granted credit window bounds the queued batches.
 */
export class RecordSubscription extends Subscription {
  readonly #request: RecordsRequest;
  readonly #handlers: RecordsHandlers;
  readonly #channel: SubscriptionChannel;
  readonly #cursors = new Map<string, Cursor>();
  /** Like `#cursors`, including the batches that still wait for the handler. */
  #received = new Map<string, Cursor>();
  #subFrame: ClientFrame | undefined;
  #from: RecordsRequest["from"];
  #gen = 0;
  /** The `gen` expected in frames, or null if there has been no seek on this connection. */
  #expectedGen: number | null = null;

  constructor(request: RecordsRequest, handlers: RecordsHandlers, channel: SubscriptionChannel) {
    super(request, handlers, channel, "the cursor remains before that batch");
    this.#request = request;
    this.#handlers = handlers;
    this.#channel = channel;
    this.#from = request.from;
  }

  cursors(): ReadonlyMap<string, string> {
    return formatted(this.#cursors);
  }

  subFrame(id: SubId): ClientFrame {
    const { partitions, sampleRate } = this.#request;
    this.#received = new Map(this.#cursors);
    this.#subFrame = {
      ...this.restart(id),
      ...(partitions === undefined ? {} : { partitions: [...partitions] }),
      ...(sampleRate === undefined ? {} : { mode: "sample" as const, max_rate: sampleRate }),
    };
    return this.continuation();
  }

  /** The `sub` frame that continues after the frames received so far. */
  continuation(): ClientFrame {
    this.#expectedGen = null;
    const { topics } = this.#request;
    const cursors = formatted(this.#received);
    const resumed = topics.length === 1 ? cursors.get(topics[0]!) : Object.fromEntries(cursors);
    const from = cursors.size < topics.length ? this.#from : resumed;
    return { ...this.#subFrame, ...(from === undefined ? {} : { from }) } as ClientFrame;
  }

  override positionOf(topic: string, text: string): Cursor | null {
    const next = super.positionOf(topic, text);
    if (next !== null) this.#received.set(topic, mergeCursor(this.#received.get(topic) ?? new Map(), next));
    return next;
  }

  onFrame(frame: SubscriptionFrame): void {
    if (frame.t === "subbed") this.#onSubbed(frame);
    else if (frame.t === "gap") this.#onGap(frame);
    else if (frame.t === "caught_up") this.#onCaughtUp(frame);
  }

  /** The batches that came before the error are processed first, so that a retry repeats none of them. */
  onError(problem: Problem): boolean {
    this.queue.add(() => this.fail(problem));
    return true;
  }

  /** Initializes the cursors from the start positions, and reapplies a pause. */
  #onSubbed(frame: SubbedFrame): void {
    this.topicIds.learn(frame.topic_ids);
    const logStarts = new Map(this.#perTopic(frame.log_start));
    const withEarlier = new Set<string>();
    for (const [topic, text] of this.#perTopic(frame.start)) {
      const start = this.topicIds.read(topic, text);
      if (start === null) continue;
      for (const cursors of [this.#cursors, this.#received])
        cursors.set(topic, mergeCursor(start, cursors.get(topic) ?? start));
      const logStart = parseCursor(logStarts.get(topic) ?? "");
      for (const [partition, { offset }] of start)
        if (offset > (logStart?.get(partition)?.offset ?? 0)) withEarlier.add(topic);
    }
    this.restorePause();
    this.#handlers.opened?.(this.cursors(), withEarlier, new Map(Object.entries(frame.key_ids ?? {})));
  }

  override onRecords(batch: RecordBatch, chars: number): void {
    if (batch.gen === this.#expectedGen) super.onRecords(batch, chars);
  }

  #onGap(frame: GapFrame): void {
    if ((frame.gen ?? null) !== this.#expectedGen) return;
    const topic = frame.topic ?? this.#request.topics[0]!;
    const { p = 0, from = 0, to = 0, reason } = frame;
    this.topicIds.follow(topic, frame.topic_id);
    const next = frame.next === undefined ? null : this.positionOf(topic, frame.next);
    this.queue.add(async (isCurrent) => {
      await this.#handlers.gap?.({ topic, partition: p, from, to, reason });
      if (isCurrent()) this.advance(topic, next);
    });
  }

  #onCaughtUp(frame: CaughtUpFrame): void {
    if ((frame.gen ?? null) !== this.#expectedGen) return;
    const topic = frame.topic ?? this.#request.topics[0]!;
    const next = this.positionOf(topic, frame.next);
    this.queue.add(async () => {
      this.advance(topic, next);
      await this.#handlers.caughtUp?.(topic);
    });
  }

  seek(from: string): void {
    this.queue.restart();
    this.#gen++;
    this.#expectedGen = this.#gen;
    this.#from = from;
    this.#cursors.clear();
    this.#received.clear();
    this.#channel.send({ t: "seek", id: this.id, from, gen: this.#gen });
  }

  #perTopic(value: string | Record<string, string> | undefined): [string, string][] {
    if (value === undefined) return [];
    return typeof value === "string" ? [[this.#request.topics[0]!, value]] : Object.entries(value);
  }

  advance(topic: string, next: Cursor | null): void {
    if (next !== null) this.#cursors.set(topic, mergeCursor(this.#cursors.get(topic) ?? new Map(), next));
  }
}

function formatted(cursors: ReadonlyMap<string, Cursor>): Map<string, string> {
  return new Map(Array.from(cursors, ([topic, cursor]) => [topic, formatCursor(cursor)]));
}
