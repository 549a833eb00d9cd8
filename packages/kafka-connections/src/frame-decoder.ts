import { copyInto } from "@vitrine/protocol/copy-into";

/** The stream is not a valid sequence of frames; the connection must be closed. */
export class FrameError extends Error {
  override readonly name: string = "FrameError";
}

/** The declared frame length exceeds the limit. */
export class FrameTooLarge extends FrameError {
  override readonly name = "FrameTooLarge";
  readonly sizeBytes: number;

  constructor(sizeBytes: number, maxBytes: number) {
    super(`a frame of ${sizeBytes} bytes, which exceeds the limit of ${maxBytes}`);
    this.sizeBytes = sizeBytes;
  }
}

/** Frames up to this size are allocated immediately. Their pages stay untouched until bytes arrive. */
const FIRST_CAPACITY = 1024 * 1024;
/** This much of an incomplete frame is buffered before the frame needs admission. */
const UNADMITTED_BYTES_MAX = 64 * 1024;
/** The bytes after the length that are read before allocation: a request's API key and version, or a correlation id. */
const HEAD_BYTES = 4;
const EMPTY = new Uint8Array(0);

/**
 * Allocates uninitialized memory for a frame. `key` is the frame's first int16 (a request's API key), or -1 if it has
 * not arrived.
 */
export type FrameMemory = (sizeBytes: number, key: number) => Uint8Array;

const ordinaryMemory: FrameMemory = (sizeBytes) => Buffer.allocUnsafe(sizeBytes);

/**
 * Called once enough of a frame has arrived to allocate its memory, and again on each `next` until it returns true. The
 * frame waits until then.
 */
export type FrameAdmission = (sizeBytes: number, key: number) => boolean;

const alwaysAdmitted: FrameAdmission = () => true;

/**
 * Splits a stream of chunks into frames: an int32 length, then that many bytes. Each frame is copied once, so the read
 * buffer can be reused; if the copy is in the log's memory, its batches need no further copy. A declared length alone
 * allocates at most 1 MiB, which stays untouched.
 */
export class FrameDecoder {
  readonly #memory: FrameMemory;
  readonly #admission: FrameAdmission;
  /** The unconsumed input. It is the caller's memory until `copyRemainder` is called. */
  #chunk: Uint8Array = EMPTY;
  #at = 0;
  /** The frame that is being assembled. */
  #frame: Uint8Array | null = null;
  #filled = 0;
  #needed = 0;
  #key = -1;
  #isAdmitted = false;
  /** Whether the current frame waits for admission. */
  isWaiting = false;
  /** Length and first bytes of a frame that begins at the end of a chunk. */
  readonly #head = Buffer.alloc(4 + HEAD_BYTES);
  #headFilled = 0;

  constructor(memory: FrameMemory = ordinaryMemory, admission: FrameAdmission = alwaysAdmitted) {
    this.#memory = memory;
    this.#admission = admission;
  }

  /**
   * Adds a chunk. The caller may reuse it after `copyRemainder`, or once `next` has returned null and no frame is
   * waiting.
   */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    if (this.#at === this.#chunk.length) this.#chunk = chunk;
    else this.#chunk = Buffer.concat([this.#chunk.subarray(this.#at), chunk]);
    this.#at = 0;
  }

