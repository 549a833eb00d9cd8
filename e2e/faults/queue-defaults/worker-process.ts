/** A worker for the cluster at the given URL. It prints its events as JSON lines. */
import { writeSync } from "node:fs";
import { worker } from "@vitrine/live-client/queues";
import { CONCURRENCY, handle, QUEUE, STOP_TIMEOUT_MS, type Work, type WorkEvent } from "./jobs.ts";

function report(event: WorkEvent): void {
  writeSync(1, `${JSON.stringify(event)}\n`);
  if (event.type === "crashes") process.kill(process.pid, "SIGKILL");
}

const options = { url: process.argv[2]!, concurrency: CONCURRENCY, onError() {} };
const running = worker<Work>(QUEUE, (job) => handle(job, report), options);
// Standard input also ends if the parent dies.
process.stdin.resume().once("end", () => void running.stop({ timeoutMs: STOP_TIMEOUT_MS }));
await running.done;
process.exit();
