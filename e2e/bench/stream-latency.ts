/** One NDJSON stream that sends records at a fixed rate. Latency runs from a record's scheduled time to its receipt. */
import { type IncomingMessage, request } from "node:http";
import { createInterface } from "node:readline";
import { build, type Histogram } from "hdr-histogram-js";

/** The interval between checks for due records. */
const TICK_MS = 1;

export interface StreamLoad {
  readonly url: URL;
  /** One record, including its newline. */
  readonly line: string;
  readonly records: number;
  readonly ratePerSecond: number;
}

/** Returns the latencies in microseconds. Rejects if any record fails. */
export async function streamLatency({ url, line, records, ratePerSecond }: StreamLoad): Promise<Histogram> {
  const latencyUs = build({
    lowestDiscernibleValue: 1,
    highestTrackableValue: 60_000_000,
    numberOfSignificantValueDigits: 3,
  });
  const call = request(url, { method: "POST", headers: { "content-type": "application/x-ndjson" } });
  const { promise: responded, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  call.once("response", resolve).once("error", reject);
  const startedAtMs = performance.now();
  let sent = 0;
  const sendDue = () => {
    // The first record is due immediately.
    const due = Math.min(records, 1 + Math.floor(((performance.now() - startedAtMs) * ratePerSecond) / 1000));
    if (due > sent) call.write(line.repeat(due - sent));
    sent = due;
    if (sent === records) {
      clearInterval(timer);
      call.end();
    }
  };
  const timer = setInterval(sendDue, TICK_MS);
  try {
    let receipts = 0;
    for await (const text of createInterface({ input: await responded })) {
      const receipt = JSON.parse(text) as { n?: number; offset?: number };
      if (receipt.n === undefined || receipt.offset === undefined)
        throw new Error(`no receipt of a written record: ${text}`);
      const dueAtMs = startedAtMs + (receipt.n * 1000) / ratePerSecond;
      latencyUs.recordValue(Math.max(1, Math.round((performance.now() - dueAtMs) * 1000)));
      receipts += 1;
    }
    if (receipts !== records) throw new Error(`${receipts} receipts for ${records} records`);
    return latencyUs;
  } finally {
    clearInterval(timer);
    call.destroy();
  }
}
