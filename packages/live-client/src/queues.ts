/** `vitrine/queues` and `/queues.js`: job queues for browsers and Node. */
import { acknowledgementProblem } from "@vitrine/api";
import { checkAbsolute } from "./base-url.ts";
import { parseReceived, wireAcknowledgement } from "./queues/job-json.ts";
import { HttpQueue } from "./queues/http-queue.ts";
import { addDelayMs, checkInteger, defaultWorkerName, receiveRequest, TIMER_MS_MAX } from "./queues/options.ts";
import type { JobHandler, Queue, QueueOptions, QueueWorker, WorkerOptions } from "./queues/queue-types.ts";
import { topicLookup } from "./queues/queue-topic.ts";
import { SocketQueue } from "./queues/socket-queue.ts";
import { startWorker } from "./queues/worker.ts";
import { ProblemError } from "./problem-error.ts";
import { Producer } from "./produce/producer.ts";
import { envelopesJson } from "./produce-json.ts";
import { checkOptions } from "./known-options.ts";

export type { Problem, ProducedRange, ProducerRecord, Token } from "./browser-types.ts";
export { RejectError, RetryError } from "./queues/job-errors.ts";
export type * from "./queues/queue-types.ts";

const CLUSTER = { url: 1, token: 1, faults: 1 } as const;
const DELIVERY = { lockMs: 1, name: 1, valueFormat: 1 } as const;

/**
 * Calls the handler for each job of the queue, until `stop()`. A job is accepted when the handler returns, and released
 * for another delivery when it throws. Throws a TypeError or RangeError if an argument is invalid.
 */
export function worker<Value = unknown>(
  queue: string,
  handler: JobHandler<Value>,
  options: WorkerOptions<Value>,
): QueueWorker {
  if (typeof handler !== "function") throw new TypeError(`the handler must be a function, but got ${typeof handler}`);
  const http = new HttpQueue(queue, options);
  checkOptions("worker", options, {
    ...CLUSTER,
    ...DELIVERY,
    concurrency: 1,
    jobTimeoutMs: 1,
    onAccepted: 1,
    onError: 1,
  });
  http.urls.forEach(checkAbsolute);
  checkInteger("concurrency", options.concurrency, 1, 1_000);
  checkInteger("lockMs", options.lockMs, 1_000, 43_200_000);
  checkInteger("jobTimeoutMs", options.jobTimeoutMs, 1, TIMER_MS_MAX);
  return startWorker(new SocketQueue(http), handler, { ...options, name: options.name ?? defaultWorkerName() });
}

/** Single calls for a queue. It needs no closing, and does not extend locks. */
export function openQueue<Value = unknown>(queue: string, options: QueueOptions): Queue<Value> {
  const http = new HttpQueue(queue, options);
  checkOptions("openQueue", options, { ...CLUSTER, topic: 1 });
  const topicOf = topicLookup(http, options.topic);
  const producer = new Producer({
    post: (topic, body, delayMs) => http.produce(topic, body, delayMs),
    socketOptions: () => ({
      gateways: http.gateways,
      tokens: http.tokens,
      faults: http.faults,
      client: "vitrine-queue",
    }),
  });
  return {
    async add(jobs, addOptions) {
      http.urls.forEach(checkAbsolute);
      const envelopes = envelopesJson("add", jobs);
      const delayMs = addDelayMs(addOptions);
      return producer.produce(await topicOf(), envelopes, delayMs);
    },
    async receive(wanted = {}) {
      checkOptions("receive", wanted, { ...DELIVERY, max: 1, waitMs: 1, signal: 1 });
      return parseReceived<Value>(await http.receive(receiveRequest(wanted), wanted.signal)).jobs;
    },
    async acknowledge(acknowledgements) {
      if (acknowledgements.length === 0) return [];
      const results = await http.acknowledge(acknowledgements.map(wireAcknowledgement));
      const converted = results.map(({ lock_ms: lockMs, ...rest }) =>
        lockMs === undefined ? rest : { ...rest, lockMs },
      );
      const problem = acknowledgementProblem(converted);
      if (problem !== null) throw new ProblemError(problem);
      return converted;
    },
  };
}
