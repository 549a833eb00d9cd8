import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { Name } from "../language/statement.ts";
import { accessTo, requireAccess } from "./authorization.ts";
import { findSource, type StatementContext, visibleSources } from "./statement-context.ts";
import { shapeOfTopic } from "./topics.ts";
import { rejectUndeclaredTopic } from "./undeclared-topics.ts";

export interface StatementNames {
  readonly read?: readonly Name[];
  readonly written?: Name;
  /** The undeclared topics among `read`, by name. */
  readonly inferred?: ReadonlyMap<string, SourceDefinition>;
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
    partitionCount: (topic) => partitionCounts.get(topic)!,
  };
}
