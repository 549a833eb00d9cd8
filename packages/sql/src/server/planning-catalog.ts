import { upgradeObstacle } from "@vitrine/kafka-client";
import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import type { Semantics } from "../language/expression.ts";
import { formatName } from "../language/names.ts";
import type { Name } from "../language/statement.ts";
import { CURRENT_SEMANTICS, semanticsOf } from "../planner/node-rules.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { accessTo, requireAccess } from "./authorization.ts";
import { findSource, type StatementContext, visibleSources } from "./statement-context.ts";
import { shapeOfTopic } from "./topics.ts";
import { rejectUndeclaredTopic } from "./undeclared-topics.ts";

export interface StatementNames {
  readonly read?: readonly Name[];
  readonly written?: Name;
  /** The undeclared topics among `read`, by name. */
  readonly inferred?: ReadonlyMap<string, SourceDefinition>;
  /** The plan that the statement replaces. */
  readonly continued?: PersistentPlan | undefined;
  /** What is stored, if anything. A rebuilt plan does not continue with the state of the one that it replaces. */
  readonly purpose?: "persistent" | "rebuild" | "rebuild of dependent";
}

/** XP38. The target of a REBUILD trusts no source, so that it also repairs a result topic with a second producer. */
async function keyRulesOf(
  { host, state }: StatementContext,
  { continued, purpose }: StatementNames,
  counts: ReadonlyMap<string, number>,
): Promise<Pick<Catalog, "isPlaced" | "partitionCount">> {
  const partitionCount = (topic: string) => counts.get(topic)!;
  if (purpose === "persistent" && continued !== undefined) {
    if (continued.sourceKeys === undefined) return { partitionCount };
    const kept = new Map(continued.sourceKeys.map((keys) => [keys.topic, keys]));
    return {
      partitionCount: (topic) => kept.get(topic)?.partitions ?? partitionCount(topic),
      isPlaced: (topic) => kept.get(topic)?.isPlaced ?? false,
    };
  }
  if (purpose !== undefined && (await upgradeObstacle(host.engine, "plan 5")) !== null) return { partitionCount };
  const isPlaced = (topic: string) =>
    purpose !== "rebuild" &&
    state.queries
      .values()
      .some(
        ({ definition: { plan, resultPartitions } }) =>
          plan.sink.topic === topic && resultPartitions === counts.get(topic),
      );
  return { partitionCount, isPlaced };
}

/** XE40. Only a rebuild changes the semantics of a query. During an upgrade, they are those that every server has. */
async function semanticsFor({ host }: StatementContext, { continued, purpose }: StatementNames): Promise<Semantics> {
  if (purpose === "persistent" && continued !== undefined) return semanticsOf(continued);
  if (purpose === undefined || (await upgradeObstacle(host.engine, "plan 5")) === null) return CURRENT_SEMANTICS;
  return continued === undefined ? { isStandard: true } : semanticsOf(continued);
}

/** Authorizes the sources that a statement names. The planner sees no others, so its errors reveal nothing. */
export async function planningCatalog(context: StatementContext, names: StatementNames): Promise<Catalog> {
  const sources = new Map<string, SourceDefinition>();
  const partitionCounts = new Map<string, number>();
  const add = async (name: Name, operation: "READ" | "WRITE") => {
    const source = names.inferred?.get(name.name) ?? findSource(context, name)?.definition;
    if (source === undefined) return rejectUndeclaredTopic(name, context);
    requireAccess(context.session.caller, accessTo(source, operation), name.at);
    const shape = await shapeOfTopic(context, source.topic);
    if (shape === null)
      throw new SqlError(
        `topic ${source.topic} of ${formatName(source.name)} no longer exists; create it, or drop the ${source.kind.toLowerCase()}`,
        name.at,
      );
    sources.set(source.name, source);
    partitionCounts.set(source.topic, shape.partitions);
  };
  if (names.written !== undefined) await add(names.written, "WRITE");
  for (const name of names.read ?? []) await add(name, "READ");
  return {
    source: (name) => sources.get(name),
    sourceNames: () => visibleSources(context).map(({ definition }) => definition.name),
    customType: (name) => context.state.types.get(name)?.type,
    ...(await keyRulesOf(context, names, partitionCounts)),
    semantics: await semanticsFor(context, names),
    // With a type header, a database has declared the columns.
    inferred: new Set(
      names.inferred?.values().flatMap(({ name, valueFormat }) => (valueFormat.readsTypeHeader ? [] : [name])),
    ),
  };
}
