/**
 * Deliberate bugs that validate the tests: each must be caught, or passing seeds prove nothing. They are injected
 * between a Raft and its disk, log and network, so the state machine needs no switches for them.
 */
import { type NodeId, Offset } from "@vitrine/core";
import type { LogStore, PartitionLog, Ticket } from "@vitrine/storage/log";
import type { RaftEffect, RaftEvent, RaftRequest } from "../src/index.ts";

type FetchRequest = Extract<RaftRequest, { readonly type: "fetch" }>;

export type RaftBug =
  /** Late and duplicate fetch responses are accepted (R18). */
  | "no-request-correlation"
  /** Epoch and vote are kept in memory only (R2). */
  | "vote-not-persisted"
  /** The leader counts its log end offset instead of its durable end offset (R10, KAFKA-10533). */
  | "leader-counts-before-commit"
  /** A voter sends its next fetch before its writes are durable (R17, KAFKA-13884). */
  | "voter-fetches-before-commit"
  /** Votes compare only log lengths, not epochs (R3). */
  | "vote-compares-length-only"
  /** Fetch offsets count before the divergence check (R11, KAFKA-13141). */
  | "progress-before-divergence-check"
  /** Votes of an older election are counted (R6). */
  | "stale-votes-counted"
  /** Commits records of older epochs by counting (R10, Raft figure 8). */
  | "no-own-epoch-rule"
  /** Commits at the epoch start instead of past it (R10, KAFKA-12619). */
  | "own-epoch-rule-off-by-one"
  /** Adopts the high watermark of a diverging response (R19, KAFKA-14704). */
  | "high-watermark-from-diverging-response"
  /** The leader does not compare epochs at all (R19). */
  | "no-divergence-check";

/** The sender of injected requests. Responses to it are discarded. */
export const INJECTED_SENDER = Symbol("nobody");

/** The bugs injected into one incarnation of a node. */
export class PlantedBugs {
  readonly #bugs: ReadonlySet<RaftBug>;
  readonly #voters: readonly NodeId[];
  /** The real store and log. The state machine gets the wrappers `store` and `log`. */
  readonly #store: LogStore;
  readonly #log: PartitionLog;
  readonly store: LogStore;
  readonly log: PartitionLog;
  /** The newest request of each type to each node. */
  readonly #newest = new Map<string, number>();
  #stateTicket = 0;
  /** While this node leads: the epoch's start offset and each voter's reported end offset. */
  #leading: { readonly epochStart: number; readonly ends: Map<NodeId, number> } | null = null;

  constructor(bugs: ReadonlySet<RaftBug>, voters: readonly NodeId[], store: LogStore, log: PartitionLog) {
    this.#bugs = bugs;
    this.#voters = voters;
    this.#store = store;
    this.#log = log;
    this.store = this.#plantInStore();
    this.log = bugs.has("leader-counts-before-commit")
      ? overlay(log, (key) => (key === "durableEndOffset" ? { value: log.logEndOffset } : null))
      : log;
  }

  /** Observes an outgoing effect and returns its gate. */
  onEffect(effect: RaftEffect): number {
    if (effect.type === "becameLeader") this.#leading = { epochStart: effect.epochStartOffset, ends: new Map() };
    if (effect.type === "lostLeadership") this.#leading = null;
    if (effect.type === "send") this.#newest.set(`${effect.to} ${effect.request.type}`, effect.requestId);
    if (effect.type !== "send" && effect.type !== "reply") return 0;
    // This bug reports all writes as durable to the state machine, so votes must be gated here instead.
    return this.#bugs.has("voter-fetches-before-commit") ? this.#stateTicket : effect.gate;
  }

