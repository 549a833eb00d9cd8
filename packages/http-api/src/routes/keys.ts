/** GET, PUT, PATCH and DELETE /topics/{topic}/keys/{key}: a topic as a map from keys to values. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { ABSENT_VERSION, formatVersion, ProblemError, ProduceReply, rejectRequest } from "@vitrine/api";
import { Backoff, conditionMismatch, fail, findTopic, KafkaError, type NewRecord } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { KEY_LIMITED_PAGES } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type, { type Static } from "typebox";
import { onTopic } from "../access/permissions.ts";
import { checkQuota } from "../access/quota.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { jsonValue } from "../body/envelope.ts";
import { isJson } from "../body/json-scanner.ts";
import { mediaType } from "../body/media-type.ts";
import { type Condition, readCondition } from "../writing/conditions/write-condition.ts";
import { hasVersion } from "../http/etag.ts";
import { querySchema } from "../http/query.ts";
import { readKey, recordOfKey, rejectTypedKeys, valueAsStored } from "../writing/keys/key-state.ts";
import { mergePatch } from "../writing/keys/merge-patch.ts";
import { writeIdentity } from "../writing/produce/identity-headers.ts";
import { WriteQuery, writeOptions } from "../writing/produce/write-options.ts";
import { findTopicToRead } from "../reading/records/read-options.ts";
import type { TailGate } from "../http/tail-gate.ts";
import { requireRetainedState, STATE_CONFIGS } from "../writing/socket-produce/state-topic.ts";
import { sendRawValue } from "./one-record.ts";
import { produceAllowed, readOneValue } from "./produce.ts";
import { bodies, ByMediaType, BYTES, replies, TopicParams } from "./schemas.ts";

const PATH = "/topics/:topic/keys/:key";
const KeyParams = Type.Object({ ...TopicParams.properties, key: Type.String({ minLength: 1 }) });
const KeyQuery = querySchema({ timeout: WriteQuery.properties.timeout });
const KeyHeaders = Type.Object({
  "if-match": Type.Optional(Type.String({ description: "only if the key has this ETag; with *, if it has any value" })),
  "if-none-match": Type.Optional(Type.String({ description: "*: only if it has no value" })),
});
const WRITE_PROBLEMS = [404, 409, 412, 422, 429, 501, 503, 504, 507];
const BODY_PROBLEMS = [400, 413, 415, ...WRITE_PROBLEMS];

type KeyRequest = FastifyRequest<{ Params: Static<typeof KeyParams>; Querystring: Static<typeof KeyQuery> }>;
type KeyCondition = Condition | "any-value" | undefined;
type Content = Pick<NewRecord, "value" | "headers">;

export const keyRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  const { limits } = app.context;
  const tags = ["records"];
  app.get(PATH, {
    schema: {
      tags,
      operationId: "getKey",
      summary: "Get a key's value, with its version as the ETag",
      params: KeyParams,
      querystring: querySchema({}),
      response: replies(
        { 200: new ByMediaType({ "*/*": Type.Unknown() }), 304: Type.Null() },
        [404, 409, 422, 429, 503],
      ),
    },
    config: { permission: onTopic("READ"), openTo: KEY_LIMITED_PAGES, kafkaRequest: "Fetch" },
    async handler(request, reply) {
      const { context, params } = request;
      const topic = await findTopicToRead(context.engine, { params, query: {} }).catch((error: unknown) => {
        if (isMissingTopic(error)) reply.header("etag", `"${ABSENT_VERSION}"`);
        throw error;
      });
      checkQuota(context.engine, reply, "fetch");
      const current = await readKey(context, topic, params.key, gate.signalOf(reply));
      throwIfRevoked(reply);
      const tag = current?.tag ?? ABSENT_VERSION;
      reply.headers({ etag: `"${tag}"`, "cache-control": "no-store" });
      if (current === null) {
        await rejectTypedKeys(context, topic.name);
        const detail = `the key ${JSON.stringify(params.key)} has no value in ${topic.name}`;
        rejectRequest("unknown-key", detail);
      }
      if (hasVersion(request.headers["if-none-match"], tag)) return reply.code(304).send();
      return sendRawValue(reply, topic.name, current.record, current.value);
    },
  });
  app.put(PATH, {
    schema: {
      tags,
      params: KeyParams,
      querystring: KeyQuery,
      headers: KeyHeaders,
      operationId: "putKey",
      summary: "Set a key's value; a missing topic is created compacted",
      body: bodies({ "application/json": {}, "*/*": BYTES }),
      response: replies({ 200: ProduceReply }, BODY_PROBLEMS),
    },
    config: { permission: onTopic("WRITE"), openTo: KEY_LIMITED_PAGES, audit: "none", kafkaRequest: "Produce" },
    async handler(request, reply) {
      const condition = conditionOf(request);
      const content = await readOneValue(request, mediaType(request.headers["content-type"]), limits);
      rejectNull(content.value);
      const topic = await stateTopic(request, condition);
      return writeKeyIf(request, reply, { topic, condition, gate }, content);
    },
  });
  app.patch(PATH, {
    schema: {
      tags,
      params: KeyParams,
      querystring: KeyQuery,
      headers: KeyHeaders,
      operationId: "patchKey",
      summary: "Apply a JSON merge patch to a key's value, and return the result; it needs READ too",
      body: bodies({ "application/merge-patch+json": {}, "application/json": {} }),
      response: replies({ 200: Type.Unknown() }, BODY_PROBLEMS),
    },
    config: { permission: onTopic("WRITE"), openTo: KEY_LIMITED_PAGES, audit: "none", kafkaRequest: "Produce" },
    async handler(request, reply) {
      const condition = conditionOf(request);
      // A patch is a conditional write, with the same requirements.
      readCondition(request, request.params.topic, ABSENT_VERSION, undefined);
      const { value } = await readOneValue(request, mediaType(request.headers["content-type"]), limits);
      const patch = jsonValue(value ?? new Uint8Array(0));
      rejectNull(patch);
      const topic = await stateTopic(request, condition);
      let merged: Uint8Array | undefined;
      await changeKey(request, reply, { topic, condition, gate }, async (current) => {
        if (current !== null && !isJson(current)) {
          const detail = `the value of key ${JSON.stringify(request.params.key)} in ${topic.name} is not JSON; replace it with PUT`;
          rejectRequest("invalid-json", detail, { status: 409, title: "The value is not JSON" });
        }
        merged = await valueAsStored(request.context, request.params, mergePatch(current, patch));
        return { value: merged, headers: [] };
      });
      return reply.type("application/json").send(merged);
    },
  });
  app.delete(PATH, {
    schema: {
      tags,
      params: KeyParams,
      querystring: KeyQuery,
      headers: KeyHeaders,
      operationId: "deleteKey",
      summary: "Delete a key, in every partition that has it",
      response: replies({ 204: Type.Null() }, WRITE_PROBLEMS),
    },
    config: { permission: onTopic("WRITE"), openTo: KEY_LIMITED_PAGES, audit: "none", kafkaRequest: "Produce" },
    async handler(request, reply) {
      const condition = conditionOf(request);
      const topic = await findTopic(request.context.engine, request.params.topic);
      await rejectTypedKeys(request.context, topic.name);
      await writeKeyIf(request, reply, { topic, condition, gate }, { value: null, headers: [] });
      return reply.code(204).header("etag", `"${ABSENT_VERSION}"`).send();
    },
  });
};

