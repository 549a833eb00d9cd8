/** The routes of workers: receiving jobs and acknowledging them. */
import {
  AcknowledgeBody,
  Acknowledgement,
  acknowledgementProblem,
  AcknowledgementResult,
  AcknowledgeReply,
  JOB_ACTIONS,
  type Problem,
  QueueTopic,
  QueueWorkerList,
  ReceiveFrame,
  ReceiveReply,
  rejectRequest,
  throwProblem,
} from "@vitrine/api";
import { QUEUE_LIMITS } from "@vitrine/protocol/types";
import { isLostInTransit } from "../faults/route-faults.ts";
import Type, { type TUnsafe } from "typebox";
import { actorOf } from "../access/caller.ts";
import { onQueue } from "../access/permissions.ts";
import { checkQuota } from "../access/quota.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { hasBody } from "../body/read-body.ts";
import { readJson } from "../body/read-json.ts";
import { durationMs } from "../http/parse-date.ts";
import { querySchema, rejectParameter } from "../http/query.ts";
import type { HttpContext } from "../options.ts";
import { ACTION_OPTIONS, misplacedOption } from "../queues/action-options.ts";
import { jobsJson } from "../queues/job-json.ts";
import { ReceiveSignals } from "../queues/receive-signals.ts";
import type { ValueFormat } from "../read/format.ts";
import { preferredWait, ReadQuery, WAIT_MS_MAX } from "../read/read-options.ts";
import type { TailGate } from "../read/tail-gate.ts";
import { COMPRESSIBLE } from "../http/compression.ts";
import { addRoute } from "./add-route.ts";
import { QueueParams, sendJobs } from "./queues.ts";
import { bodies, replies } from "./schemas.ts";
import type { RouteList } from "./route-list.ts";

const { receipt, lock_ms } = Acknowledgement.properties;
const JobParams = Type.Object({ ...QueueParams.properties, receipt });
const ReceiveQuery = querySchema({
  max: Type.Integer({ minimum: 1, maximum: QUEUE_LIMITS.recordsMax, description: "maximum number of jobs; default 1" }),
  wait: ReadQuery.properties.wait,
  lock_ms,
  worker: Type.String({
    maxLength: QUEUE_LIMITS.workerLengthMax,
    description: "shown as the holder of the jobs; default: the caller's address",
  }),
  running: ReceiveFrame.properties.running,
  value_format: ReadQuery.properties.value_format,
});

type ActionOptions = Omit<Acknowledgement, "receipt" | "action">;

const SUMMARIES: Readonly<Record<Acknowledgement["action"], string>> = {
  accept: "Complete a job; repeating the request succeeds",
  release: "Return a job for another delivery, optionally after a delay",
  reject: "Fail a job, which moves it to the dead-letter topic",
  extend: "Restart a job's lock",
  return: "Give a job back without using an attempt, as a worker does when it stops",
};
/** Fits the maximum number of acknowledgements, each with the longest reason, fully escaped. */
const ACKNOWLEDGE_BYTES_MAX = 8 * 1024 * 1024;

const TopicQuery = querySchema({
  topic: Type.String({ minLength: 1, maxLength: 249, description: "the topic that the queue must read" }),
});

const CREATE_TOPIC_MS = 10_000;