  /** Maps an incoming event to the events that the state machine receives. */
  mapEvent(event: RaftEvent): readonly RaftEvent[] {
    if (this.#bugs.size === 0) return [event];
    if (event.type === "response") return [this.#response(event)];
    if (event.type !== "request") return [event];
    const { request } = event;
    if (request.type === "vote" && this.#bugs.has("vote-compares-length-only"))
      return [{ ...event, request: { ...request, lastEpoch: Math.max(0, this.#log.epochs.latestEpoch) } }];
    if (request.type !== "fetch") return [event];
    this.#countWithoutOwnEpoch(request);
    if (this.#bugs.has("no-divergence-check")) return [{ ...event, request: this.#neverDiverging(request) }];
    if (this.#bugs.has("progress-before-divergence-check"))
      return [{ ...event, replyTo: INJECTED_SENDER, request: this.#neverDiverging(request) }, event];
    return [event];
  }

  #response(event: RaftEvent & { readonly type: "response" }): RaftEvent {
    const { from, response } = event;
    const isTakenFor =
      (response.type === "fetch" && this.#bugs.has("no-request-correlation")) ||
      (response.type === "vote" && this.#bugs.has("stale-votes-counted"));
    const newest = this.#newest.get(`${from} ${response.type}`);
    if (isTakenFor && newest !== undefined) return { ...event, requestId: newest };
    if (
      response.type === "fetch" &&
      response.divergingEpoch &&
      this.#bugs.has("high-watermark-from-diverging-response") &&
      newest === event.requestId
    )
      this.#raiseHighWatermark(response.highWatermark);
    return event;
  }

  /** Rewrites a fetch so that it passes the divergence check. */
  #neverDiverging(request: FetchRequest): FetchRequest {
    const fetchOffset = Offset(Math.min(request.fetchOffset, this.#log.logEndOffset));
    if (fetchOffset <= this.#log.logStartOffset) return request;
    return { ...request, fetchOffset, lastFetchedEpoch: this.#log.epochs.epochAt(fetchOffset - 1) };
  }

  /** Advances the high watermark to the majority's offset, ignoring the current-epoch rule. */
  #countWithoutOwnEpoch(request: FetchRequest): void {
    const offByOne = this.#bugs.has("own-epoch-rule-off-by-one");
    if (!this.#leading || !(offByOne || this.#bugs.has("no-own-epoch-rule"))) return;
    const { epochStart, ends } = this.#leading;
    const known = this.#log.epochs.endOffsetFor(request.lastFetchedEpoch, this.#log.logEndOffset);
    if (known.epoch !== request.lastFetchedEpoch || request.fetchOffset > known.endOffset) return;
    ends.set(request.replicaId, request.fetchOffset);
    const others = this.#voters.flatMap((id) => ends.get(id) ?? []);
    const sorted = [this.#log.durableEndOffset, ...others].sort((a, b) => b - a);
    const end = sorted[Math.floor(this.#voters.length / 2)] ?? 0;
    if (!offByOne || end >= epochStart) this.#raiseHighWatermark(end);
  }

  #raiseHighWatermark(reported: number): void {
    const offset = Math.min(reported, this.#log.logEndOffset);
    if (offset > this.#log.highWatermark) this.#log.setHighWatermark(Offset(offset));
  }

  #plantInStore(): LogStore {
    const store = this.#store;
    if (this.#bugs.has("vote-not-persisted")) {
      let state = store.quorumState;
      return overlay(store, (key) => {
        if (key === "quorumState") return { value: state };
        return key === "saveQuorumState" ? { value: (saved: typeof state) => void (state = saved) } : null;
      });
    }
    if (!this.#bugs.has("voter-fetches-before-commit")) return store;
    const save: LogStore["saveQuorumState"] = (state) => {
      store.saveQuorumState(state);
      this.#stateTicket = store.nextTicket;
    };
    return overlay(store, (key) => {
      if (key === "committedTicket") return { value: Number.MAX_SAFE_INTEGER as Ticket };
      return key === "saveQuorumState" ? { value: save } : null;
    });
  }
}

/** A proxy for `target` whose properties can be overridden. */
function overlay<T extends object>(
  target: T,
  override: (key: string | symbol) => { readonly value: unknown } | null,
): T {
  return new Proxy(target, {
    get(_target, key) {
      const own = override(key);
      if (own) return own.value;
      const value: unknown = Reflect.get(target, key, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
