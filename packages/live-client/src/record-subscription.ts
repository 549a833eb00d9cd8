import {
  type ClientFrame,
  type CaughtUpFrame,
  type Cursor,
  formatCursor,
  type GapFrame,
  mergeCursor,
  type SubbedFrame,
  type SubId,
} from "@vitrine/api";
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
    return new Map([...this.#cursors].map(([topic, cursor]) => [topic, formatCursor(cursor)]));
  }

  subFrame(id: SubId): ClientFrame {
    this.#expectedGen = null;
    const { partitions, sampleRate } = this.#request;
    const from = this.#resumeFrom();
    return {
      ...this.restart(id),
      ...(partitions === undefined ? {} : { partitions: [...partitions] }),
      ...(from === undefined ? {} : { from }),
      ...(sampleRate === undefined ? {} : { mode: "sample" as const, max_rate: sampleRate }),
    };
  }

  /** Initializes the cursors from the start positions, and reapplies a pause. */
  onSubbed(frame: SubbedFrame): void {
    this.topicIds.learn(frame.topic_ids);
    for (const [topic, text] of this.#perTopic(frame.start)) {
      const start = this.topicIds.read(topic, text);
      const held = this.#cursors.get(topic);
      if (start !== null) this.#cursors.set(topic, held === undefined ? start : mergeCursor(start, held));
    }
    this.restorePause();
    this.#handlers.opened?.(this.cursors());
  }

  override onRecords(batch: RecordBatch, chars: number): void {
    if (batch.gen === this.#expectedGen) super.onRecords(batch, chars);
  }

  onGap(frame: GapFrame): void {
    if ((frame.gen ?? null) !== this.#expectedGen) return;
    const topic = frame.topic ?? this.#request.topics[0]!;
    const { p = 0, from = 0, to = 0, reason } = frame;
    this.topicIds.follow(topic, frame.topic_id);
    const next = frame.next === undefined ? null : this.topicIds.read(topic, frame.next);
    this.queue.add(() => {
      this.#handlers.gap?.({ topic, partition: p, from, to, reason });
      this.advance(topic, next);
    });
  }

  onCaughtUp(frame: CaughtUpFrame): void {
    if ((frame.gen ?? null) !== this.#expectedGen) return;
    const topic = frame.topic ?? this.#request.topics[0]!;
    const next = this.topicIds.read(topic, frame.next);
    this.queue.add(() => {
      this.advance(topic, next);
      this.#handlers.caughtUp?.(topic);
    });
  }

  seek(from: string): void {
    this.queue.restart();
    this.#gen++;
    this.#expectedGen = this.#gen;
    this.#from = from;
    this.#cursors.clear();
    this.#channel.send({ t: "seek", id: this.id, from, gen: this.#gen });
  }

  #resumeFrom(): RecordsRequest["from"] {
    const cursors = this.cursors();
    if (cursors.size < this.#request.topics.length) return this.#from;
    return this.#request.topics.length === 1 ? cursors.get(this.#request.topics[0]!) : Object.fromEntries(cursors);
  }

  #perTopic(value: string | Record<string, string> | undefined): [string, string][] {
    if (value === undefined) return [];
    return typeof value === "string" ? [[this.#request.topics[0]!, value]] : Object.entries(value);
  }

  advance(topic: string, next: Cursor | null): void {
    if (next !== null) this.#cursors.set(topic, mergeCursor(this.#cursors.get(topic) ?? new Map(), next));
  }
}
