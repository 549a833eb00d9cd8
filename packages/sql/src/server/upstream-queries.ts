/** The queries whose progress a query's windows, joins and order must follow (XC20). */
import { graphOf, type Upstream } from "@vitrine/streams/embedding";
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import type { QueryDefinition } from "../catalog/command.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import type { Step } from "../planner/plan.ts";
import { sourcesOf, stepsOf } from "../planner/sources.ts";
import { dependsOnOrder } from "../topology/aggregates.ts";
import { buildPersistent } from "../topology/build.ts";

export interface UpstreamQueries {
  readonly queries: readonly QueryDefinition[];
  readonly writtenTopics: readonly string[];
}

export const NO_UPSTREAM: UpstreamQueries = { queries: [], writtenTopics: [] };

const usesEventTime = (step: Step) =>
  step.kind === "join"
    ? step.produces === "STREAM"
    : step.kind === "aggregate" && (step.window !== null || dependsOnOrder(step));

export function upstreamQueriesOf(root: Step, state: CatalogState): UpstreamQueries {
  return queriesBefore(root, state, usesEventTime);
}

/** The queries that write the sources of `root`, directly or not; none unless one of its steps `needsThem`. */
export function queriesBefore(root: Step, state: CatalogState, needsThem: (step: Step) => boolean): UpstreamQueries {
  try {
    if (!stepsOf(root).some(needsThem)) return NO_UPSTREAM;
    const topics = new Set(sourcesOf(root).map(({ topic }) => topic));
    const queries: QueryDefinition[] = [];
    for (const topic of topics)
      for (const { definition } of state.queries.values()) {
        if (definition.plan.sink.topic !== topic) continue;
        queries.push(definition);
        for (const source of sourcesOf(definition.plan.root)) topics.add(source.topic);
      }
    return { queries, writtenTopics: [...topics.intersection(state.writtenTopics)] };
  } catch {
    // The catalog does not validate steps. A malformed plan writes nothing, and its own runner reports it.
    return NO_UPSTREAM;
  }
}

/** Change events are read from a topic that is not a declared source. Unlike `sourcesOf`, it accepts any plan. */
export function inputTopicsOf({ plan: { root }, sources }: QueryDefinition, state: CatalogState): string[] {
  if (root.kind === "changes") return [root.input.source.topic];
  return sources.map((name) => state.sources.get(name)?.definition.topic ?? "");
}

/** These topics and all that feed them, and the queries that write any of them. */
export function lineageOf(
  read: readonly string[],
  state: CatalogState,
): { topics: Set<string>; writers: StoredQuery[] } {
  const topics = new Set(read);
  const writers: StoredQuery[] = [];
  for (const topic of topics)
    for (const query of state.queries.values()) {
      if (query.definition.plan.sink.topic !== topic) continue;
      for (const input of inputTopicsOf(query.definition, state)) topics.add(input);
      writers.push(query);
    }
  return { topics, writers };
}

export function plansOf({ queries, writtenTopics }: UpstreamQueries, registry: RegistryAccess): Upstream {
  const plans = queries.map(({ plan, applicationId }) =>
    graphOf(buildPersistent(plan, { registry, onProblem: () => undefined })).plan(applicationId),
  );
  return { plans, writtenTopics };
}
