/**
 * Sends receipts to the client, one line per record as long as the client reads, however slowly. Most HTTP clients read
 * only after sending the whole body, so waiting for them would deadlock. Once `unreadBytes` are buffered and nothing
 * has been read for STALL_TIMEOUT_MS, further receipts are summarized until the client drains the buffer.
 */
import type { Problem } from "@vitrine/api";
import { Latch } from "../latch.ts";
import type { StreamReply } from "../http/stream-reply.ts";
import { ReceiptSummary } from "./receipt-summary.ts";
import type { RecordMetadata, ReceiptSink } from "./receipts.ts";

/** Below the shortest write timeout of common clients (5 s). */
const STALL_TIMEOUT_MS = 2_000;
/** The size of one socket write. Each completed write shows that the client is reading. */
const PIECE_CHARACTERS = 64 * 1024;

export class ReceiptLines implements ReceiptSink {
  /** Records written. */
  taken = 0;
  readonly #out: StreamReply;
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

  constructor(out: StreamReply, unreadBytes: number) {
    this.#out = out;
    this.#unreadBytes = unreadBytes;
  }

  written(n: number, metadata: RecordMetadata): void {
    this.taken += 1;
    if (this.#sums !== null) this.#sums.written(n, metadata);
    else if (metadata.copies === undefined && metadata.warning === undefined)
      this.#add(`{"n":${n},"partition":${metadata.partition},"offset":${metadata.offset}}\n`);
    else {
      const { partition, offset, warning } = metadata;
      const copies = metadata.copies?.map((copy) => ({ partition: copy.partition, offset: copy.offset }));
      this.#add(`${JSON.stringify({ n, partition, offset, copies, warning })}\n`);
    }
  }

  rejected(n: number, problem: Problem): void {
    if (this.#sums !== null) this.#sums.rejected(n, problem);
    else this.#add(`${JSON.stringify({ n, error: problem })}\n`);
  }

  /** Sends the buffered receipts. */
  flush(): void {
    if (!this.#isWriting) void this.#write();
  }

  /** Resolves when the buffer has space, or the client turns out not to be reading. */
  async room(): Promise<void> {
    while (this.#sums === null && this.#unread > this.#unreadBytes && !this.#out.ended) {
      const before = this.#completedWrites;
      await this.#writeCompleted.wait(STALL_TIMEOUT_MS);
      if (this.#completedWrites === before) this.#sums = new ReceiptSummary();
    }
  }

  /** Writes the remaining receipts and a final line. */
  finish(last: string): void {
    this.#addSums();
    this.#add(last);
    for (let piece = this.#next(); piece !== undefined; piece = this.#next()) this.#out.write(piece);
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

  async #write(): Promise<void> {
    this.#isWriting = true;
    for (let piece = this.#next(); piece !== undefined && !this.#out.ended; piece = this.#next()) {
      if (!this.#out.write(piece)) await this.#out.drained();
      this.#unread -= piece.length;
      this.#completedWrites += 1;
      // The client is reading again: send the summaries, then resume one line per record.
      if (this.#pieces.length === 0) this.#addSums();
      this.#writeCompleted.open();
    }
    this.#isWriting = false;
  }
}
