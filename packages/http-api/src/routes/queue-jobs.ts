/** The routes of workers: receiving jobs and acknowledging them. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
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
import { PAGES } from "@vitrine/http-server";
import { isLostInTransit } from "../faults/route-faults.ts";
import Type, { type TUnsafe } from "typebox";
import { actorOf } from "../access/caller.ts";
import { onQueue } from "../access/permissions.ts";
import { checkQuota } from "../access/quota.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { durationMs } from "../http/parse-date.ts";
import { querySchema, rejectParameter } from "../http/query.ts";
import { ACTION_OPTIONS, misplacedOption } from "../queues/action-options.ts";
import { jobsJson } from "../queues/job-json.ts";
import { ReceiveSignals } from "../queues/receive-signals.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { preferredWait, ReadQuery, WAIT_MS_MAX } from "../reading/records/read-options.ts";
import { COMPRESSIBLE } from "../http/compression.ts";
import { QueueParams, sendJobs } from "./queues.ts";
import { replies, optionalBody } from "./schemas.ts";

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

export const queueJobRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context, gate } = app;
  const signals = new ReceiveSignals(context.closing);

  app.post("/queues/:queue/receive", {
    schema: {
      tags: ["queues"],
      operationId: "receiveJobs",
      summary: "Receive up to max jobs, each locked until it is acknowledged or its lock ends",
      description:
        "Needs READ on the queue's topics too. An unknown queue is created if a topic of that name exists. The " +
        "response has no jobs if none became available during the wait.",
      params: QueueParams,
      querystring: ReceiveQuery,
      response: replies({ 200: ReceiveReply }, [404, 409, 422, 429, 501, 503]),
    },
    config: { permission: onQueue("READ"), openTo: PAGES, audit: "none", kafkaRequest: "ShareFetch" },
    ...COMPRESSIBLE,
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

  app.post("/queues/:queue/topic", {
    schema: {
      tags: ["queues"],
      operationId: "queueTopic",
      summary: "Get the topic for new jobs, and create a missing queue",
      params: QueueParams,
      querystring: TopicQuery,
      response: replies({ 200: QueueTopic }, [404, 409, 422, 501, 503]),
    },
    config: { permission: onQueue("DESCRIBE"), openTo: PAGES, audit: "none" },
    async handler({ params: { queue }, query, services, engine }) {
      const createTopic = (name: string) => services.topics.topicFor(name, CREATE_TOPIC_MS, engine);
      return { topic: await services.queues.topicOf(queue, query.topic, engine, createTopic) };
    },
  });

  app.get("/queues/:queue/workers", {
    schema: {
      tags: ["queues"],
      operationId: "listQueueWorkers",
      summary: "List the HTTP and WebSocket workers that hold jobs or have recently requested some",
      params: QueueParams,
      response: replies({ 200: QueueWorkerList }, [404, 409, 422, 501, 503]),
    },
    config: { permission: onQueue("DESCRIBE") },
    async handler({ params, services }, reply) {
      const workers = await services.queues.workers(params.queue);
      return reply.header("cache-control", "no-store").send({ workers });
    },
  });

  for (const action of JOB_ACTIONS) {
    const schema = ACTION_OPTIONS[action] as unknown as TUnsafe<ActionOptions>;
    app.post(`/queues/:queue/jobs/:receipt/${action}`, {
      schema: {
        tags: ["queues"],
        operationId: `${action}Job`,
        summary: SUMMARIES[action],
        description: "A receipt works until its job is delivered again. Options go in the query or a JSON body.",
        params: JobParams,
        querystring: schema,
        ...optionalBody(schema),
        response: replies({ 200: AcknowledgementResult }, [400, 409, 410, 415, 422, 501, 503]),
      },
      config: {
        permission: onQueue("READ"),
        openTo: PAGES,
        audit: "none",
        kafkaRequest: "ShareAcknowledge",
      },
      async handler({ body, params, query, services }) {
        const repeated = Object.keys(body).find((name) => Object.hasOwn(query, name));
        if (repeated !== undefined) rejectParameter(`?${repeated}`, "is also specified in the body");
        const acknowledgement = { ...query, ...body, receipt: params.receipt, action };
        const result = (await services.queues.acknowledge(params.queue, [acknowledgement]))[0]!;
        return result.ok ? result : throwProblem(result.problem as Problem);
      },
    });
  }

  app.post("/queues/:queue/acknowledge", {
    schema: {
      tags: ["queues"],
      operationId: "acknowledgeJobs",
      summary: "Accept, release, reject, extend or return many jobs; an error has `results` too",
      params: QueueParams,
      body: AcknowledgeBody,
      response: replies({ 200: AcknowledgeReply }, [400, 409, 410, 413, 415, 422, 501, 503]),
    },
    config: { permission: onQueue("READ"), openTo: PAGES, audit: "none", kafkaRequest: "ShareAcknowledge" },
    bodyLimit: ACKNOWLEDGE_BYTES_MAX,
    async handler({ body: { acknowledgements }, params, services }) {
      checkOptions(acknowledgements);
      const results = await services.queues.acknowledge(params.queue, acknowledgements);
      const problem = acknowledgementProblem(results);
      return problem === null ? { results } : throwProblem(problem);
    },
  });
};

function checkOptions(acknowledgements: readonly Acknowledgement[]): void {
  const error = misplacedOption(acknowledgements);
  if (error === null) return;
  const detail = `${error.pointer} ${error.detail}`;
  rejectRequest("invalid-body", detail, { errors: [error] });
}
