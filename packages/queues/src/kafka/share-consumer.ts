/** The share consumer of one queue and principal: its membership, its sessions and their lifetime (QK3, QK4). */
import { type Acknowledgement, type OpenJob, throwProblem } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, isRetriable, waitAtMost } from "@vitrine/kafka-client";
import type { QueueTarget, ReceivedJob, ReceiveOptions } from "../backend.ts";
import { readTarget, StaleTargetError } from "../targets.ts";
import { Acquirer } from "./acquirer.ts";
import { cachedSettings } from "./cached-settings.ts";
import type { Delivery, Outcome, Outcomes } from "./deliveries.ts";
import { Locks } from "./locks.ts";
import { Membership } from "./membership.ts";
import { type OpenConsumer, openConsumers } from "./open-consumers.ts";
import { unsupported } from "./problems.ts";
import { Receives } from "./receives.ts";
import { ShareSession } from "./share-session.ts";

const IDLE_MS = 30_000;
const TICK_MS = 200;
const REJOIN_MS = 2_000;
const RELEASE_MS = 2_000;

export class ShareConsumer implements OpenConsumer {
  readonly locks: Locks;
  readonly #engine: Engine;
  readonly #queue: string;
  readonly #membership: Membership;
  readonly #sessions = new Map<NodeId, ShareSession>();
  readonly #receives: Receives;
  readonly #joined: Promise<void>;
  readonly #timer: NodeJS.Timeout;
  readonly #onClose: () => void;
  /** The latest request to the coordinator, and when it ended; Infinity while it is in flight. */
  #heartbeat: Promise<unknown> = Promise.resolve();
  #heartbeatMs = Infinity;
  #mustRejoin = false;
  #receiveCount = 0;
  #usedMs = performance.now();
  #closed: Promise<void> | null = null;

  constructor(engine: Engine, target: QueueTarget, outcomes: Outcomes, onClose: () => void) {
    const { queue } = target;
    openConsumers.add(engine, queue, this);
    const sessionAt = (node: NodeId) => this.#sessionAt(node);
    this.#engine = engine;
    this.#queue = queue;
    this.#onClose = onClose;
    this.#membership = new Membership(engine, queue);
    this.locks = new Locks(engine, queue, outcomes, sessionAt);
    this.#receives = new Receives(
      engine,
      target,
      new Acquirer(queue, this.locks, sessionAt),
      () => (this.#mustRejoin = true),
    );
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#joined = this.#join();
    this.#track(this.#joined.catch(() => void this.close()));
  }

  get isIdle(): boolean {
    return this.#closed === null && this.#receiveCount === 0 && this.locks.deliveries.size === 0;
  }

  get hasTopic(): boolean {
    return this.#receives.target.topics.some(({ id }) => this.#engine.topicById(id) !== undefined);
  }

  /** Null if the consumer was closed before it had jobs. */
  async receive(target: QueueTarget, options: ReceiveOptions): Promise<readonly ReceivedJob[] | null> {
    this.#receiveCount++;
    try {
      await this.#joined;
      if (options.lockMs !== null && !(await this.locks.settings.canRenew()))
        throwProblem(
          unsupported(
            "lock_ms needs lock renewal on Apache Kafka, and share.renew.acknowledge.enable is false",
            "omit lock_ms, or set that group config to true",
          ),
        );
      if (options.signal.aborted) return [];
      this.#receives.target = target;
      const jobs = this.#closed === null ? await this.#receives.receive(options) : [];
      return this.#closed === null ? jobs : null;
    } finally {
      this.#receiveCount--;
      this.#usedMs = performance.now();
    }
  }

  /** A release makes a job available, and any acknowledgement may move the partition's window. */
  acknowledge(delivery: Delivery, acknowledgement: Acknowledgement): Promise<Outcome | number> {
    return this.locks.acknowledge(delivery, acknowledgement).finally(() => this.#receives.wake());
  }

  inFlight(): OpenJob[] {
    return this.locks.deliveries.all().map(({ at: { topic, partition }, offset, deliveryCount, holder, untilMs }) => ({
      topic,
      partition,
      offset,
      state: "in_flight",
      delivery_count: deliveryCount,
      holder,
      until_ms: untilMs === Infinity ? null : Math.round(Date.now() + untilMs - performance.now()),
    }));
  }

  forgetSettings(): void {
    this.locks.settings = cachedSettings(this.#engine, this.#queue);
  }

  /** Releases the jobs before closing, so that those on their last delivery get a dead letter. */
  async shutDown(): Promise<void> {
    this.#receives.finishAll([]);
    const reason = "The consumer's session ended on the last delivery attempt.";
    const releases = this.locks.deliveries.all().map((delivery) => this.locks.abandon(delivery, reason));
    await waitAtMost(RELEASE_MS, Promise.all(releases));
    await this.close();
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    clearInterval(this.#timer);
    this.#onClose();
    this.#receives.finishAll([]);
    for (const delivery of this.locks.deliveries.all()) this.locks.deliveries.end(delivery, "stale");
    await Promise.all([this.#heartbeat, ...Array.from(this.#sessions.values(), (session) => session.close())]);
    await this.#membership.leave();
    openConsumers.remove(this);
  }

  #sessionAt(node: NodeId): ShareSession {
    const session =
      this.#sessions.get(node) ?? new ShareSession(this.#engine, node, this.#queue, this.#membership.memberId);
    this.#sessions.set(node, session);
    return session;
  }

  /** Joining would create a deleted group again, without its settings. */
  async #join(): Promise<void> {
    const { topics } = await readTarget(new Admin(this.#engine), this.#queue);
    if (topics.length === 0) throw new StaleTargetError();
    await this.#membership.join(topics.map(({ name }) => name));
    this.#mustRejoin = false;
  }

  #track(request: Promise<unknown>): void {
    this.#heartbeatMs = Infinity;
    this.#heartbeat = request
      .catch((error: unknown) => {
        if (error instanceof StaleTargetError) void this.close();
        else if (!isRetriable(error)) this.#mustRejoin = true;
      })
      .finally(() => (this.#heartbeatMs = performance.now()));
  }

  #tick(): void {
    const nowMs = performance.now();
    if (!this.isIdle) this.#usedMs = nowMs;
    this.locks.sweep();
    if (nowMs - this.#usedMs >= IDLE_MS || !this.hasTopic) void this.close();
    else if (nowMs - this.#heartbeatMs >= (this.#mustRejoin ? REJOIN_MS : this.#membership.intervalMs))
      this.#track(this.#mustRejoin ? this.#join() : this.#membership.heartbeat());
  }
}
