/**
 * A queue worker process: `node http-worker.ts URLS SETTINGS`. Each request goes to the next URL, so a receipt is used
 * at another process than the one that issued it. It prints the events of `history.ts`, and exits when its input
 * closes.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Acknowledgement, AcknowledgeReply, Job, ReceiveReply } from "@vitrine/api";
import type { QueueEvent } from "./history.ts";

const WORK_MS = 50;
const BACKOFF_MS = 200;
/** Delayed jobs hold back the start offset, so accepts must survive as stored ranges. */
const RELEASE_DELAY_MS = 1_000;

const urls = process.argv[2]!.split(",");
const { queue } = JSON.parse(process.argv[3]!) as { queue: string };
let requests = 0;

process.stdin.on("end", () => process.exit(0)).resume();
for (;;) {
  const requestedAtMs = Date.now();
  const jobs = (await post<ReceiveReply>("receive?max=20&wait=2s"))?.jobs ?? [];
  if (jobs.length === 0) continue;
  await report({ event: "delivered", jobs: namesOf(jobs), requestedAtMs });
  await delay(WORK_MS);
  await acknowledge(jobs);
}

async function acknowledge(jobs: readonly Job[]): Promise<void> {
  const acknowledgements = jobs.map(acknowledgementOf);
  const accepts = (matches: (index: number) => boolean) =>
    namesOf(jobs.filter((_, index) => acknowledgements[index]!.action === "accept" && matches(index)));
  await report({ event: "accepting", jobs: accepts(() => true) });
  let response: AcknowledgeReply | null = null;
  while (response === null) response = await post<AcknowledgeReply>("acknowledge", { acknowledgements });
  const { results } = response;
  await report({ event: "confirmed", jobs: accepts((index) => results[index]!.ok), atMs: Date.now() });
  await report({ event: "denied", jobs: accepts((index) => results[index]!.problem?.status === 409) });
}

function acknowledgementOf({ receipt, value, delivery_count }: Job): Acknowledgement {
  const [kind] = (value as string).split(" ");
  if (kind === "invalid") return { receipt, action: "reject", reason: "invalid job" };
  const fails = kind === "failing" || (kind === "flaky" && delivery_count === 1);
  return fails ? { receipt, action: "release", delay_ms: RELEASE_DELAY_MS } : { receipt, action: "accept" };
}

/** Null after a failure that a killed broker can cause. */
async function post<Body>(path: string, body?: object): Promise<Body | null> {
  const url = `${urls[requests++ % urls.length]}/queues/${queue}/${path}`;
  const content = body && { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const result = await fetch(url, { method: "POST", ...content })
    .then(async (response) => ({ status: response.status, text: await response.text() }))
    .catch(() => null);
  if (result?.status === 200 || result?.text.includes('"results":[')) return JSON.parse(result.text) as Body;
  if (result !== null && result.status <= 500) throw new Error(`${url} returned ${result.status}: ${result.text}`);
  await delay(BACKOFF_MS);
  return null;
}

function namesOf(jobs: readonly Job[]): string[] {
  return jobs.map(({ value }) => value as string);
}

/** Resolves once a SIGKILL can no longer lose the line. */
function report(event: QueueEvent): Promise<unknown> {
  return new Promise((resolve) => process.stdout.write(`${JSON.stringify(event)}\n`, resolve));
}
