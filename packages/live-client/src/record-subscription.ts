/**
 * A page's subscription to records, as in `connect().subscribe("orders", handler)`. It passes the server's frames to
 * the handler, one batch at a time and in order, across any number of reconnects.
 *
 * The server remembers nothing about a lost connection, so the subscription keeps the positions. It has two sets,
 * because a handler can be asynchronous, and batches queue behind it:
 *
 *     offsets      ... 39 40 | 41 42 43 | 44 ...
 *                  processed ^          ^ received
 *
 * After a lost connection, the queued batches are dropped and the subscription resumes from `processed`, so no record
 * is skipped. When an SSE stream is merely replaced, as for a new subscription, the queue continues and it resumes from
 * `received`, so no record is repeated. The credit that it grants the server bounds the queue.
 *
 * Gaps, `caught_up` and errors pass through the same queue as records. The handler therefore learns that it has caught
 * up only after it has processed every record before that point.
 */
import {
  type ClientFrame,
  type CaughtUpFrame,
  type Cursor,
  type GapFrame,
  mergeCursor,
  parseCursor,
  type Problem,
  type SubbedFrame,
  type SubId,
} from "@vitrine/api";
import type { SubscriptionFrame } from "./live-connection.ts";
import type { RecordsRequest } from "./live-types.ts";
import { Subscription, wirePositions } from "./subscription.ts";

export class RecordSubscription extends Subscription<RecordsRequest> {
  readonly afterFailure = "the cursor remains before that batch";
  /** Like `processed`, including the batches that still wait for the handler. */
  #received = new Map<string, Cursor>();
  #subFrame: ClientFrame | undefined;

  /** The frame that starts the subscription on a new connection, after the last processed batch. */
  subFrame(id: SubId): ClientFrame {
    const { partitions } = this.request;
    this.#received = new Map(this.processed);
    this.#subFrame = {
      ...this.restart(id),
      ...(partitions === undefined ? {} : { partitions: [...partitions] }),
    };
    return this.continuation();
  }

  /**
   * The `sub` frame that continues after the frames received so far. Once the server has stated where each topic
   * begins, those positions replace the original `from`: a second "latest" would skip what was written in between.
   */
  continuation(): ClientFrame {
    this.carryOver();
    const { topics, from: first } = this.request;
    const from = this.#received.size < topics.length ? first : wirePositions(topics, this.cursors(this.#received));
    return { ...this.#subFrame, ...(from === undefined ? {} : { from }) } as ClientFrame;
  }

  override positionOf(topic: string, text: string): Cursor | null {
    const next = super.positionOf(topic, text);
    this.advance(topic, next, this.#received);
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
    this.learnTopicIds(frame.topic_ids);
    const logStarts = new Map(this.#perTopic(frame.log_start));
    const withEarlier = new Set<string>();
    for (const [topic, text] of this.#perTopic(frame.start)) {
      const start = super.positionOf(topic, text);
      if (start === null) continue;
      for (const cursors of [this.processed, this.#received])
        cursors.set(topic, mergeCursor(start, cursors.get(topic) ?? start));
      const logStart = parseCursor(logStarts.get(topic) ?? "");
      for (const [partition, { offset }] of logStart ?? []) this.handlers.logStart?.(partition, offset);
      for (const [partition, { offset }] of start)
        if (offset > (logStart?.get(partition)?.offset ?? 0)) withEarlier.add(topic);
    }
    this.restorePause();
    this.handlers.opened?.(this.cursors(), withEarlier, new Map(Object.entries(frame.key_ids ?? {})));
  }

  #onGap(frame: GapFrame): void {
    const gap = this.readGap(frame);
    const next = this.positionOf(gap.topic, frame.next ?? "");
    this.queue.add(async (isCurrent) => {
      await this.handlers.gap?.(gap);
      if (isCurrent()) this.advance(gap.topic, next);
    });
  }

  #onCaughtUp(frame: CaughtUpFrame): void {
    const topic = this.topicOf(frame);
    const next = this.positionOf(topic, frame.next);
    this.queue.add(async () => {
      this.advance(topic, next);
      await this.handlers.caughtUp?.(topic);
    });
    this.onCaughtUp(topic);
  }

  /** A frame has a plain value if the subscription has one topic, and otherwise an object by topic. */
  #perTopic(value: string | Record<string, string> | undefined): [string, string][] {
    if (value === undefined) return [];
    return typeof value === "string" ? [[this.request.topics[0]!, value]] : Object.entries(value);
  }
}
