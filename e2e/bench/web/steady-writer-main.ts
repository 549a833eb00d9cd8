/** A thread that writes at a fixed rate, so that neither the pages' work nor a slow response delays its clock. */
import { parentPort, workerData } from "node:worker_threads";
import { request } from "undici";

const { url, intervalMs } = workerData as { readonly url: string; readonly intervalMs: number };
let writes: Promise<number>[] = [];

async function timeWrite(): Promise<number> {
  const startMs = performance.now();
  const { statusCode, body } = await request(url, { method: "POST", body: "x" });
  const text = await body.text();
  if (statusCode >= 300) throw new Error(text);
  return performance.now() - startMs;
}

let timer: NodeJS.Timeout | undefined;
parentPort!.on("message", (command: "start" | "stop") => {
  clearInterval(timer);
  if (command === "stop") return void Promise.all(writes).then((timesMs) => parentPort!.postMessage(timesMs));
  writes = [];
  timer = setInterval(() => writes.push(timeWrite()), intervalMs);
});
