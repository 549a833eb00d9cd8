/**
 * The leader's side of incremental fetch sessions (KIP-227), for followers and consumers. A session remembers what its
 * fetcher requested, so that a request lists only changed partitions and a response carries only new data.
 *
 * A session tracks which of its partitions have changed since they last had nothing to report, and visits only those.
 *
 * The cache holds at most `slots` sessions. When it is full, it evicts a session unused for `minEvictionMs`, or a
 * consumer's session in favour of a follower's. If none can be evicted, the fetcher gets session id 0 and continues
 * with full requests.
 */
import { keptYoung, ZERO_UUID } from "@vitrine/core";
import {
  type CachedPartition,
  type FetchContext,
  type FetchSpec,
  type Session,
  SessionContext,
  sessionlessContext,
} from "./fetch-context.ts";
import { PartitionMap, type PartitionName } from "./partition-map.ts";

export interface SessionRequest {
  readonly sessionId: number;
  /** 0 opens a session, -1 closes one or requests none, and any other value continues one. */
  readonly sessionEpoch: number;
  readonly isFollower: boolean;
  /** The follower serves consumers, so a new high watermark completes its waiting fetch (F20). */
  readonly awaitsHighWatermark?: boolean;
  /** The follower's broker epoch; -1 for consumers. */
  readonly brokerEpoch: number;
  readonly partitions: readonly FetchSpec[];
  readonly forgotten: readonly PartitionName[];
}

export type FetchSessionResult =
  | { readonly ok: true; readonly context: FetchContext }
  | {
      readonly ok: false;
      readonly error: "FETCH_SESSION_ID_NOT_FOUND" | "INVALID_FETCH_SESSION_EPOCH" | "FETCH_SESSION_TOPIC_ID_ERROR";
    };

export interface FetchSessionOptions {
  /** `max.incremental.fetch.session.cache.slots` (Kafka: 1000). */
  readonly slots?: number;
  /** How long a session is protected from eviction by others of its kind (Kafka: 120 s). */
  readonly minEvictionMs?: number;
  /** Returns a random integer in [1, 2^31), so that ids do not repeat after a restart. */
  readonly newSessionId: () => number;
  /** A session changed, so requests that wait on its key should be rechecked. */
  readonly onChange?: (changeKey: string) => void;
}

const EPOCH_LAST = 0x7fff_ffff;

