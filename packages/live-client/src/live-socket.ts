/**
 * The live client for pages and programs: one connection that carries any number of views and record subscriptions, and
 * reconnects automatically to the next gateway. Views resume with the missed events and a fresh snap; record
 * subscriptions resume at their cursors.
 */
import type { ClientFrame, Problem, SubId } from "@vitrine/api";
import { GroupSubscription } from "./group-subscription.ts";
import { LiveConnection, type SubscriptionFrame } from "./live-connection.ts";
import type {
  GroupHandle,
  GroupHandlers,
  GroupRequest,
  LiveSocketOptions,
  LiveStatus,
  RecordsHandle,
  RecordsHandlers,
  RecordsRequest,
  WatchHandlers,
  WatchOptions,
} from "./live-types.ts";
import { RecordSubscription } from "./record-subscription.ts";
import type { SubscriptionChannel } from "./subscription-channel.ts";
import { parseRecordsFrame } from "./tail-record.ts";
import { notifyAll } from "./notify-listeners.ts";
import { isViewFrame, ViewSubscription } from "./view-subscription.ts";

type ReaderSubscription = RecordSubscription | GroupSubscription;

export class LiveSocket {
  readonly #connection: LiveConnection;
  readonly #views = new Map<string, ViewSubscription>();
  readonly #readers = new Set<ReaderSubscription>();
  readonly #byId = new Map<SubId, ViewSubscription | ReaderSubscription>();
  readonly #clockListeners = new Set<(serverTs: number) => void>();
  /** Renewing a token can replace the connection at any time, which must not repeat the batch being processed. */
  readonly #finishesBatches: boolean;
  #lastId = 0;
  #ages: Readonly<Record<string, number>> = {};

