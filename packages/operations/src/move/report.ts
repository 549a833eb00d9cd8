/** The output of a move. */
const PROGRESS_MS = 1_000;

/** Prints an event, either as its text or as one JSON object with its fields. */
export type Report = (event: string, text: string, fields: Readonly<Record<string, unknown>>) => void;

/** Counts the records copied for one topic, and reports them once a second. */
export class TopicProgress {
  readonly #topic: string;
  readonly #report: Report;
  readonly #startedMs = performance.now();
  #reportedMs = this.#startedMs;
  readonly #total: number;
  copied = 0;

  /** `total`: the number of source offsets to read. */
  constructor(topic: string, total: number, report: Report) {
    this.#topic = topic;
    this.#total = total;
    this.#report = report;
  }

  add(count: number): void {
    this.copied += count;
    const nowMs = performance.now();
    if (nowMs - this.#reportedMs < PROGRESS_MS) return;
    this.#reportedMs = nowMs;
    const [topic, records, total] = [this.#topic, this.copied, this.#total];
    const perSecond = Math.round((records * 1_000) / (nowMs - this.#startedMs));
    const left = perSecond === 0 ? "" : `, ${Math.ceil((total - records) / perSecond)} s left`;
    const text = `  ${topic}: ${records} of up to ${total} records, ${perSecond}/s${left}`;
    this.#report("progress", text, { topic, records, total });
  }
}
