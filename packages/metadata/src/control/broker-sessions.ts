/**
 * The active controller's heartbeat state, with one entry per registered broker. It is not persisted: a new controller
 * starts without it and gives every broker a full session.
 */
import type { NodeId } from "@vitrine/core";

interface Session {
  /** Monotonic milliseconds. */
  lastContactMs: number;
  /** Extends the session timeout until the first heartbeat. */
  gracePeriodMs: number;
  /** Last metadata offset the broker has applied; -1 until its first heartbeat here. */
  metadataOffset: number;
  /** The offset that all active brokers must apply before this one may shut down. Set only once (KAFKA-14292). */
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

  /** Renews a session without a heartbeat, for the broker in the controller's own process. */
  recordContact(id: NodeId, nowMs: number): void {
    const session = this.#sessions.get(id);
    if (session) session.lastContactMs = nowMs;
  }

  end(id: NodeId): void {
    this.#sessions.delete(id);
  }

  /** When the session expires, in monotonic milliseconds; null if the broker has none. */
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

  /** Sets the offset on the first call, and always returns that first value. */
  controlledShutdownOffset(id: NodeId, offset: number): number {
    const session = this.#sessions.get(id);
    if (!session) return offset;
    session.controlledShutdownOffset ??= offset;
    return session.controlledShutdownOffset;
  }

  /** Clears a fenced broker's shutdown offset, so that its next shutdown gets a new one. */
  forgetShutdown(id: NodeId): void {
    const session = this.#sessions.get(id);
    if (session) session.controlledShutdownOffset = null;
  }
}