function conditionOf(request: KeyRequest): KeyCondition {
  const { params, headers } = request;
  const isAny = headers["if-match"] === "*";
  // It has the requirements of any other condition.
  const ifMatch = isAny ? ABSENT_VERSION : headers["if-match"];
  const condition = readCondition(request, params.topic, ifMatch, headers["if-none-match"]);
  return isAny ? "any-value" : condition;
}

function isMissingTopic(error: unknown): boolean {
  return error instanceof KafkaError && error.failure.error === "UNKNOWN_TOPIC_OR_PARTITION";
}

/** The JSON text null would be a value, although `"value":null` deletes a key everywhere else. */
function rejectNull(value: Uint8Array | null): void {
  if (value !== null && (value.length > 16 || Buffer.from(value).toString().trim() !== "null")) return;
  const [detail, hint] = ["a key's value cannot be null", "to delete the key, send DELETE to this URL"];
  rejectRequest("invalid-body", detail, { hint });
}

/** As for a store (WP9): a missing topic is created compacted, and one that would let the value expire is rejected. */
async function stateTopic({ context, services, params, query }: KeyRequest, condition: KeyCondition) {
  // A write that expects a value must not create the topic.
  if (condition !== undefined && condition !== "no-value")
    await findTopic(context.engine, params.topic).catch((error: unknown) => {
      if (isMissingTopic(error)) fail(conditionMismatch(params.topic, null));
      throw error;
    });
  const { timeoutMs } = writeOptions(query);
  const topic = await services.topics.topicFor(params.topic, timeoutMs, context.engine, STATE_CONFIGS);
  await rejectTypedKeys(context, topic.name);
  await requireRetainedState(context.tails.engine, topic);
  return topic;
}

