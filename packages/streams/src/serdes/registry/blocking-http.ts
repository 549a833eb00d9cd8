/** Synchronous HTTP: a worker thread sends the request while this thread waits, as a Java stream thread would. */
import { MessageChannel, receiveMessageOnPort, Worker } from "node:worker_threads";

export interface HttpRequest {
  readonly url: string;
  /** For `https.request`. */
  readonly options: object;
  readonly body: string | undefined;
  readonly timeoutMs: number;
  readonly responseBytesMax: number;
}

export type HttpResult = { readonly status: number; readonly text: string } | { readonly failure: string };

/** Lookups come in bursts, and a thread takes several megabytes. */
const IDLE_MS = 10_000;

/** Inline, so that it also works after an application's bundler has moved this code. */
const WORKER_SOURCE = `
require("node:worker_threads").parentPort.on("message", ({ request, port, signal }) => {
  const finish = (result) => {
    port.postMessage(result);
    Atomics.store(signal, 0, 1);
    Atomics.notify(signal, 0);
  };
  const fail = (error) => finish({ failure: error.message || error.code });
  const send = async () => {
    const http = require(request.url.startsWith("https:") ? "node:https" : "node:http");
    const options = { ...request.options, agent: false, signal: AbortSignal.timeout(request.timeoutMs + 1000) };
    const response = await new Promise((resolve, reject) =>
      http.request(request.url, options, resolve).on("error", reject).end(request.body));
    const chunks = [];
    let sizeBytes = 0;
    for await (const chunk of response) {
      sizeBytes += chunk.length;
      if (sizeBytes > request.responseBytesMax) throw new Error("the response exceeds " + request.responseBytesMax + " bytes");
      chunks.push(chunk);
    }
    return { status: response.statusCode, text: Buffer.concat(chunks).toString() };
  };
  send().then(finish, fail);
});`;

let running: { readonly worker: Worker; readonly idleTimer: NodeJS.Timeout } | null = null;

function workerThread(): Worker {
  if (running === null) {
    // Without the application's flags, such as --import or --input-type.
    const worker = new Worker(WORKER_SOURCE, { eval: true, execArgv: [] });
    const stop = () => {
      if (running?.worker === worker) running = null;
      void worker.terminate();
    };
    worker.on("error", stop).unref();
    running = { worker, idleTimer: setTimeout(stop, IDLE_MS).unref() };
  }
  running.idleTimer.refresh();
  return running.worker;
}

export function blockingRequest(request: HttpRequest): HttpResult {
  // Each request has its own channel, so a late response cannot be taken for that of the next request.
  const { port1, port2: port } = new MessageChannel();
  const signal = new Int32Array(new SharedArrayBuffer(4));
  try {
    workerThread().postMessage({ request, port, signal }, [port]);
    Atomics.wait(signal, 0, 0, request.timeoutMs);
    const result = receiveMessageOnPort(port1)?.message as HttpResult | undefined;
    return result ?? { failure: `no response within ${request.timeoutMs} ms` };
  } finally {
    port1.close();
  }
}
