/**
 * Sends receipts to the client, one line per record as long as the client reads, however slowly. Most HTTP clients read
 * only after sending the whole body, so waiting for them would deadlock. Once `unreadBytes` are buffered and nothing
 * has been read for STALL_TIMEOUT_MS, further receipts are summarized until the client drains the buffer.
 */
import type { Problem } from "@vitrine/api";
import { Latch } from "../latch.ts";
import type { StreamReply } from "./stream-reply.ts";
import { ReceiptSummary } from "../writing/produce/receipt-summary.ts";
import type { RecordMetadata, ReceiptSink } from "../writing/produce/receipts.ts";

/** Below the shortest write timeout of common clients (5 s). */
const STALL_TIMEOUT_MS = 2_000;
/** The size of one socket write. Each completed write shows that the client is reading. */
const PIECE_CHARACTERS = 64 * 1024;

export class ReceiptLines implements ReceiptSink {
  readonly #startReply: () => StreamReply;
  /** Null while the status is held. */
  #out: StreamReply | null = null;
  readonly #unreadBytes: number;
  /** Lines that do not fill a piece yet. */
  #text = "";
  /** Pieces not yet written to the socket. */
  #pieces: Buffer[] = [];
  /** Bytes of these pieces. */
  #unread = 0;
  /** Completed socket writes. */
  #completedWrites = 0;
  #isWriting = false;
  #sums: ReceiptSummary | null = null;
  readonly #writeCompleted = new Latch();

  constructor(startReply: () => StreamReply, unreadBytes: number) {
    this.#startReply = startReply;
    this.#unreadBytes = unreadBytes;
  }

  get isFull(): boolean {
    return this.#unread > this.#unreadBytes;
  }

  /** Starts the response, unless it has started. */
  start(): StreamReply {
    this.#out ??= this.#startReply();
    this.flush();
    return this.#out;
  }

  written(n: number, metadata: RecordMetadata): void {
    if (this.#sums !== null) this.#sums.written(n, metadata);
    else if (metadata.copies === undefined)
      this.#add(`{"n":${n},"partition":${metadata.partition},"offset":${metadata.offset}}\n`);
    else {
      const { partition, offset } = metadata;
      const copies = metadata.copies.map((copy) => ({ partition: copy.partition, offset: copy.offset }));
      this.#add(`${JSON.stringify({ n, partition, offset, copies })}\n`);
    }
  }

  rejected(n: number, problem: Problem): void {
    // An outage fails all records in flight at once, and their lines would be many times the limit.
    if (this.#out === null && this.isFull && problem.retriable) this.#sums ??= new ReceiptSummary();
    if (this.#sums !== null) this.#sums.rejected(n, problem);
    else this.#add(`${JSON.stringify({ n, error: problem })}\n`);
  }

  /** Sends the buffered receipts. */
  flush(): void {
    if (!this.#isWriting && this.#out !== null) void this.#write(this.#out);
  }

  /** Resolves when the buffer has space, or the client turns out not to be reading. */
  async room(): Promise<void> {
    while (this.#sums === null && this.isFull && this.#out?.ended === false) {
      const before = this.#completedWrites;
      await this.#writeCompleted.wait(STALL_TIMEOUT_MS);
      if (this.#completedWrites === before) this.#sums = new ReceiptSummary();
    }
  }

  /** Writes the remaining receipts and a final line. */
  finish(last: string): void {
    this.#addSums();
    this.#add(last);
    for (let piece = this.#next(); piece !== undefined; piece = this.#next()) this.#out?.write(piece);
  }

  #add(text: string): void {
    this.#text += text;
    if (this.#text.length >= PIECE_CHARACTERS) this.#sealPiece();
  }

  #addSums(): void {
    const lines = this.#sums?.lines() ?? "";
    this.#sums = null;
    this.#add(lines);
  }

  /** Stored as bytes, because a piece's many small strings need several times the memory. */
  #sealPiece(): void {
    if (this.#text === "") return;
    const piece = Buffer.from(this.#text);
    this.#text = "";
    this.#pieces.push(piece);
    this.#unread += piece.length;
  }

  #next(): Buffer | undefined {
    if (this.#pieces.length === 0) this.#sealPiece();
    return this.#pieces.shift();
  }

  async #write(out: StreamReply): Promise<void> {
    this.#isWriting = true;
    for (let piece = this.#next(); piece !== undefined && !out.ended; piece = this.#next()) {
      if (!out.write(piece)) await out.drained();
      this.#unread -= piece.length;
      this.#completedWrites += 1;
      // The client is reading again: send the summaries, then resume one line per record.
      if (this.#pieces.length === 0) this.#addSums();
      this.#writeCompleted.open();
    }
    this.#isWriting = false;
  }
}
