/**
 * The accept queue. As in Kafka's acceptor, connections are admitted one at a time: each waits for the rate limit and
 * for a free slot, and later ones wait behind it unread. Queued sockets count towards the listener's connection limit.
 */
import type { Socket } from "node:net";
import type { Admission } from "./types.ts";

interface Waiting {
  readonly socket: Socket;
  /** When the rate limit admits the connection; null until it is first in the queue. */
  admitAtMs: number | null;
}

export interface AcceptQueueHost {
  /** The host takes ownership of the socket, and must call `onClosed` when it closes. */
  admitted(socket: Socket): void;
  rejected(socket: Socket, reason: string): void;
}

export class AcceptQueue {
  readonly #admission: Admission;
  readonly #host: AcceptQueueHost;
  readonly #waiting: Waiting[] = [];
  /** Rejected connections that are closed after their throttle time. */
  readonly #delayed = new Map<Socket, NodeJS.Timeout>();
  readonly #stop: () => void;
  #timer: NodeJS.Timeout | null = null;

  constructor(admission: Admission, host: AcceptQueueHost) {
    this.#admission = admission;
    this.#host = host;
    this.#stop = admission.onChange(() => this.run());
  }

  add(socket: Socket): void {
    // The socket has no other error listener yet. If it fails, it is dropped when it reaches the head of the queue.
    socket.on("error", ignore);
    this.#waiting.push({ socket, admitAtMs: null });
    this.run();
  }

  /** An admitted connection has closed, which frees a slot. */
  onClosed(remoteAddress: string): void {
    this.#admission.onClosed(remoteAddress);
    this.run();
  }

  /** Admits as many queued connections as the quotas allow. */
  run(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const { socket } = first;
      const address = socket.remoteAddress;
      if (socket.destroyed || address === undefined) {
        socket.destroy();
        this.#waiting.shift();
        continue;
      }
      const nowMs = performance.now();
      first.admitAtMs ??= nowMs + this.#admission.paceMs(nowMs);
      if (nowMs < first.admitAtMs) {
        this.#timer = setTimeout(() => this.run(), Math.ceil(first.admitAtMs - nowMs));
        return;
      }
      if (!this.#admission.hasRoom) return;
      this.#waiting.shift();
      this.#admit(socket, address, nowMs);
    }
  }

  #admit(socket: Socket, address: string, nowMs: number): void {
    const arrival = this.#admission.admit(address, nowMs);
    if (arrival.outcome === "admitted") {
      socket.off("error", ignore);
      this.#host.admitted(socket);
      return;
    }
    this.#host.rejected(socket, arrival.reason);
    if (arrival.closeAfterMs === 0) {
      socket.destroy();
      return;
    }
    const end = () => {
      this.#delayed.delete(socket);
      socket.destroy();
    };
    this.#delayed.set(socket, setTimeout(end, arrival.closeAfterMs));
  }

  /** Stops admitting and closes all queued connections. */
  close(): void {
    this.#stop();
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const { socket } of this.#waiting.splice(0)) socket.destroy();
    for (const [socket, timer] of this.#delayed) {
      clearTimeout(timer);
      socket.destroy();
    }
    this.#delayed.clear();
  }
}

function ignore(): void {}