export function queueJobRoutes(routes: RouteList, context: HttpContext, gate: TailGate): void {
  const idleMs = context.limits.bufferedBodyIdleMs;
  const signals = new ReceiveSignals(context.closing);

  addRoute(routes, "POST", "/queues/:queue/receive", {
    tags: ["queues"],
    operationId: "receiveJobs",
    permission: onQueue("READ"),
    summary: "Receive up to max jobs, each locked until it is acknowledged or its lock ends",
    description:
      "Needs READ on the queue's topics too. An unknown queue is created if a topic of that name exists. The " +
      "response has no jobs if none became available during the wait.",
    params: QueueParams,
    querystring: ReceiveQuery,
    options: COMPRESSIBLE,
    response: replies({ 200: ReceiveReply }, [404, 409, 422, 429, 501, 503]),
    async handler(request, reply) {
      const { query, headers, params, services } = request;
      checkQuota(request.engine, reply, "fetch");
      const waitMs = query.wait === undefined ? preferredWait(headers["prefer"]?.toString()) : durationMs(query.wait);
      const options = {
        max: query.max ?? 1,
        waitMs: Math.min(WAIT_MS_MAX, waitMs ?? 0),
        lockMs: query.lock_ms ?? null,
        worker: query.worker ?? actorOf(request).address ?? "",
        running: query.running,
      };
      const receive = (signal: AbortSignal) =>
        services.queues.receive(params.queue, { signal, ...options }, request.engine);
      const jobs = await gate.count(reply, () => signals.during(reply, receive));
      if (jobs.length === 0) throwIfRevoked(reply);
      const receipts = jobs.map((job) => job.receipt);
      const returnJobs = () => void services.queues.returnJobs(params.queue, receipts);
      const format = (query.value_format ?? "auto") as ValueFormat;
      const texts = await jobsJson(request.context, format, jobs).catch((error: unknown) => {
        returnJobs();
        throw error;
      });
      if (reply.raw.destroyed) returnJobs();
      else if (jobs.length > 0)
        reply.raw.once("close", () => reply.raw.writableFinished || isLostInTransit(reply.raw) || returnJobs());
      return sendJobs(reply, texts);
    },
  });

  addRoute(routes, "POST", "/queues/:queue/topic", {
    tags: ["queues"],
    operationId: "queueTopic",
    permission: onQueue("DESCRIBE"),
    summary: "Get the topic for new jobs, and create a missing queue",
    params: QueueParams,
    querystring: TopicQuery,
    response: replies({ 200: QueueTopic }, [404, 409, 422, 501, 503]),
    async handler({ params: { queue }, query, services, engine }) {
      const createTopic = (name: string) => services.topics.topicFor(name, CREATE_TOPIC_MS, engine);
      return { topic: await services.queues.topicOf(queue, query.topic, engine, createTopic) };
    },
  });

  addRoute(routes, "GET", "/queues/:queue/workers", {
    tags: ["queues"],
    operationId: "listQueueWorkers",
    permission: onQueue("DESCRIBE"),
    summary: "List the HTTP and WebSocket workers that hold jobs or have recently requested some",
    params: QueueParams,
    response: replies({ 200: QueueWorkerList }, [404, 409, 422, 501, 503]),
    async handler({ params, services }, reply) {
      const workers = await services.queues.workers(params.queue);
      return reply.header("cache-control", "no-store").send({ workers });
    },
  });

  for (const action of JOB_ACTIONS) {
    const schema = ACTION_OPTIONS[action] as unknown as TUnsafe<ActionOptions>;
    addRoute(routes, "POST", `/queues/:queue/jobs/:receipt/${action}`, {
      tags: ["queues"],
      operationId: `${action}Job`,
      permission: onQueue("READ"),
      summary: SUMMARIES[action],
      description: "A receipt works until its job is delivered again. Options go in the query or a JSON body.",
      params: JobParams,
      querystring: schema,
      options: { config: { skipsBodyGuard: true } },
      response: replies({ 200: AcknowledgementResult }, [400, 409, 410, 415, 422, 501, 503]),
      async handler({ raw, params, query, services }) {
        const body = hasBody(raw) ? await readJson(raw, schema, { idleMs, empty: {} }) : {};
        const repeated = Object.keys(body).find((name) => Object.hasOwn(query, name));
        if (repeated !== undefined) rejectParameter(`?${repeated}`, "is also specified in the body");
        const acknowledgement = { ...query, ...body, receipt: params.receipt, action };
        const result = (await services.queues.acknowledge(params.queue, [acknowledgement]))[0]!;
        return result.ok ? result : throwProblem(result.problem as Problem);
      },
    });
  }

  addRoute(routes, "POST", "/queues/:queue/acknowledge", {
    tags: ["queues"],
    operationId: "acknowledgeJobs",
    permission: onQueue("READ"),
    summary: "Accept, release, reject, extend or return many jobs; an error has `results` too",
    params: QueueParams,
    body: bodies({ "application/json": AcknowledgeBody }),
    response: replies({ 200: AcknowledgeReply }, [400, 409, 410, 413, 415, 422, 501, 503]),
    async handler({ raw, params, services }) {
      const { acknowledgements } = await readJson(raw, AcknowledgeBody, { idleMs, bytesMax: ACKNOWLEDGE_BYTES_MAX });
      checkOptions(acknowledgements);
      const results = await services.queues.acknowledge(params.queue, acknowledgements);
      const problem = acknowledgementProblem(results);
      return problem === null ? { results } : throwProblem(problem);
    },
  });
}

function checkOptions(acknowledgements: readonly Acknowledgement[]): void {
  const error = misplacedOption(acknowledgements);
  if (error === null) return;
  const detail = `${error.pointer} ${error.detail}`;
  rejectRequest({ status: 422, slug: "invalid-body", title: "Invalid body", detail, errors: [error] });
}
