/** The Streams application of a persistent query. */
import { randomBytes } from "node:crypto";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, maxMessageBytesOf } from "@vitrine/kafka-client";
import { KafkaStreams, type LogLevel } from "@vitrine/streams";
import { configOnEngine } from "@vitrine/streams/shared-engine";
import type { QueryDefinition } from "../catalog/command.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import { stepsOf } from "../planner/sources.ts";
import type { UserQuotas } from "../quotas/user-quotas.ts";
import { topicIdOf } from "../rebuild/offsets.ts";
import { buildPersistent } from "../topology/build.ts";
import type { BuildOptions } from "../topology/flows.ts";
import { lateRowSettings } from "../topology/late-rows.ts";
import { deadLetterTopicOf, exceptionHandlers, InvalidTimestamp } from "../topology/problems.ts";
import { applicationSettingsOf, type Properties } from "./properties.ts";
import { NO_UPSTREAM, plansOf } from "./upstream-queries.ts";

/** With the service id and a store's name, it must fit in a topic name. */
const ID_CHARS_IN_TOPICS_MAX = 80;

export interface ApplicationHost {
  readonly serviceId: string;
  readonly engine: Engine;
  readonly registry: RegistryAccess;
  readonly quotas: UserQuotas;
  /** It has one directory for each application. */
  readonly stateDir: string;
  readonly log: (level: LogLevel, message: string) => void;
}

/** The suffix keeps a reused query id from finding the offsets and state of an earlier application. */
export function newApplicationId({ serviceId }: ApplicationHost, queryId: string): string {
  return `_vitrine-sql-${serviceId}-${queryId.slice(0, ID_CHARS_IN_TOPICS_MAX)}-${randomBytes(4).toString("hex")}`;
}

/** Undefined if the query keeps the timestamps of its input, or if the limit cannot be read now (XT16). */
export async function futureMaxMsOf(
  { engine }: ApplicationHost,
  { plan }: QueryDefinition,
): Promise<number | undefined> {
  const layouts = [plan.sink, ...stepsOf(plan.root).flatMap((step) => (step.kind === "source" ? step.source : []))];
  if (layouts.every(({ timestamp }) => timestamp === null)) return undefined;
  const [config] = await new Admin(engine)
    .describeConfigs({ type: "topic", name: plan.sink.topic }, { names: ["message.timestamp.after.max.ms"] })
    .catch(() => []);
  const value = config?.value ?? null;
  return value === null ? undefined : Number(value);
}

/** It throws if the plan or a setting is invalid, and has no side effects until it is started. */
export function createApplication(
  { engine, registry, stateDir, log }: ApplicationHost,
  { id, applicationId, plan }: QueryDefinition,
  properties: Properties,
  { onProblem, joins, missingColumns, onFlaw }: Pick<BuildOptions, "onProblem" | "joins" | "missingColumns" | "onFlaw">,
  futureMaxMs?: number,
  upstream = NO_UPSTREAM,
): KafkaStreams {
  const config = configOnEngine(
    engine,
    {
      ...applicationSettingsOf(properties),
      ...exceptionHandlers(onProblem, ({ stage, cause }) =>
        stage !== "processing" && !(cause instanceof InvalidTimestamp) && properties.isOn(`ksql.fail.on.${stage}.error`)
          ? "fail"
          : "dead-letter",
      ),
      deadLetterQueueTopic: deadLetterTopicOf(applicationId),
      ...lateRowSettings(plan, plan.lateTopic ?? deadLetterTopicOf(applicationId)),
      applicationId,
      stateDir,
      // A query that starts at the end has committed offsets before it exists (XC11).
      autoOffsetReset: "earliest",
      logger: (level, message) => log(level === "info" ? "debug" : level, `query ${id}: ${message}`),
    },
    plansOf(upstream, registry),
  );
  const latestTimeMs = futureMaxMs === undefined ? undefined : () => Date.now() + futureMaxMs;
  const changelogBytesMax = (store: string) => {
    const topic = engine.topic(`${applicationId}-${store}-changelog`);
    // A guess could discard a state that fits.
    return topic === undefined ? Infinity : maxMessageBytesOf(topic);
  };
  return new KafkaStreams(
    buildPersistent(plan, {
      registry,
      onProblem,
      joins,
      missingColumns,
      onFlaw,
      latestTimeMs,
      changelogBytesMax,
      topicIdOf: (topic) => topicIdOf(engine, topic),
    }),
    config,
  );
}
