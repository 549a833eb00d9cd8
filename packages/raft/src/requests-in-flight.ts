import type { NodeId } from "@vitrine/core";
import type { RaftRequest } from "./messages.ts";

export interface InFlight {
  readonly requestId: number;
  readonly to: NodeId;
  readonly type: RaftRequest["type"];
  /** Epoch of the sender when it was sent. */
  readonly epoch: number;
}

/**
 * Tracks at most one in-flight request per node and type; a newer request replaces the older. Only the response to the
 * tracked request is accepted, and late or duplicate responses are ignored (R18). Otherwise a stale diverging response
 * could truncate the log below the high watermark.
 */
export class RequestsInFlight {
  readonly #byId = new Map<number, InFlight>();
  #lastId = 0;

  open(to: NodeId, type: RaftRequest["type"], epoch: number): number {
    for (const [id, request] of this.#byId) if (request.to === to && request.type === type) this.#byId.delete(id);
    const requestId = ++this.#lastId;
    this.#byId.set(requestId, { requestId, to, type, epoch });
    return requestId;
  }

  /** Removes and returns the request that this response matches, or returns null. */
  close(requestId: number, from: NodeId, type: RaftRequest["type"]): InFlight | null {
    const request = this.#byId.get(requestId);
    if (!request || request.to !== from || request.type !== type) return null;
    this.#byId.delete(requestId);
    return request;
  }

  /** Removes and returns a failed request, or returns null if it is no longer tracked. */
  fail(requestId: number, to: NodeId): InFlight | null {
    const request = this.#byId.get(requestId);
    if (!request || request.to !== to) return null;
    this.#byId.delete(requestId);
    return request;
  }

  has(to: NodeId, type: RaftRequest["type"]): boolean {
    for (const request of this.#byId.values()) if (request.to === to && request.type === type) return true;
    return false;
  }

  hasType(type: RaftRequest["type"]): boolean {
    for (const request of this.#byId.values()) if (request.type === type) return true;
    return false;
  }

  clear(): void {
    this.#byId.clear();
  }
}