  /** `onFrame` gets the responses to requests that are sent on `connection`, among other frames. */
  constructor(options: LiveSocketOptions, onFrame?: (frame: SubscriptionFrame) => void) {
    this.#finishesBatches = options.tokens !== undefined;
    this.#connection = new LiveConnection(options, {
      welcomed: () => this.#onWelcome(),
      records: (text, chars) => this.#onRecords(text, chars),
      frame: (frame) => {
        onFrame?.(frame);
        this.#onFrame(frame);
      },
      isWatching: () => this.#views.size > 0,
    });
  }

  get connection(): LiveConnection {
    return this.#connection;
  }

  get status(): LiveStatus {
    return this.#connection.status;
  }

  /** Returns a function that removes the listener. */
  onStatus(listener: (status: LiveStatus) => void): () => void {
    return this.#connection.onStatus(listener);
  }

  /**
   * Reports the server's wall clock every second while a view is watched. Returns a function that removes the listener.
   */
  onClock(listener: (serverTs: number) => void): () => void {
    this.#clockListeners.add(listener);
    return () => this.#clockListeners.delete(listener);
  }

  /** Milliseconds since the last frame, or null before the first. */
  ageMs(): number | null {
    return this.#connection.ageMs();
  }

  /** The age of each node's data, as of the last `onClock` call. */
  ages(): ReadonlyMap<number, number> {
    return new Map(Object.entries(this.#ages).map(([node, ms]) => [Number(node), ms]));
  }

  start(): void {
    this.#connection.start();
  }

  /** Closes the connection without reconnecting, until `start` is called. */
  stop(): void {
    this.#connection.stop();
  }

  /** Reconnects immediately if the state is `waiting` or `refused`. */
  retryNow(): void {
    this.#connection.retryNow();
  }

  /** Watchers of the same view share one subscription. Returns a function that stops watching. */
  watch(view: string, handlers: WatchHandlers, options: WatchOptions = {}): () => void {
    const known = this.#views.get(view);
    const subscription = known ?? new ViewSubscription(view);
    subscription.watchers.set(handlers, options);
    this.#views.set(view, subscription);
    // An additional watcher needs a snapshot, and may change the rate.
    if (known === undefined) this.#subscribe(subscription);
    else this.#resubscribe(subscription);
    return () => this.#unwatch(view, handlers);
  }

  /** Subscribes to records. Delivery starts once connected. */
  records(request: RecordsRequest, handlers: RecordsHandlers): RecordsHandle {
    const subscription = new RecordSubscription(
      request,
      handlers,
      this.#channelOf(() => subscription),
    );
    this.#readers.add(subscription);
    this.#subscribe(subscription);
    return {
      credit: (records, bytes) => subscription.credit(records, bytes),
      seek: (from) => {
        subscription.seek(from);
        // The seek cleared the work queue, which may have held a pending resubscription.
        if (this.#readers.has(subscription) && !this.#byId.has(subscription.id)) this.#subscribe(subscription);
      },
      pause: () => subscription.pause(),
      resume: () => subscription.resume(),
      cursors: () => subscription.cursors(),
      close: () => {
        subscription.close();
        this.#forget(subscription);
      },
    };
  }

  /** Subscribes as a group member. Delivery starts once connected and assigned partitions. */
  group(request: GroupRequest, handlers: GroupHandlers): GroupHandle {
    const subscription = new GroupSubscription(
      request,
      handlers,
      this.#channelOf(() => subscription),
    );
    this.#readers.add(subscription);
    this.#subscribe(subscription);
    return {
      credit: (records, bytes) => subscription.credit(records, bytes),
      pause: () => subscription.pause(),
      resume: () => subscription.resume(),
      close: () => {
        subscription.close();
        this.#forget(subscription);
      },
    };
  }

  /** Pauses the deltas of all views, as for a hidden tab. Events continue. */
  pause(): void {
    if (this.status.paused) return;
    this.#connection.setPaused(true);
    this.#connection.send({ t: "pause" });
  }

  /** Resumes all views. Each gets a new snapshot. */
  resume(): void {
    if (!this.status.paused) return;
    this.#connection.setPaused(false);
    this.#connection.send({ t: "resume" });
  }

  #onRecords(text: string, chars: number): void {
    const id = /^\{"t":"records","id":("(?:[^"\\]|\\.)*"|-?\d+)/.exec(text)?.[1];
    const target = id === undefined ? undefined : this.#byId.get(JSON.parse(id) as SubId);
    if (target !== undefined && !(target instanceof ViewSubscription)) target.onRecords(parseRecordsFrame(text), chars);
  }

  #onFrame(frame: SubscriptionFrame): void {
    switch (frame.t) {
      case "clock":
        this.#ages = frame.ages;
        notifyAll(this.#clockListeners, (listener) => listener(frame.ts));
        return;
      case "error":
        if (frame.id !== undefined) this.#onError(frame.id, frame.problem);
        return;
      case "subbed":
      case "caught_up":
      case "gap":
      case "snap":
      case "delta":
      case "event":
        this.#onSubFrame(frame);
        return;
      case "assigned":
      case "revoking":
      case "revoked":
      case "acked": {
        const target = this.#byId.get(frame.id);
        if (target instanceof GroupSubscription) target.onGroupFrame(frame);
        return;
      }
      case "produced":
      case "jobs":
      case "acknowledged":
        return;
    }
  }

  #onSubFrame(
    frame: Extract<SubscriptionFrame, { t: "subbed" | "caught_up" | "gap" | "snap" | "delta" | "event" }>,
  ): void {
    const target = frame.id === undefined ? undefined : this.#byId.get(frame.id);
    if (target instanceof ViewSubscription) {
      if (isViewFrame(frame) && !target.take(frame)) this.#resubscribe(target);
    } else if (target !== undefined) {
      if (frame.t === "subbed") target.onSubbed(frame);
      else if (frame.t === "gap") target.onGap(frame);
      else if (frame.t === "caught_up") target.onCaughtUp(frame);
    }
  }

  #onWelcome(): void {
    this.#byId.clear();
    for (const view of this.#views.values()) this.#subscribe(view);
    for (const reader of this.#readers)
      if (this.#finishesBatches && reader instanceof RecordSubscription)
        reader.queue.add(() => this.#subscribe(reader));
      else this.#subscribe(reader);
    if (this.status.paused) this.#connection.send({ t: "pause" });
  }

  #onError(id: SubId, problem: Problem): void {
    const target = this.#byId.get(id);
    if (target instanceof GroupSubscription && problem.retriable) {
      // A retriable commit failure does not end the subscription.
      target.onReject(problem);
      return;
    }
    this.#byId.delete(id);
    if (target instanceof ViewSubscription) {
      this.#views.delete(target.view);
      notifyAll(target.watchers.keys(), (watcher) => watcher.failed?.(problem));
    } else if (target !== undefined) {
      this.#readers.delete(target);
      target.fail(problem);
    }
  }

  #subscribe(subscription: ViewSubscription | ReaderSubscription): void {
    if (!this.#connection.isWelcomed) return;
    const id = ++this.#lastId;
    const frame = subscription.subFrame(id);
    this.#byId.set(id, subscription);
    this.#connection.send(frame);
  }

  #resubscribe(subscription: ViewSubscription): void {
    if (!this.#connection.isWelcomed) return;
    this.#byId.delete(subscription.id);
    this.#connection.send({ t: "unsub", id: subscription.id });
    this.#subscribe(subscription);
    if (this.status.paused) this.#connection.send({ t: "pause", id: subscription.id });
  }

  #unwatch(view: string, handlers: WatchHandlers): void {
    const subscription = this.#views.get(view);
    if (subscription === undefined || !subscription.watchers.delete(handlers) || subscription.watchers.size > 0) return;
    this.#views.delete(view);
    this.#sendTo(subscription, { t: "unsub", id: subscription.id });
    this.#byId.delete(subscription.id);
  }

  #channelOf(reader: () => ReaderSubscription): SubscriptionChannel {
    return { send: (frame) => this.#sendTo(reader(), frame), ended: () => this.#forget(reader()) };
  }

  #forget(reader: ReaderSubscription): void {
    this.#readers.delete(reader);
    this.#byId.delete(reader.id);
  }

  /** Drops the frame unless the subscription is active on the current connection. */
  #sendTo(subscription: ViewSubscription | ReaderSubscription, frame: ClientFrame): void {
    if (this.#byId.get(subscription.id) === subscription) this.#connection.send(frame);
  }
}
