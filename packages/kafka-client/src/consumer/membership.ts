/** Applies a group member's rebalances to the consumer's assignment, and runs the application's callbacks. */
import type { ErrorName, TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ASSIGNOR_NAMES } from "@vitrine/kafka-client/group-member";
import { MemberDriver } from "../groups/member-driver.ts";
import type { ConsumerOptions, RebalanceListener } from "./options.ts";
import type { ConsumerState } from "./state/consumer-state.ts";

export interface MembershipHost {
  readonly engine: Engine;
  readonly state: ConsumerState;
  readonly options: ConsumerOptions & { readonly groupId: string };
  /** Resolves when no starting offset is being committed. Never rejects. */
  startsCommitted(): Promise<unknown>;
  onChange(): void;
  onCallbackError(error: unknown): void;
  onEnded(error: ErrorName | null, reason: string): void;
}

const SESSION_TIMEOUT_MS = 45_000;
const HEARTBEAT_INTERVAL_MS_MAX = 3_000;
const MAX_POLL_INTERVAL_MS = 300_000;

export class Membership {
  readonly driver: MemberDriver;
  readonly #host: MembershipHost;
  readonly #listener: RebalanceListener;
  /** The last `onAssigned` that is still running. */
  #assigning: Promise<void> | null = null;
  /** Counts the changes of the assignment, so that a revocation that finishes too late has no effect. */
  #changes = 0;

  constructor(host: MembershipHost, topics: readonly string[], listener: RebalanceListener) {
    this.#host = host;
    this.#listener = listener;
    const { options } = host;
    const { sessionTimeoutMs = SESSION_TIMEOUT_MS } = options;
    const settings = {
      groupId: options.groupId,
      groupProtocol: options.groupProtocol ?? "classic",
      serverAssignor: options.serverAssignor ?? null,
      instanceId: options.instanceId ?? null,
      topics,
      assignors: options.assignors ?? ASSIGNOR_NAMES,
      customAssignor: options.customAssignor,
      sessionTimeoutMs,
      heartbeatIntervalMs:
        options.heartbeatIntervalMs ?? Math.min(HEARTBEAT_INTERVAL_MS_MAX, Math.floor(sessionTimeoutMs / 3)),
      heartbeatIntervalMaxMs: options.heartbeatIntervalMs ?? Infinity,
      maxPollIntervalMs: options.maxPollIntervalMs ?? MAX_POLL_INTERVAL_MS,
    };
    this.driver = new MemberDriver(host.engine, settings, {
      assigned: (partitions, added, userData) => void this.#onAssigned(partitions, added, userData),
      revoke: (partitions, timeoutMs) => void this.#onRevoke(partitions, timeoutMs),
      lost: (partitions, reason) => {
        this.#remove(partitions);
        void this.#call(() => listener.onLost?.(partitions, reason));
      },
      ended: (error, reason) => {
        this.#changes++;
        host.onEnded(error, reason);
        void this.#call(() => listener.onEnded?.(error, reason));
      },
    });
  }

  async #onAssigned(
    partitions: readonly TopicPartition[],
    added: readonly TopicPartition[],
    userData?: Uint8Array,
  ): Promise<void> {
    const { state } = this.#host;
    // Another member may have read the added partitions since this one last owned them.
    this.#remove(added);
    const fresh = state.assign(this.driver.member.owned);
    for (const partition of fresh) partition.callback = "assigned";
    const running = this.#call(() => this.#listener.onAssigned?.(added, partitions, userData));
    if (running !== null) {
      this.#assigning = running;
      await running;
      if (this.#assigning === running) this.#assigning = null;
    }
    for (const partition of fresh) if (partition.callback === "assigned") partition.callback = null;
    this.#host.onChange();
  }

  async #onRevoke(partitions: readonly TopicPartition[], timeoutMs: number): Promise<void> {
    const change = ++this.#changes;
    const deadlineMs = performance.now() + timeoutMs;
    for (const partition of partitions) {
      const state = this.#host.state.get(partition);
      if (state !== undefined) state.callback = "revoked";
    }
    if (this.#assigning !== null) await this.#assigning;
    if (change !== this.#changes) return;
    await this.#call(() => this.#listener.onRevoked?.(partitions, Math.max(0, deadlineMs - performance.now())));
    // The next owner must find the offsets at which this member would have started (GM43).
    await this.#host.startsCommitted();
    if (change !== this.#changes) return;
    this.#remove(partitions);
    this.driver.revoked();
  }

  #remove(partitions: readonly TopicPartition[]): void {
    this.#changes++;
    this.#host.state.remove(partitions);
  }

  /** Runs a callback. Returns null if it finished synchronously. Never rejects. */
  #call(callback: () => Promise<void> | void): Promise<void> | null {
    try {
      const result = callback();
      if (result instanceof Promise) return result.catch((error: unknown) => this.#host.onCallbackError(error));
    } catch (error) {
      this.#host.onCallbackError(error);
    }
    return null;
  }
}
