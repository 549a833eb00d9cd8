/**
 * Topic configuration: lists all settings with their source, and applies changes immediately (IncrementalAlterConfigs,
 * KIP-339).
 */
import type { FastifyInstance } from "fastify";
import { ConfigList, PatchConfigBody, WouldChangeConfig, httpProblem } from "@vitrine/api";
import type { ConfigEntry } from "@vitrine/api";
import { isConfigValueKept } from "@vitrine/core";
import type { ConfigDef } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { newDescribeConfigsRequest, newIncrementalAlterConfigsRequest } from "@vitrine/protocol/types";
import Type from "typebox";
import type { Static } from "typebox";
import {
  KafkaError,
  brokerCall,
  check,
  controllerCall,
  echo,
  passing,
  closest,
  anyBroker,
  findTopic,
} from "@vitrine/kafka-client";
import { readJson } from "../body/read-json.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../if-match.ts";
import type { HttpContext } from "../options.ts";
import { AtQuery, contextAt, topicAt } from "../past/cluster-at.ts";
import { wouldDelete } from "../would-delete.ts";
import { NodeParams } from "./brokers.ts";
import { ListQuery, page } from "./page.ts";
import { TopicParams, bodies, replies } from "./schemas.ts";
import { refuse, withSideEffects } from "../problem-error.ts";
import { problemOf } from "../failure-problems.ts";

const DESCRIBE_CONFIGS = 32;
const INCREMENTAL_ALTER_CONFIGS = 44;
const TOPIC = 2;
const BROKER = 4;
const SET = 0;
const DELETE = 1;

const ConfigQuery = Type.Object(
  {
    ...ListQuery.properties,
    set: Type.Optional(Type.Boolean({ description: "only settings that differ from the default" })),
  },
  { additionalProperties: false },
);
const PatchQuery = Type.Object(
  {
    dry_run: Type.Optional(
      Type.Boolean({
        description: "validate without applying; for retention settings, also report what would be deleted",
      }),
    ),
  },
  { additionalProperties: false },
);

const TopicConfigQuery = Type.Object({ ...ConfigQuery.properties, ...AtQuery }, { additionalProperties: false });

export function configRoutes(app: FastifyInstance, context: HttpContext): void {
  app.get<{ Params: Static<typeof TopicParams>; Querystring: Static<typeof TopicConfigQuery> }>(
    "/topics/:topic/config",
    {
      schema: {
        tags: ["topics"],
        operationId: "describeTopicConfig",
        summary: "List a topic's settings with value, source and description",
        params: TopicParams,
        querystring: TopicConfigQuery,
        response: replies({ 200: ConfigList }, [404, 410, 422, 503, 504]),
      },
    },
    async (request, reply) => {
      const then = contextAt(request.context, request.query.at);
      const topic = await topicAt(then, request.params.topic, request.query.at);
      const rows = await describeConfig(then.engine, TOPIC, topic.name);
      reply.headers({ etag: configTag(topic), "cache-control": "no-cache" });
      return page(
        request,
        reply,
        request.query.set === true ? rows.filter((row) => !row.default) : rows,
        (row) => row.name,
        request.query,
      );
    },
  );

  app.get<{ Params: Static<typeof NodeParams>; Querystring: Static<typeof ConfigQuery> }>(
    "/brokers/:id/config",
    {
      schema: {
        tags: ["cluster"],
        operationId: "describeBrokerConfig",
        summary: "List a broker's settings with value, source and description",
        params: NodeParams,
        querystring: ConfigQuery,
        response: replies({ 200: ConfigList }, [404, 422, 503, 504]),
      },
    },
    async (request, reply) => {
      const rows = await describeConfig(request.engine, BROKER, String(request.params.id));
      return page(
        request,
        reply,
        request.query.set === true ? rows.filter((row) => !row.default) : rows,
        (row) => row.name,
        request.query,
      );
    },
  );

  app.patch<{ Params: Static<typeof TopicParams>; Querystring: Static<typeof PatchQuery> }>(
    "/topics/:topic/config",
    {
      schema: {
        tags: ["topics"],
        operationId: "alterTopicConfig",
        summary: "Change settings; null restores a setting's default",
        description:
          "Send the ETag from GET .../config as If-Match to apply only if the topic's overrides are unchanged.",
        params: TopicParams,
        headers: IfMatchHeaders,
        querystring: PatchQuery,
        body: bodies({ "application/json": PatchConfigBody }),
        response: replies({ 200: Type.Union([ConfigList, WouldChangeConfig]) }, [400, 404, 412, 415, 422, 503, 504]),
      },
    },
    async (request, reply) => {
      const { engine } = request;
      const topic = await findTopic(engine, request.params.topic);
      const body = await readJson(request.raw, PatchConfigBody, { idleMs: context.limits.closedBodyIdleMs });
      const changes = Object.entries(body).map(
        ([name, value]) => [name, value === null ? null : String(value)] as const,
      );
      if (changes.length === 0)
        refuse(
          httpProblem({ status: 422, slug: "no-change", title: "No change", detail: "the body contains no settings" }),
        );
      const validateOnly = request.query.dry_run === true;
      checkIfMatch(request, configTag(topic), `the settings of topic ${topic.name}`);
      await alterConfig(engine, topic.name, changes, validateOnly);
      if (validateOnly)
        return reply.send({
          topic: topic.name,
          would_change: Object.fromEntries(changes),
          would_delete: await wouldDelete(engine, topic, changes),
        });
      const rows = await withSideEffects("applied", describeConfig(engine, TOPIC, topic.name));
      reply.header("etag", configTag(await withSideEffects("applied", findTopic(engine, topic.name))));
      const names = new Set(changes.map(([name]) => name));
      return page(
        request,
        reply,
        rows.filter((row) => names.has(row.name)),
        (row) => row.name,
        {},
      );
    },
  );
}

