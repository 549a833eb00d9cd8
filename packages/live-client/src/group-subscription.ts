import type { ClientFrame, Cursor, Problem, SubId } from "@vitrine/api";
import { objectOf, ownValue } from "@vitrine/core";
import { definedFields } from "./defined-fields.ts";
import type { SubscriptionFrame } from "./live-connection.ts";
import type { LiveSocket } from "./live-socket.ts";
import type { GroupHandle, GroupHandlers, GroupRequest } from "./live-types.ts";
import { Subscription, wirePositions } from "./subscription.ts";
import type { RecordBatch } from "./tail-record.ts";

/** The minimum interval between acknowledgements. A revocation is acknowledged immediately. */
const ACK_MS = 1_000;

/** Subscribes as a group member. Delivery starts once connected and assigned partitions. */
export function joinGroup(socket: LiveSocket, request: GroupRequest, handlers: GroupHandlers): GroupHandle {
  return socket.addReader((channel) => new GroupSubscription(request, handlers, channel));
}

/**
 * A subscription as a consumer group member. Batches are processed sequentially. Processed records are acknowledged in
 * the background, and always before partitions are released. After a reconnect, consumption resumes at the position
 * that the group provides.
 */
class GroupSubscription extends Subscription<GroupRequest, GroupHandlers> {
  readonly afterFailure = "the member leaves the group, and the batch is redelivered to another member";
  /** The last position that the handlers got in each partition, on any connection. */
  readonly #seen = new Map<string, Cursor>();
  #ackTimer: ReturnType<typeof setTimeout> | null = null;
  /** Until the server has accepted it, an error is about the subscription itself. */
  #isConfirmed = false;
  /** After a restart of the server, the group would wait for this member until its session expires. */
  #memberId: string | undefined;

  subFrame(id: SubId): ClientFrame {
    this.processed.clear();
    this.#stopTimer();
    this.#isConfirmed = false;
    const { group, member, assignor, commit, from, graceMs, temporary } = this.request;
    const replaces = this.channel.offers?.("replaces") ? this.#memberId : undefined;
    return {
      ...this.restart(id),
      group,
      ...definedFields({ member, replaces, assignor, commit, from, grace_ms: graceMs, temporary }),
    };
  }

  onFrame(frame: SubscriptionFrame): void {
    switch (frame.t) {
      case "subbed":
        this.#isConfirmed = true;
        return this.restorePause();
      case "gap": {
        const gap = this.readGap(frame);
        const next = this.positionOf(gap.topic, frame.next ?? "");
        return this.queue.add(() => {
          this.#see(gap.topic, gap.partition, next, gap.reason === "topic_recreated" ? null : gap.from);
          this.handlers.gap?.(gap);
          // A revocation waits for the ack of these offsets too.
          if (gap.reason === "retention") this.advance(gap.topic, next);
        });
      }
      case "caught_up":
        this.queue.add(() => void this.handlers.caughtUp?.(this.topicOf(frame)));
        return this.onCaughtUp(this.topicOf(frame));
      case "assigned": {
        const { generation, member_id: memberId } = frame;
        this.#memberId = memberId;
        const partitions = objectOf(Object.entries(frame.partitions));
        this.learnTopicIds(frame.topic_ids);
        this.queue.add(() => this.handlers.assigned?.({ partitions, generation, memberId }));
        for (const topic of this.request.topics) if (!ownValue(partitions, topic)?.length) this.onCaughtUp(topic);
        return;
      }
      case "revoking":
        // Queued after the preceding batches, because the ack confirms that all of them are processed.
        this.queue.add(() => this.#ack(true));
        return;
      case "revoked":
        this.queue.add(() => {
          this.#forget(frame.partitions);
          this.handlers.revoked?.(objectOf(Object.entries(frame.partitions)), frame.reason);
        });
        return;
      case "acked":
        this.handlers.committed?.(
          typeof frame.committed === "string" ? frame.committed : objectOf(Object.entries(frame.committed)),
        );
        return;
      default:
        return;
    }
  }

  override onRecords(batch: RecordBatch, chars: number): void {
    this.#isConfirmed = true;
    const { partition, records } = batch;
    const topic = this.topicOf(batch);
    const next = this.positionOf(topic, batch.next);
    if (records[0]) this.queue.add(() => this.#see(topic, partition, next, records[0]!.offset));
    super.onRecords(batch, chars);
  }

  /**
   * Reports a recreated topic that continues at `to`, which is null if the server reports it. The server's gap can be
   * lost with a connection, and a restarted server does not know the earlier topic.
   */
  #see(topic: string, partition: number, next: Cursor | null, to: number | null): void {
    if (next === null) return;
    const last = this.#seen.get(topic)?.get(partition);
    super.advance(topic, next, this.#seen);
    if (to !== null && last?.topic && last.topic !== next.get(partition)?.topic)
      this.handlers.gap?.({ topic, partition, from: last.offset, to, reason: "topic_recreated" });
  }

  /** After a retriable commit failure, the next acknowledgement includes the same offsets. */
  onError(problem: Problem): boolean {
    if (!problem.retriable) this.fail(problem);
    else if (this.#isConfirmed) this.#ackLater();
    else this.#ackTimer = setTimeout(() => this.channel.send(this.subFrame(this.id)), ACK_MS);
    return !problem.retriable;
  }

  override fail(problem: Problem): void {
    this.#stopTimer();
    if (!this.queue.isClosed) this.interrupt(this.request.topics);
    super.fail(problem);
  }

  override close(): void {
    this.#ack(false);
    super.close();
  }

  /**
   * Acknowledges the processed records. With `always`, it sends an ack even if there are none, because the server is
   * waiting for one.
   */
  #ack(always: boolean): void {
    this.#stopTimer();
    if (this.request.commit === "delivered") return;
    if (this.processed.size === 0) {
      if (always) this.channel.send({ t: "ack", id: this.id, commit: false });
      return;
    }
    this.channel.send({ t: "ack", id: this.id, next: wirePositions(this.request.topics, this.cursors()) });
  }

  #ackLater(): void {
    this.#ackTimer ??= setTimeout(() => {
      this.#ackTimer = null;
      if (!this.queue.isClosed) this.#ack(false);
    }, ACK_MS);
  }

  override advance(topic: string, next: Cursor | null): void {
    super.advance(topic, next);
    if (next !== null) this.#ackLater();
  }

  #forget(partitions: Readonly<Record<string, readonly number[]>>): void {
    for (const [topic, gone] of Object.entries(partitions)) {
      const rest = new Map([...(this.processed.get(topic) ?? [])].filter(([partition]) => !gone.includes(partition)));
      if (rest.size === 0) this.processed.delete(topic);
      else this.processed.set(topic, rest);
    }
  }

  #stopTimer(): void {
    if (this.#ackTimer !== null) clearTimeout(this.#ackTimer);
    this.#ackTimer = null;
  }
}
