/**
 * The live client for pages and programs: one connection that carries any number of views and record subscriptions, and
 * reconnects automatically to the next gateway. Views resume with the missed events and a fresh snap; record
 * subscriptions resume at their cursors.
 */
import type { ClientFrame, Problem, SubId, WelcomeFrame } from "@vitrine/api";
import { hasGainedKeys, type ScopeChange } from "./client-activity.ts";
import { LiveConnection, type SubscriptionFrame } from "./live-connection.ts";
import type {
  LiveSocketOptions,
  RecordsHandle,
  RecordsHandlers,
  RecordsRequest,
  WatchHandlers,
  WatchOptions,
} from "./live-types.ts";
import { RecordSubscription } from "./record-subscription.ts";
import type { Subscription, SubscriptionChannel } from "./subscription.ts";
import { parseRecordsFrame } from "./tail-record.ts";
import { notifyAll } from "./notify-listeners.ts";
import { isViewFrame, ViewSubscription } from "./view-subscription.ts";

interface SocketOwner {
  /** Gets the responses to requests that are sent on `connection`, among other frames. */
  frame(frame: SubscriptionFrame): void;
  /** Called before the subscriptions resume. Without a subject, another visitor looks like a token that lost keys. */
  scopeChanged(change: ScopeChange): void;
}

export class LiveSocket extends LiveConnection {
  readonly #views = new Map<string, ViewSubscription>();
  readonly #readers = new Set<Subscription>();
  readonly #byId = new Map<SubId, ViewSubscription | Subscription>();
  readonly #clockListeners = new Set<(serverTs: number, hasOutage: boolean) => void>();
  #lastId = 0;
  #ages: Readonly<Record<string, number>> = {};

