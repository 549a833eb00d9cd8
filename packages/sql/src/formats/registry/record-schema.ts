/**
 * Fetches the schema that a record names, with the permissions of the query's readers (XF18). A producer can put any
 * schema id in a record, so fetching it with the service's own permissions would expose any schema in the registry.
 */
import { NODE_PRINCIPAL, type Principal, principalKey } from "@vitrine/core";
import type { Exchange, FetchedSchema } from "@vitrine/formats/registry-client";
import { SqlError } from "../../language/errors.ts";
import { DeniedError, type RegistryAccess, type RegistryAddress, run, type SchemaReader } from "./connection.ts";
import { mayReadSchema, subjectsOfSchema } from "./subject-check.ts";

export interface RecordSchema extends FetchedSchema {
  /**
   * True if only a fallback reader, the query's creator, may read the schema. Other users can see the query's errors,
   * so decoding errors must then omit their details, which could reveal the schema.
   */
  readonly isConfidential?: boolean;
}

/** Sets the identities that schemas are fetched as, tried in order. Has no effect on an unsecured cluster. */
function readingAs(registry: RegistryAccess, inOrder: readonly SchemaReader[]): RegistryAccess {
  if (registry === null || (registry.authorizationFor ?? registry.permissionsOf) === undefined) return registry;
  const readers = { inOrder, key: JSON.stringify(inOrder.map(({ principal }) => principalKey(principal))) };
  return { ...registry, shared: registry.shared ?? registry, readers };
}

/** For a query that serves one user: schemas are fetched as that user. */
export function readingForCaller(registry: RegistryAccess, caller: Required<SchemaReader>): RegistryAccess {
  return readingAs(registry, [caller]);
}

/**
 * For a persistent query or a table's shared copy, which serve many users. Schemas are fetched first as a principal
 * that may only read `topics`, and then as `creator`. The topics' own schemas therefore stay readable even if the
 * creator is deleted or loses permissions.
 */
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

/**
 * Runs `exchange`, the registry requests that fetch schema `id`, as each reader in turn until one is authorized.
 * Rejects with `forbiddenKafkaAccess` if none is.
 */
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
      // A denied schema makes the query skip the record. A 401 for the first reader means that the service is
      // misconfigured, so it is rethrown instead of being treated as a denial.
      if (!(error instanceof DeniedError) || (index === 0 && error.status === 401)) throw error;
    }
  throw forbidden();
}

/**
 * An external registry does not know the cluster's users. The service therefore fetches the schema with its own
 * credentials, and checks each reader's ACLs on the schema's subjects itself (XF19).
 */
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
      // The error for an unknown id or an outage is safe to show. Any other may name the schemas that this one
      // references, so it is held back until the first reader is known to be authorized.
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
