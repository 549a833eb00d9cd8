/** Reads the schemas that a CREATE statement needs, with the caller's permissions. */
import type { TopicLayout } from "../catalog/definitions.ts";
import { usesRegistry } from "../formats/check-format.ts";
import { inferColumns } from "../formats/registry-access.ts";
import { requireRegistry, send } from "../formats/registry/connection.ts";
import type { TopicPart } from "../formats/registry/schema-format.ts";
import { type Position, SqlError } from "../language/errors.ts";
import type { Field } from "../language/types.ts";
import type { InferredColumns } from "../planner/layout.ts";
import { columnsOf } from "../planner/sources.ts";
import { requireAccess } from "./authorization.ts";
import type { StatementContext } from "./statement-context.ts";

export function checkHasRegistry({ keyFormat, valueFormat }: TopicLayout, { host }: StatementContext): void {
  const format = [valueFormat, keyFormat].find((candidate) => usesRegistry(candidate));
  if (format !== undefined) requireRegistry(host.registry, `the format ${format.name}`);
}

export async function readSchemas(
  requests: readonly TopicPart[],
  context: StatementContext,
  at: Position,
  hasTimes = false,
): Promise<InferredColumns> {
  const inferred: { key?: readonly Field[]; value?: readonly Field[] } = {};
  for (const request of requests) {
    const side = request.isKey ? "key" : "value";
    const { schemaId } = request.format;
    if (schemaId === undefined)
      requireAccess(context.session.caller, [["DESCRIBE", "SUBJECT", `${request.topic}-${side}`]], at);
    else await requireSchemaId(schemaId, context, at);
    inferred[side] = plannedColumns(request, context) ?? (await inferColumns(context.host.registry, request, hasTimes));
  }
  return inferred;
}

/** While a script is checked, an earlier statement's schema is not registered. */
function plannedColumns({ topic, isKey, format }: TopicPart, { plannedTopics, state }: StatementContext) {
  if (!plannedTopics.has(topic) || format.schemaId !== undefined) return undefined;
  const earlier = state.sources.values().find(({ definition }) => definition.topic === topic);
  return earlier && columnsOf(earlier.definition, isKey ? "key" : "value");
}

/** An id can name the schema of any subject. */
async function requireSchemaId(id: number, { host, session }: StatementContext, at: Position): Promise<void> {
  const { permissions } = session.caller;
  if (permissions.allowsAll("DESCRIBE", "SUBJECT")) return;
  const { status, text } = await send(
    requireRegistry(host.registry, "a schema id"),
    "GET",
    `/schemas/ids/${id}/subjects`,
  );
  const subjects = status === 200 ? (JSON.parse(text) as string[]) : [];
  if (subjects.some((subject) => permissions.allows("DESCRIBE", "SUBJECT", subject))) return;
  throw new SqlError(`schema ${id} is in no subject that you may describe; check the id`, at, "forbiddenKafkaAccess");
}