  constructor(options: LiveSocketOptions, owner?: SocketOwner) {
    super(options, {
      welcomed: (frame, previous) => this.#onWelcome(previous && scopeChangeOf(previous, frame), owner),
      continuation: (id) => {
        const target = this.#byId.get(id);
        return target instanceof RecordSubscription ? target.continuation() : target?.subFrame(id);
      },
      stalled: (id) => {
        const target = this.#byId.get(id);
        if (target instanceof RecordSubscription) target.interrupt(target.request.topics);
      },
      records: (text, chars) => this.#onRecords(text, chars),
      frame: (frame, text) => {
        owner?.frame(frame);
        this.#onFrame(frame, text);
      },
      lateness: () => {
        for (const reader of this.#readers) reader.onLateness();
      },
      isWatching: () => this.#views.size > 0,
    });
    this.onStatus(({ state }) => {
      if (state !== "live") for (const reader of this.#readers) reader.interrupt(reader.request.topics);
    });
  }

  /**
   * Reports the server's wall clock every second while a view is watched. Returns a function that removes the listener.
   */
  onClock(listener: (serverTs: number, hasOutage: boolean) => void): () => void {
    this.#clockListeners.add(listener);
    return () => this.#clockListeners.delete(listener);
  }

  /** The age of each node's data, as of the last `onClock` call. */
  ages(): ReadonlyMap<number, number> {
    return new Map(Object.entries(this.#ages).map(([node, ms]) => [Number(node), ms]));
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
    return this.addReader((channel) => new RecordSubscription(request, handlers, channel));
  }

  /** For other kinds of record subscriptions, whose code pages load only if they use them. */
  addReader<Reader extends Subscription>(create: (channel: SubscriptionChannel) => Reader): Reader {
    const reader: Reader = create({
      send: (frame) => this.#sendTo(reader, frame),
      ended: () => this.#forget(reader),
      offers: (feature) => this.offers(feature),
      isLate: () => this.isLate,
    });
    this.#readers.add(reader);
    this.#subscribe(reader);
    // Its first frame will be late too.
    if (this.isLate) reader.queue.add(() => reader.onLateness());
    return reader;
  }

  /** Pauses the deltas of all views, as for a hidden tab. Events continue. */
  pause(): void {
    if (this.status.paused) return;
    this.setPaused(true);
    this.send({ t: "pause" });
  }

  /** Resumes all views. Each gets a new snapshot. */
  resume(): void {
    if (!this.status.paused) return;
    this.setPaused(false);
    this.send({ t: "resume" });
  }

  #onRecords(text: string, chars: number): void {
    const id = /^\{"t":"records","id":("(?:[^"\\]|\\.)*"|-?\d+)/.exec(text)?.[1];
    const target = id === undefined ? undefined : this.#byId.get(JSON.parse(id) as SubId);
    if (target !== undefined && !(target instanceof ViewSubscription)) target.onRecords(parseRecordsFrame(text), chars);
  }

  #onFrame(frame: SubscriptionFrame, text: string): void {
    const target = "id" in frame ? this.#byId.get(frame.id!) : undefined;
    if (frame.t === "clock") {
      this.#ages = frame.ages;
      notifyAll(this.#clockListeners, (listener) => listener(frame.ts, frame.outage === true));
    } else if (target === undefined) return;
    else if (frame.t === "error") this.#onError(target, frame.problem);
    else if (target instanceof ViewSubscription) {
      if (isViewFrame(frame) && !target.take(frame)) this.#resubscribe(target);
    } else if (frame.t === "availability") target.onAvailability(frame.topic, frame.unavailable);
    else if (frame.t === "progress") target.onProgress(frame.topic, frame.behind);
    else if (frame.t === "log_start") target.onLogStart(frame.log_start);
    else target.onFrame(frame, text);
  }

  #onWelcome(change: ScopeChange | undefined, owner: SocketOwner | undefined): void {
    const readers = [...this.#readers];
    this.#byId.clear();
    if (change) owner?.scopeChanged(change);
    for (const view of this.#views.values()) this.#subscribe(view);
    // The batch that is being processed must not be delivered again.
    for (const reader of readers)
      if (reader instanceof RecordSubscription) reader.queue.add(() => this.#subscribe(reader));
      else this.#subscribe(reader);
    if (this.status.paused) this.send({ t: "pause" });
  }

  #onError(target: ViewSubscription | Subscription, problem: Problem): void {
    if (target instanceof ViewSubscription) {
      this.#byId.delete(target.id);
      this.#views.delete(target.view);
      notifyAll(target.watchers.keys(), (watcher) => watcher.failed?.(problem));
    } else if (target.onError(problem)) this.#forget(target);
  }

  #subscribe(subscription: ViewSubscription | Subscription): void {
    if (!this.isWelcomed) return;
    const id = ++this.#lastId;
    const frame = subscription.subFrame(id);
    this.#byId.set(id, subscription);
    this.send(frame);
  }

  #resubscribe(subscription: ViewSubscription): void {
    if (!this.isWelcomed) return;
    this.#byId.delete(subscription.id);
    this.send({ t: "unsub", id: subscription.id });
    this.#subscribe(subscription);
    if (this.status.paused) this.send({ t: "pause", id: subscription.id });
  }

  #unwatch(view: string, handlers: WatchHandlers): void {
    const subscription = this.#views.get(view);
    if (subscription === undefined || !subscription.watchers.delete(handlers) || subscription.watchers.size > 0) return;
    this.#views.delete(view);
    this.#sendTo(subscription, { t: "unsub", id: subscription.id });
    this.#byId.delete(subscription.id);
  }

  #forget(reader: Subscription): void {
    this.#readers.delete(reader);
    this.#byId.delete(reader.id);
  }

  /** Drops the frame unless the subscription is active on the current connection. */
  #sendTo(subscription: ViewSubscription | Subscription, frame: ClientFrame): void {
    if (this.#byId.get(subscription.id) === subscription) this.send(frame);
  }
}

function scopeChangeOf(before: WelcomeFrame, now: WelcomeFrame): ScopeChange {
  if (before.caller !== now.caller) return "user";
  if (before.key_ids && hasGainedKeys(now.key_ids, before.key_ids)) return "lostKeys";
  // An empty list is that of a token whose grants have no key limits.
  const [earlier, ids] = [before, now].map((frame) => frame.key_ids ?? frame.subject_key_ids);
  return hasGainedKeys(ids, earlier) || (!earlier?.length && ids?.length) ? "narrowed" : "reconnect";
}