/** The version of what is set on a topic itself; a topic that was made anew has another. */
function configTag({ topicId, config }: TopicInfo): string {
  return tagOf([topicId, ...[...config].toSorted(([a], [b]) => (a < b ? -1 : 1))]);
}

/** Changes a topic's settings, or only asks whether it could; 422 in the controller's words for what cannot be. */
export async function alterConfig(
  engine: Engine,
  topic: string,
  changes: readonly (readonly [string, string | null])[],
  validateOnly: boolean,
): Promise<void> {
  const body = newIncrementalAlterConfigsRequest({
    resources: [
      {
        resourceType: TOPIC,
        resourceName: topic,
        configs: changes.map(([name, value]) => ({ name, configOperation: value === null ? DELETE : SET, value })),
      },
    ],
    validateOnly,
  });
  const answer = await controllerCall(engine, INCREMENTAL_ALTER_CONFIGS, body, (r) =>
    passing(r.responses[0]?.errorCode ?? 0),
  );
  const result = answer.responses[0];
  try {
    check(result?.errorCode ?? -1, result?.errorMessage ?? null, `the configuration of ${topic} cannot be changed`, {
      topic,
    });
  } catch (error) {
    if (error instanceof KafkaError && error.failure.error === "INVALID_CONFIG")
      refuse({ ...problemOf(error.failure), ...(await spellingHint(engine, topic, changes)) });
    throw error;
  }
  if (!validateOnly)
    await echo(engine, () => {
      const config = engine.topic(topic)?.config;
      return config === undefined || changes.every(([name, value]) => isSeen(config.get(name), value));
    });
}

/** `wanted` is as the caller typed it; null: taken away. */
function isSeen(kept: string | undefined, wanted: string | null): boolean {
  return kept === undefined || wanted === null
    ? kept === undefined && wanted === null
    : isConfigValueKept(kept, wanted);
}

async function spellingHint(
  engine: Engine,
  topic: string,
  changes: readonly (readonly [string, string | null])[],
): Promise<{ hint?: string }> {
  const names = (await describeConfig(engine, TOPIC, topic)).map((row) => row.name);
  const unknown = changes.find(([name]) => !names.includes(name))?.[0];
  const near = unknown === undefined ? undefined : closest(unknown, names);
  return near === undefined ? {} : { hint: `did you mean ${near}?` };
}

const SOURCES: Record<number, string> = {
  1: "topic",
  2: "broker",
  3: "cluster",
  4: "static",
  5: "default",
  6: "logger",
};
const TYPES: Record<number, ConfigDef["type"]> = {
  1: "boolean",
  2: "string",
  3: "int",
  4: "short",
  5: "long",
  6: "double",
  7: "list",
  8: "class",
  9: "password",
};
const DEFAULT_SOURCE = 5;

type SettingInEffect = ConfigEntry & { readonly type: ConfigDef["type"] };

/** Every setting of a topic or broker, as it is in effect. */
export async function describeConfig(
  engine: Engine,
  resourceType: number,
  resourceName: string,
): Promise<SettingInEffect[]> {
  const body = newDescribeConfigsRequest({
    resources: [{ resourceType, resourceName, configurationKeys: null }],
    includeDocumentation: true,
  });
  // A broker's own settings are known to it alone.
  const to = resourceType === BROKER ? { node: Number(resourceName) } : anyBroker(engine);
  const answer = await brokerCall(engine, DESCRIBE_CONFIGS, body, to);
  const result = answer.results[0];
  check(result?.errorCode ?? -1, result?.errorMessage ?? null, `the configuration of ${resourceName} cannot be read`);
  return (result?.configs ?? []).map((row) => ({
    name: row.name,
    value: row.isSensitive ? null : row.value,
    source: SOURCES[row.configSource] ?? "default",
    default: row.configSource === DEFAULT_SOURCE,
    read_only: row.readOnly,
    sensitive: row.isSensitive,
    type: TYPES[row.configType] ?? "string",
    doc: row.documentation === "" ? null : row.documentation,
  }));
}
