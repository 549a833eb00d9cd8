/** Keeps retention from deleting fresh results because their events are old (XC24). */
import { KafkaError } from "@vitrine/kafka-client";
import { sourcesOf } from "../planner/sources.ts";
import type { Draft, StatementContext } from "./statement-context.ts";

const BY_ARRIVAL = "vitrine.retention.arrival.enable";

/** Empty if the topic is only planned, or if its configs cannot be read, which adds to `warnings`. */
async function configsOf(
  { admin }: StatementContext,
  name: string,
  warnings: string[],
): Promise<ReadonlyMap<string, string | null>> {
  if (admin.engine.topic(name) === undefined) return new Map();
  const configs = await admin.describeConfigs({ type: "topic", name }).catch((error: unknown) => {
    const reason = error instanceof Error ? error.message : String(error);
    warnings.push(
      `The settings of topic ${name} could not be read (${reason}), so retention was not checked. ` +
        `If the results have old timestamps, set ${BY_ARRIVAL}=true or retention.ms=-1 on their topic.`,
    );
    return [];
  });
  return new Map(configs.map((config) => [config.name, config.value]));
}

export async function retainingOldResults(draft: Draft, context: StatementContext): Promise<Draft> {
  const { change, newTopic } = draft;
  if (change.kind !== "query") return draft;
  const { root, sink } = change.query.plan;
  const warnings = [...(draft.warnings ?? [])];
  const own = newTopic ? new Map(Object.entries(newTopic.configs)) : await configsOf(context, sink.topic, warnings);
  const expires = own.get("cleanup.policy")?.includes("delete") === true && own.get("retention.ms") !== "-1";
  if (!expires || own.get(BY_ARRIVAL) === "true") return { ...draft, warnings };
  const sources = sourcesOf(root);
  if ([sink, ...sources].every(({ timestamp }) => timestamp === null)) {
    const inputs = await Promise.all(sources.map(({ topic }) => configsOf(context, topic, warnings)));
    if (inputs.every((configs) => configs.get(BY_ARRIVAL) !== "true")) return { ...draft, warnings };
  }
  if (newTopic !== undefined) {
    const retained = { ...newTopic, configs: { ...newTopic.configs, [BY_ARRIVAL]: "true" } };
    // Apache Kafka rejects the setting. The creation itself reports any other error.
    const isSupported = await context.admin.createTopic(retained, { validateOnly: true }).then(
      () => true,
      (error: unknown) => !(error instanceof KafkaError && error.failure.error === "INVALID_CONFIG"),
    );
    if (isSupported) return { ...draft, newTopic: retained, warnings };
  }
  // A cluster with the setting is Vitrine's, which retains the results from their arrival without it too (B120).
  if (own.has(BY_ARRIVAL)) return { ...draft, warnings };
  const warning =
    `The results have the times of their events, so retention soon deletes those that are older than retention.ms of ` +
    `topic ${sink.topic}. To process history, set retention.ms=-1 on that topic.`;
  return { ...draft, warnings: [...warnings, warning] };
}
