import { build, type Histogram } from "hdr-histogram-js";
import { Pool } from "undici";
import type { Acknowledged, LoadReport, FailedWrite } from "../fixtures/workloads/write-load.ts";

/**
 * Produces over HTTP at a fixed rate, regardless of responses. Latency is measured from each request's scheduled time,
 * which avoids coordinated omission.
 */
export interface OpenLoopOptions {
  readonly url: string;
  readonly path: string;
  readonly ratePerSecond: number;
  /** Each value starts with a unique number. */
  readonly valueBytes: number;
  /** The limit on requests in flight. Further requests are dropped and counted. */
  readonly outstandingMax: number;
}

/** The interval between checks for due requests. */
const TICK_MS = 2;

export class OpenLoop {
  readonly histogramUs: Histogram = build({
    lowestDiscernibleValue: 1,
    highestTrackableValue: 60_000_000,
    numberOfSignificantValueDigits: 3,
  });
  readonly acknowledged: Acknowledged[] = [];
  readonly failed: FailedWrite[] = [];
  dropped = 0;
  #sent = 0;
  #outstanding = 0;
  #stopped = false;
  readonly #options: OpenLoopOptions;
  readonly #pool: Pool;
  readonly #startedAtMs = performance.now();
  readonly #timer: NodeJS.Timeout;
  #stoppedAtMs = 0;

  constructor(options: OpenLoopOptions) {
    this.#options = options;
    this.#pool = new Pool(options.url, { connections: options.outstandingMax, pipelining: 1 });
    this.#timer = setInterval(() => this.#sendDue(), TICK_MS);
  }

  /** Requests sent per second over the entire run. A run that misses its target rate is invalid. */
  get achievedPerSecond(): number {
    return (
      this.acknowledged.length / (((this.#stopped ? this.#stoppedAtMs : performance.now()) - this.#startedAtMs) / 1000)
    );
  }

  latencyMs(percentile: number): number {
    return this.histogramUs.getValueAtPercentile(percentile) / 1000;
  }

  /** Stops sending, and waits for the requests in flight. */
  async stop(): Promise<LoadReport> {
    clearInterval(this.#timer);
    this.#stopped = true;
    this.#stoppedAtMs = performance.now();
    const deadline = performance.now() + 10_000;
    while (this.#outstanding > 0 && performance.now() < deadline) await new Promise((next) => setTimeout(next, 10));
    await this.#pool.destroy();
    return { acknowledged: this.acknowledged, failed: this.failed, longestGapMs: longestGapMs(this.acknowledged) };
  }

  #sendDue(): void {
    const { ratePerSecond, outstandingMax } = this.#options;
    // The first request is due immediately.
    const due = 1 + Math.floor(((performance.now() - this.#startedAtMs) * ratePerSecond) / 1000);
    while (this.#sent < due) {
      const value = this.#sent++;
      const dueAtMs = this.#startedAtMs + (value * 1000) / ratePerSecond;
      if (this.#outstanding >= outstandingMax) this.dropped++;
      else void this.#send(value, dueAtMs);
    }
  }

  async #send(value: number, dueAtMs: number): Promise<void> {
    this.#outstanding++;
    try {
      const { path, valueBytes } = this.#options;
      const reply = await this.#pool.request({ method: "POST", path, body: String(value).padEnd(valueBytes) });
      const body = (await reply.body.json()) as {
        offsets?: { partition: number; first_offset: number }[];
      } & FailedWrite["problem"];
      const atMs = performance.now();
      const at = body.offsets?.[0];
      if (reply.statusCode < 300 && at) {
        this.acknowledged.push({ value, partition: at.partition, offset: at.first_offset, atMs });
        this.histogramUs.recordValue(Math.max(1, Math.round((atMs - dueAtMs) * 1000)));
      } else this.failed.push({ value, partition: null, status: reply.statusCode, atMs, problem: body });
    } catch (error) {
      this.failed.push({
        value,
        partition: null,
        status: 0,
        atMs: performance.now(),
        problem: { detail: String(error) },
      });
    } finally {
      this.#outstanding--;
    }
  }
}

/** Longest time between two acknowledgements. */
export function longestGapMs(acknowledged: readonly Acknowledged[]): number {
  const times = acknowledged.map((item) => item.atMs).toSorted((a, b) => a - b);
  return times.reduce((longest, atMs, index) => Math.max(longest, atMs - (times[index - 1] ?? atMs)), 0);
}
