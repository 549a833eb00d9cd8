/** Queue administration and dead letters. The routes of workers are in queue-jobs.ts. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import {
  ChangeQueueBody,
  CreateQueueBody,
  DeadJobList,
  expectedProblem,
  OffsetSchema,
  type OpenJob,
  OpenJobList,
  PartitionSchema,
  PurgeReply,
  QueueDetail,
  QueueList,
  RedriveReply,
  rejectRequest,
  throwProblem,
  withSideEffects,
} from "@vitrine/api";
import { QUEUE_LIMITS } from "@vitrine/protocol/types";
import {
  checkCount,
  discardDeadJob,
  listDeadJobs,
  redriveDeadJobs,
  retryDeadJob,
  unknownDeadJob,
  unknownQueue,
} from "@vitrine/queues";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import { authorizeTopics, onQueue } from "../access/permissions.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../http/if-match.ts";
import { querySchema, rejectParameter } from "../http/query.ts";
import { withDeadLetterError } from "../queues/dead-letter-error.ts";
import { deadJobsJson } from "../queues/job-json.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { ReadQuery } from "../reading/records/read-options.ts";
import { CoordinatorListQuery, page, pageOf } from "./page.ts";
import { optionalBody, replies } from "./schemas.ts";
import type { RouteScope } from "./scopes.ts";

export const QueueParams = Type.Object({
  queue: Type.String({
    maxLength: 1_000,
    pattern: "\\S",
    errorMessage: "must not be blank",
    description: "the queue's name, which is the id of its share group",
  }),
});

const REDRIVE_PERMISSIONS = "Needs READ on the dead-letter topic, and READ on the queue's topics, or WRITE for copies.";
const LISTED_DEFAULT = 100;
const REDRIVEN_DEFAULT = 1_000;
const Listed = Type.Integer({
  minimum: 1,
  maximum: QUEUE_LIMITS.recordsMax,
  description: `maximum number of jobs; default ${LISTED_DEFAULT}`,
});
const ListQueuesQuery = querySchema({ ...CoordinatorListQuery.properties, prefix: Type.String({ maxLength: 1_000 }) });
const atMost = (jobs: string) => Type.Integer({ minimum: 0, description: `412 if it has more ${jobs}` });
const PurgeQuery = querySchema({ max_open: atMost("open jobs (lag)") });
const DeleteQuery = querySchema({
  max_open: PurgeQuery.properties.max_open,
  max_dead: atMost("dead jobs"),
  missing_ok: Type.Boolean({ description: "return 204 even if the queue does not exist" }),
});
const OpenJobsQuery = querySchema({
  state: Type.String({ enum: ["in_flight", "waiting", "delayed"], description: "default in_flight" }),
  max: Listed,
});
const DeadQuery = querySchema({ max: Listed, value_format: ReadQuery.properties.value_format });
const Mode = Type.String({
  enum: ["in_place", "copy"],
  description: "copy appends a new record; default in_place",
});
const JobParams = Type.Object({ ...QueueParams.properties, partition: PartitionSchema, offset: OffsetSchema });
const RedriveQuery = querySchema({
  mode: Mode,
  max: Type.Integer({
    minimum: 1,
    maximum: 10_000,
    description: `maximum number of jobs; default ${REDRIVEN_DEFAULT}`,
  }),
});

export const queueRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/queues", {
    schema: {
      tags: ["queues"],
      operationId: "listQueues",
      summary: "List queues by name, with job counts, which are null if unknown; every share group is a queue",
      querystring: ListQueuesQuery,
      response: replies({ 200: QueueList }, [422, 503]),
    },
    config: { permission: { checkedBy: "includes only the queues whose group the caller may DESCRIBE" } },
    async handler(request, reply) {
      const { queues } = request.services;
      const { groups, unavailable } = await queues.list();
      const matching = groups.filter(({ group }) => group.startsWith(request.query.prefix ?? ""));
      const { data } = pageOf(matching, ({ group }) => group, request.query);
      const summaries = new Map(
        (await queues.summarize(data)).map((row) => [row.queue, withDeadLetterError(request, row)]),
      );
      const rows = matching.map(({ group }) => summaries.get(group) ?? { queue: group });
      return page(request, reply, rows, ({ queue }) => queue, { unavailable });
    },
  });

  app.put("/queues/:queue", {
    schema: {
      tags: ["queues"],
      operationId: "putQueue",
      summary: "Create a queue with its topic and dead-letter topic, or apply the given settings to an existing one",
      description:
        "The body is optional. A new queue reads only committed records. Needs READ on the topic, WRITE on the " +
        "dead-letter topic, and CREATE on those that are missing.",
      params: QueueParams,
      headers: Type.Object({
        "if-none-match": Type.Optional(Type.String({ description: "*: only create the queue" })),
      }),
      ...optionalBody(CreateQueueBody),
      response: replies({ 200: QueueDetail, 201: QueueDetail }, [400, 409, 412, 415, 422, 501, 503]),
    },
    config: { permission: onQueue("READ", "ALTER_CONFIGS"), audit: "detailed" },
    async handler({ body, headers, params: { queue }, admin, identity, services: { queues } }, reply) {
      if (queue === "." || queue === "..")
        rejectParameter("queue", `must not be "${queue}", which clients remove from URLs`, "use another name");
      if (body.topic !== undefined) authorizeTopics(identity, "READ", [body.topic]);
      // A queue whose topic was deleted is created again.
      if (headers["if-none-match"] === "*" && (await queues.describe(queue).catch(nullIfUnknown))?.topics.length)
        rejectRequest("queue-exists", `queue ${queue} already exists`, { status: 412 });
      const isCreated = await queues.put(admin, queue, body);
      return reply.code(isCreated ? 201 : 200).send(await withSideEffects("applied", queues.describe(queue)));
    },
  });

  app.get("/queues/:queue", {
    schema: {
      tags: ["queues"],
      operationId: "describeQueue",
      summary: "Describe a queue: settings, job counts per partition, and Kafka share consumers",
      params: QueueParams,
      response: replies({ 200: QueueDetail }, [404, 409, 422, 501, 503]),
    },
    config: { permission: onQueue("DESCRIBE", "DESCRIBE_CONFIGS") },
    async handler(request, reply) {
      const detail = await request.services.queues.describe(request.params.queue);
      return uncached(reply).header("etag", settingsTag(detail)).send(withDeadLetterError(request, detail));
    },
  });

  app.patch("/queues/:queue", {
    schema: {
      tags: ["queues"],
      operationId: "changeQueue",
      summary: "Change a queue's settings, or pause it",
      params: QueueParams,
      headers: IfMatchHeaders,
      body: ChangeQueueBody,
      response: replies({ 200: QueueDetail }, [400, 404, 409, 412, 415, 422, 501, 503]),
    },
    config: { permission: onQueue("DESCRIBE", "ALTER_CONFIGS"), audit: "detailed" },
    async handler(request) {
      const { queue } = request.params;
      const { queues } = request.services;
      const changes = request.body;
      await checkSettings(request, queue);
      await queues.change(request.admin, queue, changes);
      return withSideEffects("applied", queues.describe(queue));
    },
  });

  app.delete("/queues/:queue", {
    schema: {
      tags: ["queues"],
      operationId: "deleteQueue",
      summary: "Delete a queue's progress, dead jobs and settings; its topics remain",
      description: "Its workers get no more jobs. On Apache Kafka, stop them first: a receive creates the queue again.",
      params: QueueParams,
      querystring: DeleteQuery,
      response: replies({ 204: Type.Null() }, [404, 409, 412, 422, 501, 503]),
    },
    config: { permission: onQueue("DELETE", "ALTER_CONFIGS"), audit: "detailed" },
    async handler({ params: { queue }, query, admin, services }, reply) {
      if (query.max_open !== undefined || query.max_dead !== undefined) {
        const { lag = 0, dead = 0 } = (await services.queues.describe(queue).catch(nullIfUnknown)) ?? {};
        checkCount(queue, "open", lag, query.max_open);
        checkCount(queue, "dead", dead, query.max_dead);
      }
      if (!(await services.queues.delete(admin, queue)) && query.missing_ok !== true) throwProblem(unknownQueue(queue));
      return reply.code(204).send();
    },
  });

  app.post("/queues/:queue/purge", {
    schema: {
      tags: ["queues"],
      operationId: "purgeQueue",
      summary: "Skip all waiting, delayed and in-flight jobs; the records stay in the topic",
      params: QueueParams,
      querystring: PurgeQuery,
      response: replies({ 200: PurgeReply }, [404, 409, 412, 422, 501, 503]),
    },
    config: { permission: onQueue("READ"), audit: "detailed" },
    async handler({ params, query, admin, services }) {
      return services.queues.purge(admin, params.queue, query.max_open);
    },
  });

  app.get("/queues/:queue/jobs", {
    schema: {
      tags: ["queues"],
      operationId: "listJobs",
      summary: "List open jobs with their holders and deadlines, without locking them",
      params: QueueParams,
      querystring: OpenJobsQuery,
      response: replies({ 200: OpenJobList }, [404, 409, 422, 501, 503]),
    },
    config: { permission: onQueue("DESCRIBE") },
    async handler({ params, query, services }, reply) {
      const state = (query.state ?? "in_flight") as OpenJob["state"];
      const jobs = await services.queues.openJobs(params.queue, state, query.max ?? LISTED_DEFAULT);
      return uncached(reply).send({ jobs });
    },
  });

  deadLetterRoutes(app);
  singleJobRoutes(app);
};

function deadLetterRoutes(app: RouteScope): void {
  app.get("/queues/:queue/dead", {
    schema: {
      tags: ["queues"],
      operationId: "listDeadJobs",
      summary: "List failed jobs that have not been redriven, with the reason",
      description: "Needs READ on the dead-letter topic.",
      params: QueueParams,
      querystring: DeadQuery,
      response: replies({ 200: DeadJobList }, [404, 409, 422, 501, 503]),
    },
    config: { permission: onQueue("DESCRIBE", "DESCRIBE_CONFIGS") },
    async handler({ params, query, identity, engine, services, context }, reply) {
      const target = await services.queues.deadLetterTarget(params.queue);
      if (target === null) return sendJobs(reply, []);
      authorizeTopics(identity, "READ", [target.deadLetterTopic]);
      const letters = await listDeadJobs(engine, target, query.max ?? LISTED_DEFAULT);
      return sendJobs(reply, await deadJobsJson(context, (query.value_format ?? "auto") as ValueFormat, letters));
    },
  });

  app.post("/queues/:queue/redrive", {
    schema: {
      tags: ["queues"],
      operationId: "redriveJobs",
      summary: "Return failed jobs to the queue, oldest first; the topic's other queues do not receive them",
      description: REDRIVE_PERMISSIONS,
      params: QueueParams,
      querystring: RedriveQuery,
      response: replies({ 200: RedriveReply }, [404, 409, 422, 501, 503]),
    },
    config: { permission: onQueue("READ", "DESCRIBE_CONFIGS"), audit: "detailed" },
    async handler({ params: { queue }, query, identity, engine, services }): Promise<RedriveReply> {
      const inPlace = query.mode === "copy" ? null : await services.queues.jobControl();
      const target = await services.queues.deadLetterTarget(queue);
      if (target === null) return { redriven: 0, skipped: [], remaining: 0 };
      authorizeTopics(identity, "READ", [target.deadLetterTopic]);
      const { cleanupPolicy } = services;
      const result = await redriveDeadJobs({ engine, target, inPlace, cleanupPolicy }, query.max ?? REDRIVEN_DEFAULT);
      const handled = result.redriven + result.skipped.length;
      const [before, after] = [String(result.remaining + handled), String(result.remaining)];
      if (handled > 0)
        engine.noteAction("redrive-queue", [{ of: "group", name: queue, field: "dead jobs", before, after }]);
      return result;
    },
  });
}

function singleJobRoutes(app: RouteScope): void {
  const response = replies({ 204: Type.Null() }, [404, 409, 422, 501, 503]);

  app.post("/queues/:queue/dead/:partition/:offset/retry", {
    schema: {
      tags: ["queues"],
      operationId: "retryDeadJob",
      summary: "Return one dead job to the queue, by its position in the dead-letter topic",
      description: REDRIVE_PERMISSIONS,
      params: JobParams,
      querystring: querySchema({ mode: Mode }),
      response,
    },
    config: { permission: onQueue("READ", "DESCRIBE_CONFIGS") },
    async handler({ params, query, identity, engine, services: { queues, cleanupPolicy } }, reply) {
      const control = await queues.jobControl();
      const target =
        (await queues.deadLetterTarget(params.queue)) ?? throwProblem(unknownDeadJob(params.queue, params));
      authorizeTopics(identity, "READ", [target.deadLetterTopic]);
      await retryDeadJob({ engine, target, inPlace: query.mode === "copy" ? null : control, cleanupPolicy }, params);
      return reply.code(204).send();
    },
  });

  app.delete("/queues/:queue/dead/:partition/:offset", {
    schema: {
      tags: ["queues"],
      operationId: "discardDeadJob",
      summary: "Discard one dead job, by its position in the dead-letter topic; the dead letter remains there",
      description: "Needs READ on the dead-letter topic.",
      params: JobParams,
      response,
    },
    config: { permission: onQueue("READ", "DESCRIBE_CONFIGS") },
    async handler({ params, identity, engine, services: { queues } }, reply) {
      // Fails on Apache Kafka (QD9).
      await queues.jobControl();
      const target =
        (await queues.deadLetterTarget(params.queue)) ?? throwProblem(unknownDeadJob(params.queue, params));
      authorizeTopics(identity, "READ", [target.deadLetterTopic]);
      await discardDeadJob(engine, target, params);
      return reply.code(204).send();
    },
  });

  app.post("/queues/:queue/delayed/:topic/:partition/:offset/run", {
    schema: {
      tags: ["queues"],
      operationId: "runJobNow",
      summary: "End the delay of one job",
      description: "Needs READ on the topic.",
      params: Type.Object({ ...JobParams.properties, topic: Type.String({ maxLength: 249 }) }),
      response,
    },
    config: { permission: onQueue("READ") },
    async handler({ params: { queue, ...job }, identity, services }, reply) {
      authorizeTopics(identity, "READ", [job.topic]);
      await services.queues.runNow(queue, job);
      return reply.code(204).send();
    },
  });
}

function settingsTag({ topics, settings }: QueueDetail): string {
  return tagOf([topics, settings]);
}

async function checkSettings(request: FastifyRequest, queue: string): Promise<void> {
  if (request.headers["if-match"] === undefined) return;
  const detail = await request.services.queues.describe(queue).catch(nullIfUnknown);
  checkIfMatch(request, detail && settingsTag(detail), `the settings of queue ${queue}`);
}

function nullIfUnknown(error: unknown): null {
  if (expectedProblem(error)?.status === 404) return null;
  throw error;
}

function uncached(reply: FastifyReply): FastifyReply {
  return reply.header("cache-control", "no-store");
}

/** `jobs` are JSON texts. */
export function sendJobs(reply: FastifyReply, jobs: readonly string[]): FastifyReply {
  return uncached(reply)
    .type("application/json; charset=utf-8")
    .send(`{"jobs":[${jobs.join(",")}]}\n`);
}
