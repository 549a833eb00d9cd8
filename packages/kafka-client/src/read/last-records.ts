/** The factor by which a window may grow when the previous one contained too few records. */
const GROWTH = 16;
/** Looks at one partition. Beyond it what is missing is counted in offsets, so that fewer records come. */
const LOOKS_MAX = 32;

/**
 * Finds the offset at which the last `count` records of a partition start. Subtracting offsets does not work, because
 * compaction leaves gaps and transactions leave markers. The search reads windows from the end of the log backwards,
 * each one forwards, and widens the next window when the gaps are large. It does no I/O: it returns where the next read
 * starts, and the caller reports what that read found.
 */
export class LastRecords {
  readonly #count: number;
  readonly #logStart: number;
  /** No look is needed below it: `#below` has the last records there, as many as were missing. */
  #floor: number;
  #below: readonly number[] = [];
  /** From here to the end all records are counted. */
  #high: number;
  #found = 0;
  /** The window from `#low` to `#high`, read up to `#at`. */
  #low: number;
  #at: number;
  #seen = 0;
  /** Offsets of the last records of the window, as many as are missing. */
  #last: number[] = [];
  #looks = 0;
  #start: number | null = null;

  /** `end`: exclusive; what is appended later is not counted. */
  constructor(count: number, logStart: number, end: number) {
    this.#count = count;
    this.#logStart = logStart;
    this.#floor = logStart;
    this.#high = end;
    this.#low = end;
    this.#at = end;
    if (count <= 0 || end <= logStart) this.#start = end;
    else this.#open(count);
  }

  /** The offset of the first of them; null: not found yet. */
  get start(): number | null {
    return this.#start;
  }

  /** Where the next look begins. */
  get at(): number {
    return this.#at;
  }

  /** A look at `at` gave the records with these offsets, and all that there is before `next`. */
  take(offsets: readonly number[], next: number): void {
    this.#looks++;
    const inside = offsets.filter((offset) => offset < this.#high);
    this.#seen += inside.length;
    this.#last = [...this.#last, ...inside].slice(-this.#missing);
    this.#at = next;
    if (next >= this.#high) this.#close();
    else this.#skip();
    if (this.#start === null && this.#looks >= LOOKS_MAX) this.giveUp();
  }

  /** There is nothing between `at` and the end of the window. */
  nothing(): void {
    this.take([], this.#high);
  }

  /** Does with what is known: the rest is counted in offsets, of which there are never fewer than records. Gives the start. */
  giveUp(): number {
    this.#start ??= Math.max(this.#logStart, this.#high - this.#missing);
    return this.#start;
  }

  get #missing(): number {
    return this.#count - this.#found;
  }

  #open(width: number): void {
    this.#low = Math.max(this.#floor, this.#high - width);
    this.#at = this.#low;
    this.#seen = 0;
    this.#last = [];
  }

  #close(): void {
    const width = this.#high - this.#low;
    if (this.#last.length === this.#missing) {
      this.#start = this.#last[0]!;
      return;
    }
    this.#found += this.#last.length;
    this.#high = this.#low;
    if (this.#low === this.#floor) this.#start = this.#below.at(-this.#missing) ?? this.#logStart;
    else this.#open(Math.min(width * GROWTH, this.#widthFor(this.#seen / width)));
  }

  /** The window holds far more than is missing: only its end matters, and what was seen if there is nothing. */
  #skip(): void {
    if (this.#seen < 2 * this.#missing) return;
    const width = this.#widthFor(this.#seen / (this.#at - this.#low));
    if (this.#high - width <= this.#at) return;
    this.#floor = this.#at;
    this.#below = this.#last;
    this.#open(width);
  }

  /** Offsets that hold what is missing, and some more, where so many of them are records. */
  #widthFor(density: number): number {
    return density === 0 ? Number.MAX_SAFE_INTEGER : Math.ceil((1.5 * this.#missing) / density);
  }
}