async function writeKey(
  request: KeyRequest,
  reply: FastifyReply,
  topic: TopicInfo,
  content: Content,
  condition: Condition | undefined,
): Promise<object> {
  const { context, params, query, services } = request;
  checkQuota(services.engine, reply, "produce");
  const isRaw =
    request.method === "PUT" && mediaType(request.headers["content-type"]).name === "application/octet-stream";
  const records = await recordOfKey(context, params, content, isRaw);
  // State must not split, even in a topic that is not compacted. Without an index, the lookup would be a scan.
  const followsKeys = services.engine.extensions.has("key-index") ? true : undefined;
  const options = { ...writeOptions(query, request.writerName, request.socket), followsKeys };
  // `changeKey` makes another write in each attempt.
  const isRepeatable = request.method !== "PATCH" && request.headers["if-match"] !== "*";
  const identity = isRepeatable ? writeIdentity(request.headers, request.principal) : null;
  const write = { topic, records, identity, options: condition === undefined ? options : { ...options, condition } };
  const result = await produceAllowed(request, reply, write);
  reply.code(200).removeHeader("location");
  return result;
}

interface Change {
  readonly topic: TopicInfo;
  readonly condition: KeyCondition;
  readonly gate: TailGate;
}

/** A leader compares only with one version, so "any value" first reads the current one. */
function writeKeyIf(request: KeyRequest, reply: FastifyReply, change: Change, content: Content): Promise<object> {
  const { topic, condition } = change;
  if (condition === "any-value") return changeKey(request, reply, change, () => content);
  return writeKey(request, reply, topic, content, condition);
}

/** Reads the key, and writes on the condition that it is unchanged. Another writer makes it start again. */
function changeKey(
  request: KeyRequest,
  reply: FastifyReply,
  { topic, condition, gate }: Change,
  contentFor: (current: Uint8Array | null) => Content | Promise<Content>,
): Promise<object> {
  const { context, params, query } = request;
  const signal = gate.signalOf(reply);
  return inTurn(`${topic.topicId} ${params.key}`, async () => {
    const backoff = new Backoff({ timeoutMs: writeOptions(query).timeoutMs, signal });
    for (;;) {
      signal.throwIfAborted();
      const current = await readKey(context, context.engine.topicById(topic.topicId) ?? topic, params.key, signal);
      const tag = current?.tag ?? ABSENT_VERSION;
      if (!holds(condition, tag)) {
        reply.header("etag", `"${tag}"`);
        fail(conditionMismatch(topic.name, current?.version ?? null));
      }
      const content = await contentFor(current?.value ?? null);
      try {
        return await writeKey(request, reply, topic, content, current?.version ?? "no-value");
      } catch (error) {
        const isOvertaken = error instanceof ProblemError && error.problem.status === 412;
        // The random delay separates the changes of different gateways.
        if (!isOvertaken || !(await backoff.wait(Math.random() * 10))) throw error;
      }
    }
  });
}

function holds(condition: KeyCondition, tag: string): boolean {
  if (condition === undefined) return true;
  if (condition === "any-value") return tag !== ABSENT_VERSION;
  return tag === (condition === "no-value" ? ABSENT_VERSION : formatVersion(condition));
}

/** The last change of each key that has one in progress. Bounded by the requests. */
const lastChanges = new Map<string, Promise<unknown>>();

/** Of 100 simultaneous patches of one key, 99 would otherwise fail and start again, then 98, and so on. */
function inTurn<Result>(name: string, run: () => Promise<Result>): Promise<Result> {
  const step = lastChanges.get(name)?.then(run, run) ?? run();
  const forget = () => lastChanges.get(name) === step && lastChanges.delete(name);
  lastChanges.set(name, step);
  step.then(forget, forget);
  return step;
}
