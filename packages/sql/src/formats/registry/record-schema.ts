/** A producer can put any schema id in a record, so that schema is not fetched with the service's rights (XF18). */
import { NODE_PRINCIPAL, type Principal, principalKey } from "@vitrine/core";
import type { Exchange, FetchedSchema } from "@vitrine/formats/registry-client";
import { SqlError } from "../../language/errors.ts";
import { DeniedError, type RegistryAccess, type RegistryAddress, run, type SchemaReader } from "./connection.ts";
import { mayReadSchema, subjectsOfSchema } from "./subject-check.ts";

export interface RecordSchema extends FetchedSchema {
  /** Some of those who see the query's errors may not read the schema. */
  readonly isConfidential?: boolean;
}

function readingAs(registry: RegistryAccess, inOrder: readonly SchemaReader[]): RegistryAccess {
  if (registry === null || (registry.authorizationFor ?? registry.permissionsOf) === undefined) return registry;
  const readers = { inOrder, key: JSON.stringify(inOrder.map(({ principal }) => principalKey(principal))) };
  return { ...registry, shared: registry.shared ?? registry, readers };
}

export function readingForCaller(registry: RegistryAccess, caller: Required<SchemaReader>): RegistryAccess {
  return readingAs(registry, [caller]);
}

/** For work that serves many users. The topics' own schemas stay readable whatever happens to its creator. */
export function readingForTopics(registry: RegistryAccess, topics: readonly string[], creator?: Principal) {
  const scope = topics.map(
    (resourceName) => ({ operation: "READ", resourceType: "TOPIC", patternType: "LITERAL", resourceName }) as const,
  );
  const principals = [{ ...NODE_PRINCIPAL, scope }, ...(creator === undefined ? [] : [creator])];
  return readingAs(
    registry,
    principals.map((principal) => ({ principal })),
  );
}

/** As `run`, for an exchange that fetches `id`. It rejects with `forbiddenKafkaAccess` if no reader may read that. */
export async function fetchRecordSchema<Schema extends FetchedSchema | null>(
  registry: RegistryAddress,
  id: number | string,
  exchange: () => Exchange<Schema>,
): Promise<Schema> {
  const { readers, authorizationFor } = registry;
  if (readers === undefined) return run(registry, exchange());
  if (authorizationFor === undefined) return fetchExternal(registry, readers.inOrder, id, exchange());
  for (const [index, { principal }] of readers.inOrder.entries())
    try {
      const schema = await run({ ...registry, authorization: () => authorizationFor(principal) }, exchange());
      return schema && { ...schema, isConfidential: index > 0 };
    } catch (error) {
      // If the first reader cannot sign in, the service is misconfigured, and records must not be skipped for that.
      if (!(error instanceof DeniedError) || (index === 0 && error.status === 401)) throw error;
    }
  throw forbidden();
}

async function fetchExternal<Schema extends FetchedSchema | null>(
  registry: RegistryAddress,
  readers: readonly SchemaReader[],
  id: number | string,
  exchange: Exchange<Schema>,
): Promise<Schema> {
  const subjects = await subjectsOfSchema(registry, id);
  const outcome = await run(registry, exchange).then(
    (schema) => ({ schema }),
    (error: unknown) => {
      // An unknown id or an outage reveals nothing, but any other error may name the schema's references.
      if (subjects.length === 0 || (error instanceof SqlError && error.code === "serverError")) throw error;
      return { error };
    },
  );
  const schema = "schema" in outcome ? outcome.schema : null;
  if ("schema" in outcome && schema === null) return outcome.schema;
  for (const [index, reader] of readers.entries()) {
    if (!(await mayReadSchema(registry, reader, subjects, schema))) continue;
    if ("schema" in outcome) return { ...outcome.schema, isConfidential: index > 0 };
    if (index === 0) throw outcome.error;
  }
  throw forbidden();
}

function forbidden(): SqlError {
  const fix = "grant DESCRIBE on one of its subjects, or register it in this topic's subject";
  return new SqlError(`the query is not authorized to read that schema; ${fix}`, undefined, "forbiddenKafkaAccess");
}