export class FetchSessions {
  readonly #slots: number;
  readonly #minEvictionMs: number;
  readonly #newSessionId: () => number;
  readonly #onChange: (changeKey: string) => void;
  /** Least recently used first. */
  #sessions = new Map<number, Session>();
  readonly #watchers = new Map<string, CachedPartition[]>();
  readonly #watch = (cached: CachedPartition, key: string): void => {
    if (cached.watched === key) return;
    this.#unwatch(cached);
    cached.watched = key;
    const watchers = this.#watchers.get(key);
    if (watchers) watchers.push(cached);
    else this.#watchers.set(key, [cached]);
  };

  constructor(options: FetchSessionOptions) {
    this.#slots = options.slots ?? 1000;
    this.#minEvictionMs = options.minEvictionMs ?? 120_000;
    this.#newSessionId = options.newSessionId;
    this.#onChange = options.onChange ?? (() => {});
  }

  get size(): number {
    return this.#sessions.size;
  }

  /**
   * Marks a partition as changed in all sessions that contain it. `isProgress`: only the high watermark or a replica's
   * position has changed, which wakes a follower's waiting fetch only if it awaits the high watermark (F20).
   */
  touch(key: string, isProgress = false): void {
    const watchers = this.#watchers.get(key);
    if (watchers === undefined) return;
    for (const cached of watchers) {
      const { session } = cached;
      session.changed.add(cached);
      if (!isProgress || !session.isFollower || session.awaitsHighWatermark) this.#onChange(session.changeKey);
    }
  }

  /** All partitions of a session; null if there is no such session. */
  partitionsOf(sessionId: number): FetchSpec[] | null {
    const session = this.#sessions.get(sessionId);
    return session ? Array.from(session.partitions.values(), ({ spec }) => spec) : null;
  }

  /** Marks every partition of every consumer's session as changed. */
  touchConsumers(): void {
    for (const session of this.#sessions.values()) {
      if (session.isFollower) continue;
      for (const cached of session.partitions.values()) session.changed.add(cached);
      this.#onChange(session.changeKey);
    }
  }

  /** Session ids can be guessed, so the session of another `owner` is treated as unknown (F16). */
  begin(request: SessionRequest, nowMs: number, owner = ""): FetchSessionResult {
    const { partitions } = request;
    const named = this.#sessions.get(request.sessionId);
    const session = named?.owner === owner ? named : undefined;
    if (request.sessionEpoch === 0 || request.sessionEpoch === -1) {
      if (session) this.#close(session);
      const opened = request.sessionEpoch === 0 ? this.#open(request, nowMs, owner) : null;
      return {
        ok: true,
        context: opened ? new SessionContext(opened, true, this.#watch) : sessionlessContext(partitions),
      };
    }
    if (!session) return { ok: false, error: "FETCH_SESSION_ID_NOT_FOUND" };
    if (session.nextEpoch !== request.sessionEpoch) return { ok: false, error: "INVALID_FETCH_SESSION_EPOCH" };
    if (partitions.some((spec) => usesTopicId(spec) !== session.usesTopicIds)) {
      return { ok: false, error: "FETCH_SESSION_TOPIC_ID_ERROR" };
    }
    this.#use(session, nowMs);
    if (session.brokerEpoch !== request.brokerEpoch) {
      // Progress reported under an earlier broker epoch does not qualify for the ISR (KIP-903), so revisit all
      // partitions.
      session.brokerEpoch = request.brokerEpoch;
      for (const cached of session.partitions.values()) session.changed.add(cached);
    }
    for (const spec of partitions) updatePartition(session, spec);
    for (const name of request.forgotten) this.#forget(session, name);
    // Wakes the session's previous request, if it is still parked, because this one supersedes it.
    this.#onChange(session.changeKey);
    return { ok: true, context: new SessionContext(session, false, this.#watch) };
  }

  #open(request: SessionRequest, nowMs: number, owner: string): Session | null {
    if (request.partitions.length === 0 || !this.#makeRoom(request.isFollower, nowMs)) return null;
    let id = this.#newSessionId();
    while (id === 0 || this.#sessions.has(id)) id = this.#newSessionId();
    const session: Session = {
      id,
      owner,
      changeKey: `fetch-session ${id}`,
      isFollower: request.isFollower,
      awaitsHighWatermark: request.awaitsHighWatermark === true,
      usesTopicIds: request.partitions.some(usesTopicId),
      partitions: new PartitionMap(),
      changed: new Set(),
      brokerEpoch: request.brokerEpoch,
      nextEpoch: 1,
      lastUsedMs: nowMs,
      isClosed: false,
    };
    for (const spec of request.partitions) updatePartition(session, spec);
    this.#sessions.set(id, session);
    return session;
  }

  #makeRoom(forFollower: boolean, nowMs: number): boolean {
    if (this.#sessions.size < this.#slots) return true;
    for (const session of this.#sessions.values()) {
      const idle = nowMs - session.lastUsedMs >= this.#minEvictionMs;
      if (!idle && (session.isFollower || !forFollower)) continue;
      this.#close(session);
      return true;
    }
    return false;
  }

  #use(session: Session, nowMs: number): void {
    session.lastUsedMs = nowMs;
    session.nextEpoch = session.nextEpoch === EPOCH_LAST ? 1 : session.nextEpoch + 1;
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
    this.#sessions = keptYoung(this.#sessions);
    session.changed = keptYoung(session.changed);
  }

  #close(session: Session): void {
    session.isClosed = true;
    this.#sessions.delete(session.id);
    for (const cached of session.partitions.values()) this.#unwatch(cached);
    this.#onChange(session.changeKey);
  }

  #forget(session: Session, name: SessionRequest["forgotten"][number]): void {
    const cached = session.partitions.get(name);
    if (!cached) return;
    session.partitions.delete(name);
    session.changed.delete(cached);
    this.#unwatch(cached);
  }

  #unwatch(cached: CachedPartition): void {
    if (cached.watched === null) return;
    const others = this.#watchers.get(cached.watched)?.filter((other) => other !== cached) ?? [];
    if (others.length > 0) this.#watchers.set(cached.watched, others);
    else this.#watchers.delete(cached.watched);
    cached.watched = null;
  }
}

function updatePartition(session: Session, spec: FetchSpec): void {
  const known = session.partitions.get(spec);
  const cached = known ?? {
    session,
    spec,
    highWatermark: -1,
    sentHighWatermark: -1,
    logStartOffset: -1,
    watched: null,
  };
  if (!known) session.partitions.set(spec, cached);
  cached.spec = spec;
  // A Vitrine follower may list a partition because it discarded the last response, so resend the high watermark.
  if (spec.durableEndOffset !== null) cached.highWatermark = -1;
  session.changed.add(cached);
}

function usesTopicId(spec: Pick<FetchSpec, "topicId">): boolean {
  return spec.topicId !== ZERO_UUID;
}
