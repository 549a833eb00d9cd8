/** The factor by which a window may grow when the previous one contained too few records. */
const GROWTH = 16;
/** After this many reads the search gives up, which may yield fewer records than requested. */
const READS_MAX = 32;

/**
 * Finds the offset at which the last `count` records of a partition start. Subtracting offsets does not work, because
 * compaction leaves gaps and transactions leave markers. The search reads windows from the end of the log backwards,
 * each one forwards, and widens the next window when the gaps are large. It does no I/O: it returns where the next read
 * starts, and the caller reports what that read found.
 */
export class LastRecords {
  readonly #count: number;
  readonly #logStart: number;
  /** No read is needed below this offset, because `#below` has enough of the last records there. */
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
  #reads = 0;
  #start: number | null = null;

  /** `end` is exclusive, so records that are appended later are not counted. */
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

  /** The result; null until it is found. */
  get start(): number | null {
    return this.#start;
  }

  /** Where the next read starts. */
  get at(): number {
    return this.#at;
  }

  /** A read from `at` returned these offsets, which are all that exist before `next`. */
  take(offsets: readonly number[], next: number): void {
    this.#reads++;
    const inside = offsets.filter((offset) => offset < this.#high);
    this.#seen += inside.length;
    this.#last = [...this.#last, ...inside].slice(-this.#missing);
    this.#at = next;
    if (next >= this.#high) this.#close();
    else this.#skip();
    if (this.#start === null && this.#reads >= READS_MAX) this.giveUp();
  }

  /** There is nothing between `at` and the end of the window. */
  nothing(): void {
    this.take([], this.#high);
  }

  /** Estimates the start by assuming that the missing records have no gaps, so it never includes too many. */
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

  /** If the window has far more records than needed, jumps to its end. The records seen so far are the fallback. */
  #skip(): void {
    if (this.#seen < 2 * this.#missing) return;
    const width = this.#widthFor(this.#seen / (this.#at - this.#low));
    if (this.#high - width <= this.#at) return;
    this.#floor = this.#at;
    this.#below = this.#last;
    this.#open(width);
  }

  /** The width that holds the missing records at this density, with a margin. */
  #widthFor(density: number): number {
    return density === 0 ? Number.MAX_SAFE_INTEGER : Math.ceil((1.5 * this.#missing) / density);
  }
}
