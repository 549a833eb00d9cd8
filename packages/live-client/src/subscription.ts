import type { ClientFrame, Cursor, Problem, SubId } from "@vitrine/api";
import { CreditAccount } from "./credit-account.ts";
import { definedFields } from "./defined-fields.ts";
import type { SubscriptionFrame } from "./live-connection.ts";
import type { GroupHandlers, GroupRequest, RecordsHandlers, RecordsRequest } from "./live-types.ts";
import { handlerFailed } from "./problem-error.ts";
import type { SubscriptionChannel } from "./subscription-channel.ts";
import type { RecordBatch } from "./tail-record.ts";
import { TopicIds } from "./topic-ids.ts";
import { WorkQueue } from "./work-queue.ts";

type Handlers = Pick<RecordsHandlers | GroupHandlers, "records" | "failed">;

/** The base of record and group subscriptions: sequential processing, credit and pausing. */
export abstract class Subscription {
  id: SubId = 0;
  readonly topicIds = new TopicIds();
  readonly queue: WorkQueue;
  readonly #request: RecordsRequest | GroupRequest;
  readonly #handlers: Handlers;
  readonly #channel: SubscriptionChannel;
  readonly #credit: CreditAccount;
  #paused = false;

  /** `afterFailure` is the part of the error message that states what happens to a batch whose handler throws. */
  constructor(
    request: RecordsRequest | GroupRequest,
    handlers: Handlers,
    channel: SubscriptionChannel,
    afterFailure: string,
  ) {
    this.#request = request;
    this.#handlers = handlers;
    this.#channel = channel;
    this.#credit = new CreditAccount(request);
    this.queue = new WorkQueue((error) => {
      channel.send({ t: "unsub", id: this.id });
      channel.ended();
      this.fail(handlerFailed(error, afterFailure));
    });
  }

  /** Everything before `next` has been processed. */
  abstract advance(topic: string, next: Cursor | null): void;

  /** Parses the position in a frame that has just arrived. */
  positionOf(topic: string, text: string): Cursor | null {
    return this.topicIds.read(topic, text);
  }

  abstract subFrame(id: SubId): ClientFrame;

  /** Takes a frame other than `records` and `error`. */
  abstract onFrame(frame: SubscriptionFrame): void;

  /** Returns whether the error ends the subscription. */
  abstract onError(problem: Problem): boolean;

  /** Starts over on a new connection, and returns the common fields of the `sub` frame. */
  restart(id: SubId) {
    this.id = id;
    this.queue.restart();
    this.#credit.restart();
    const { topics, isolation, maxWaitMs, preview, valueFormat, serdes, filter } = this.#request;
    return {
      t: "sub" as const,
      id,
      topics: [...topics],
      credit: { ...this.#credit.window },
      ...definedFields({ isolation, max_wait_ms: maxWaitMs, preview, value_format: valueFormat, serdes, filter }),
    };
  }

  /** A pause must be sent again on a new connection. */
  restorePause(): void {
    if (this.#paused) this.pause();
  }

  onRecords(batch: RecordBatch, chars: number): void {
    const topic = batch.topic ?? this.#request.topics[0]!;
    const { partition, records, highWatermark, lag } = batch;
    const next = this.positionOf(topic, batch.next);
    this.queue.add(async (isCurrent) => {
      await this.#handlers.records({ topic, partition, records, next, highWatermark, lag, bytes: chars });
      if (!isCurrent()) return;
      this.advance(topic, next);
      const due = this.#credit.processed(records.length, chars);
      if (due !== null) this.credit(due.records, due.bytes);
    });
  }

  fail(problem: Problem): void {
    if (!this.queue.isClosed) this.#handlers.failed?.(problem);
    this.queue.close();
  }

  credit(records: number, bytes: number): void {
    this.#channel.send({ t: "credit", id: this.id, records, bytes });
  }

  pause(): void {
    this.#paused = true;
    this.#channel.send({ t: "pause", id: this.id });
  }

  resume(): void {
    this.#paused = false;
    this.#channel.send({ t: "resume", id: this.id });
  }

  close(): void {
    this.queue.close();
    this.#channel.send({ t: "unsub", id: this.id });
    this.#channel.ended();
  }
}
