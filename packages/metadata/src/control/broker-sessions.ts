/**
 * The active controller's heartbeat state, with one entry per registered broker. It is not persisted: a new controller
 * starts without it and gives every broker a full session.
 */
import type { NodeId } from "@vitrine/core";

interface Session {
  /** When the broker was last heard of, monotonic milliseconds. */
  lastContactMs: number;
  /** So much longer it may be silent, until it is heard for the first time. */
  gracePeriodMs: number;
  /** Last metadata offset the broker has applied; -1 until its first heartbeat here. */
  metadataOffset: number;
  /** What all brokers must have applied before this one may stop; set once (KAFKA-14292). */
  controlledShutdownOffset: number | null;
}

export class BrokerSessions {
  readonly #sessions = new Map<NodeId, Session>();

  /**
   * Starts a session. A registration replaces the previous incarnation's session. A new controller may grant a grace
   * period to brokers that are still starting, which lasts until their first heartbeat.
   */
  begin(id: NodeId, nowMs: number, gracePeriodMs = this.#sessions.get(id)?.gracePeriodMs ?? 0): void {
    this.#sessions.set(id, { lastContactMs: nowMs, gracePeriodMs, metadataOffset: -1, controlledShutdownOffset: null });
  }

  heartbeat(id: NodeId, nowMs: number, metadataOffset: number): void {
    const session = this.#sessions.get(id);
    if (session) {
      session.lastContactMs = nowMs;
      session.gracePeriodMs = 0;
      session.metadataOffset = metadataOffset;
    } else
      this.#sessions.set(id, {
        lastContactMs: nowMs,
        gracePeriodMs: 0,
        metadataOffset,
        controlledShutdownOffset: null,
      });
  }

  /** It lives, whatever it has not said: it is in the process that asks. */
  hear(id: NodeId, nowMs: number): void {
    const session = this.#sessions.get(id);
    if (session) session.lastContactMs = nowMs;
  }

  end(id: NodeId): void {
    this.#sessions.delete(id);
  }

  /** When it has been silent for too long, monotonic milliseconds; null: nobody waits for it. */
  endMs(id: NodeId, timeoutMs: number): number | null {
    const session = this.#sessions.get(id);
    return session ? session.lastContactMs + session.gracePeriodMs + timeoutMs : null;
  }

  lastContactMs(id: NodeId): number | null {
    return this.#sessions.get(id)?.lastContactMs ?? null;
  }

  metadataOffset(id: NodeId): number {
    return this.#sessions.get(id)?.metadataOffset ?? -1;
  }

  /** The offset set first wins; returns it. */
  controlledShutdownOffset(id: NodeId, offset: number): number {
    const session = this.#sessions.get(id);
    if (!session) return offset;
    session.controlledShutdownOffset ??= offset;
    return session.controlledShutdownOffset;
  }

  /** A fenced broker's shutdown begins anew if it comes back. */
  forgetShutdown(id: NodeId): void {
    const session = this.#sessions.get(id);
    if (session) session.controlledShutdownOffset = null;
  }
}
