import type { Socket } from "node:net";
import type { MemoryHolds } from "@vitrine/core";
import { ReplyQueue, type Slot } from "./reply-queue.ts";
import { writePieces } from "./write-pieces.ts";

const NO_BYTES = Buffer.alloc(0);

export interface OutgoingHost {
  /** Whether the socket may still be written to. */
  isOpen(): boolean;
  /** Completed responses were written, so there may be room for more requests. */
  flushed(): void;
  /** A request's outcome is to close the connection. */
  ended(): void;
}

/** The responses of one connection, in request order. All responses of a turn are sent in one write. */
export class Outgoing {
  readonly #socket: Socket;
  readonly #host: OutgoingHost;
  readonly #replies = new ReplyQueue();
  #isFlushDue = false;
  readonly #flushDue = () => {
    this.#isFlushDue = false;
    this.flush();
    this.#host.flushed();
  };

  constructor(socket: Socket, host: OutgoingHost) {
    this.#socket = socket;
    this.#host = host;
  }

  /** The number of requests without a response. */
  get count(): number {
    return this.#replies.length;
  }

  get fetches(): number {
    return this.#replies.fetches;
  }

  /** The total size of requests without a response. */
  get requestBytes(): number {
    return this.#replies.frameBytes;
  }

  /** Reserves a request's position in the response order. */
  open(requestBytes: number, isFetch: boolean): Slot {
    return this.#replies.open(requestBytes, isFetch);
  }

  /** Marks the slot's response as complete. */
  finish(slot: Slot): void {
    slot.done = true;
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    // Runs after the turn, like `process.nextTick`, but without the cost of Node's tick queue.
    void Promise.resolve().then(this.#flushDue);
  }

  /** Writes the completed responses that are next in order. */
  flush(): void {
    if (!this.#host.isOpen()) return;
    const output: Uint8Array[] = [];
    let held: MemoryHolds[] | undefined;
    let isEnd = false;
    for (let slot = this.#replies.take(); slot !== null; slot = this.#replies.take()) {
      for (const piece of slot.frame) output.push(piece);
      if (slot.holds) (held ??= []).push(slot.holds);
      isEnd = slot.close;
      if (isEnd) break;
    }
    writePieces(this.#socket, output);
    if (held) releaseWhenWritten(this.#socket, held);
    if (isEnd) this.#host.ended();
  }
}

/** Waits until the socket has no further use for what was written. After an error, the garbage collector takes over. */
function releaseWhenWritten(socket: Socket, held: readonly MemoryHolds[]): void {
  const release = (error?: Error | null) => {
    if (!error) for (const holds of held) holds.release();
  };
  // Most writes complete synchronously, and need no callback. Otherwise an empty write completes after them.
  if (socket.writableLength === 0) release();
  else socket.write(NO_BYTES, release);
}