  /** Copies the unconsumed bytes, so that the last chunk can be reused. */
  copyRemainder(): void {
    if (this.#at < this.#chunk.length) this.#chunk = Buffer.from(this.#chunk.subarray(this.#at));
    else this.#chunk = EMPTY;
    this.#at = 0;
  }

  /** Buffered bytes that have not been returned in a frame. */
  get bufferedBytes(): number {
    return this.#chunk.length - this.#at + this.#filled + this.#headFilled;
  }

  /**
   * The next complete frame without its length prefix; null if it is incomplete or waiting. Throws FrameError if the
   * length is negative or above `maxBytes`.
   */
  next(maxBytes: number): Uint8Array | null {
    if (this.#frame === null && !this.#begin(maxBytes)) return null;
    return this.#fill();
  }

  /** Reads the next frame's length and allocates its memory. Returns false if more input is needed. */
  #begin(maxBytes: number): boolean {
    const left = this.#chunk.length - this.#at;
    if (this.#headFilled === 0 && left >= 4 + HEAD_BYTES) {
      const { length, key } = readHead(this.#chunk, this.#at);
      this.#startFrame(checkLength(length, maxBytes), key);
      this.#at += 4;
      return true;
    }
    // Rare: the chunk ends within the header, which is collected byte by byte. The frame may be shorter than
    // `HEAD_BYTES`.
    while (this.#at < this.#chunk.length && !this.#isHeadComplete(maxBytes))
      this.#head[this.#headFilled++] = this.#chunk[this.#at++]!;
    if (!this.#isHeadComplete(maxBytes)) return false;
    const { length, key } = readHead(this.#head, 0);
    this.#startFrame(length, length < 2 ? -1 : key);
    this.#reserve(this.#headFilled - 4);
    this.#frame!.set(this.#head.subarray(4, this.#headFilled));
    this.#filled = this.#headFilled - 4;
    this.#headFilled = 0;
    return true;
  }

  #isHeadComplete(maxBytes: number): boolean {
    if (this.#headFilled < 4) return false;
    return this.#headFilled - 4 >= Math.min(HEAD_BYTES, checkLength(this.#head.readInt32BE(0), maxBytes));
  }

  #startFrame(length: number, key: number): void {
    const isTakenAtOnce = length > 0 && length <= Math.max(FIRST_CAPACITY, this.#chunk.length);
    this.#frame = isTakenAtOnce ? this.#memory(length, key) : EMPTY;
    this.#isAdmitted = false;
    this.#filled = 0;
    this.#needed = length;
    this.#key = key;
  }

  /** Copies input into the current frame, and returns the frame if it is complete. */
  #fill(): Uint8Array | null {
    const from = this.#at;
    const end = Math.min(this.#chunk.length, from + this.#needed - this.#filled);
    const count = end - from;
    const filled = this.#filled + count;
    if (filled < this.#needed && filled > UNADMITTED_BYTES_MAX && !this.#isAdmitted) {
      this.#isAdmitted = this.#admission(this.#needed, this.#key);
      this.isWaiting = !this.#isAdmitted;
      if (this.isWaiting) return null;
    }
    if (count > 0) {
      this.#reserve(this.#filled + count);
      const isWhole = from === 0 && end === this.#chunk.length;
      copyInto(this.#frame!, isWhole ? this.#chunk : this.#chunk.subarray(from, end), this.#filled);
      this.#filled += count;
      this.#at = end;
    }
    if (this.#filled < this.#needed) {
      this.#chunk = EMPTY;
      this.#at = 0;
      return null;
    }
    const frame = this.#frame!;
    this.#frame = null;
    this.#filled = 0;
    // The rest of the frame may have arrived while it waited for admission.
    this.isWaiting = false;
    return frame;
  }

  #reserve(size: number): void {
    const open = this.#frame!;
    if (size <= open.length) return;
    const larger =
      size > UNADMITTED_BYTES_MAX ? this.#memory(this.#needed, this.#key) : ordinaryMemory(UNADMITTED_BYTES_MAX, -1);
    copyInto(larger, open.subarray(0, this.#filled));
    this.#frame = larger;
  }
}

function readHead(bytes: Uint8Array, at: number): { length: number; key: number } {
  const length = (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
  return { length, key: (bytes[at + 4]! << 8) | bytes[at + 5]! };
}

function checkLength(length: number, maxBytes: number): number {
  if (length < 0) throw new FrameError(`a frame declares a length of ${length} bytes`);
  if (length > maxBytes) throw new FrameTooLarge(length, maxBytes);
  return length;
}
