/** Converts CR LF (Windows) and lone CR (classic Mac OS, some exports) line endings to LF. */
const LF = 0x0a;
const CR = 0x0d;

/** `any`: LF, CR LF and CR end a line. `first`: the same if the first line ends in CR alone, else only LF does. */
export type LineEndRule = "any" | "first";

export class LineEnds {
  /** Whether a lone CR ends a line. Null until the first line ending decides it. */
  #crEnds: boolean | null;
  #afterCr = false;

  constructor(rule: LineEndRule) {
    this.#crEnds = rule === "any" ? true : null;
  }

  push(chunk: Uint8Array): Uint8Array {
    if (this.#crEnds === null) return this.#decide(chunk);
    if (!this.#crEnds || chunk.length === 0 || (!this.#afterCr && !chunk.includes(CR))) return chunk;
    const out = new Uint8Array(chunk.length);
    let length = 0;
    for (const byte of chunk) {
      // The CR of a CR LF pair has already been written as LF.
      if (byte !== LF || !this.#afterCr) out[length++] = byte === CR ? LF : byte;
      this.#afterCr = byte === CR;
    }
    return out.subarray(0, length);
  }

  #decide(chunk: Uint8Array): Uint8Array {
    if (this.#afterCr && chunk.length > 0) {
      this.#afterCr = false;
      // The previous chunk ended in a CR that was held back. This byte shows whether it was part of CR LF.
      return this.#settle(chunk[0] !== LF, Buffer.concat([Buffer.of(CR), chunk]));
    }
    const cr = chunk.indexOf(CR);
    const lf = chunk.indexOf(LF);
    if (lf !== -1 && (cr === -1 || lf < cr)) return this.#settle(false, chunk);
    if (cr === -1) return chunk;
    if (cr < chunk.length - 1) return this.#settle(chunk[cr + 1] !== LF, chunk);
    this.#afterCr = true;
    return chunk.subarray(0, cr);
  }

  #settle(crEnds: boolean, chunk: Uint8Array): Uint8Array {
    this.#crEnds = crEnds;
    return this.push(chunk);
  }
}
