/**
 * Sends receipts to the client, one line per record as long as the client reads, however slowly. Most HTTP clients read
 * only after sending the whole body, so waiting for them would deadlock. Once `unreadBytes` are buffered and nothing
 * has been read for RETRY_TIMEOUT_MS, further receipts are summarized until the client drains the buffer.
 */
import type { Problem } from "@vitrine/api";
import type { StreamReply } from "../stream-reply.ts";
import { ReceiptSums } from "./receipt-sums.ts";
import type { Place, ReceiptSink } from "./receipts.ts";

/** Below the shortest time that clients give a write that does not move on (5 s). */
const RETRY_TIMEOUT_MS = 2_000;
/** What the socket is given at once: each piece that it takes is a sign of a reader. */
const PIECE_CHARACTERS = 64 * 1024;

export class ReceiptLines implements ReceiptSink {
  /** Records written. */
  taken = 0;
  readonly #out: StreamReply;
  readonly #unreadBytes: number;
  /** Lines that do not fill a piece yet. */
  #text = "";
  /** Pieces that the socket has not been given. */
  #pieces: Buffer[] = [];
  /** Bytes of these pieces. */
  #unread = 0;
  /** Pieces that the socket took. */
  #moves = 0;
  #isWriting = false;
  #sums: ReceiptSums | null = null;
  #moved: (() => void) | null = null;

  constructor(out: StreamReply, unreadBytes: number) {
    this.#out = out;
    this.#unreadBytes = unreadBytes;
  }

  written(n: number, place: Place): void {
    this.taken += 1;
    if (this.#sums !== null) this.#sums.written(n, place);
    else this.#add(`{"n":${n},"partition":${place.partition},"offset":${place.offset}}\n`);
  }

  refused(n: number, problem: Problem): void {
    if (this.#sums !== null) this.#sums.refused(n, problem);
    else this.#add(`${JSON.stringify({ n, error: problem })}\n`);
  }

  /** Sends what was told so far. */
  flush(): void {
    if (!this.#isWriting) void this.#write();
  }

  /** Resolves when more may be told: at once, or when the caller has read some of what lies here, or is found not to read. */
  async room(): Promise<void> {
    while (this.#sums === null && this.#unread > this.#unreadBytes && !this.#out.ended) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const before = this.#moves;
      const timer = setTimeout(resolve, RETRY_TIMEOUT_MS);
      this.#moved = resolve;
      await promise;
      clearTimeout(timer);
      this.#moved = null;
      if (this.#moves === before) this.#sums = new ReceiptSums();
    }
  }

  /** Gives the socket all that is left, and a last line. */
  finish(last: string): void {
    this.#addSums();
    this.#add(last);
    for (let piece = this.#next(); piece !== undefined; piece = this.#next()) this.#out.write(piece);
  }

  #add(text: string): void {
    this.#text += text;
    if (this.#text.length >= PIECE_CHARACTERS) this.#cut();
  }

  #addSums(): void {
    const lines = this.#sums?.lines() ?? "";
    this.#sums = null;
    this.#add(lines);
  }

  /** As bytes: the many small texts that a piece is made of take several times its room. */
  #cut(): void {
    if (this.#text === "") return;
    const piece = Buffer.from(this.#text);
    this.#text = "";
    this.#pieces.push(piece);
    this.#unread += piece.length;
  }

  #next(): Buffer | undefined {
    if (this.#pieces.length === 0) this.#cut();
    return this.#pieces.shift();
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    for (let piece = this.#next(); piece !== undefined && !this.#out.ended; piece = this.#next()) {
      if (!this.#out.write(piece)) await this.#out.drained();
      this.#unread -= piece.length;
      this.#moves += 1;
      // The caller reads again: the sums follow what it has read, and then each record has its line.
      if (this.#pieces.length === 0) this.#addSums();
      this.#moved?.();
    }
    this.#isWriting = false;
  }
}
