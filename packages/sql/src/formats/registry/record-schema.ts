/** A producer can put any schema id in a record, so that schema is not fetched with the service's rights (XF18). */
import { NODE_PRINCIPAL, type Principal, principalKey } from "@vitrine/core";
import type { Exchange, FetchedSchema } from "@vitrine/formats/registry-client";
import { SqlError } from "../../language/errors.ts";
import { DeniedError, type RegistryAccess, type RegistryAddress, run } from "./connection.ts";

export interface RecordSchema extends FetchedSchema {
  /** Some of those who see the query's errors may not read the schema. */
  readonly isConfidential?: boolean;
}

function readingAs(registry: RegistryAccess, principals: readonly Principal[]): RegistryAccess {
  if (registry?.authorizationFor === undefined) return registry;
  const readers = { principals, key: JSON.stringify(principals.map(principalKey)) };
  return { ...registry, shared: registry.shared ?? registry, readers };
}

export function readingForCaller(registry: RegistryAccess, caller: Principal): RegistryAccess {
  return readingAs(registry, [caller]);
}

/** For work that serves many users. The topics' own schemas stay readable whatever happens to its creator. */
export function readingForTopics(registry: RegistryAccess, topics: readonly string[], creator?: Principal) {
  const scope = topics.map(
    (resourceName) => ({ operation: "READ", resourceType: "TOPIC", patternType: "LITERAL", resourceName }) as const,
  );
  return readingAs(registry, [{ ...NODE_PRINCIPAL, scope }, ...(creator === undefined ? [] : [creator])]);
}

/** As `run`. It rejects with the code `forbiddenKafkaAccess` if no reader may read the schema. */
export async function fetchRecordSchema<Schema extends FetchedSchema | null>(
  registry: RegistryAddress,
  exchange: () => Exchange<Schema>,
): Promise<Schema> {
  const { readers, authorizationFor } = registry;
  if (readers === undefined) return run(registry, exchange());
  for (const [index, reader] of readers.principals.entries())
    try {
      const schema = await run({ ...registry, authorization: () => authorizationFor!(reader) }, exchange());
      return schema && { ...schema, isConfidential: index > 0 };
    } catch (error) {
      // If the first reader cannot sign in, the service is misconfigured, and records must not be skipped for that.
      if (!(error instanceof DeniedError) || (index === 0 && error.status === 401)) throw error;
    }
  const fix = "grant DESCRIBE on one of its subjects, or register it in this topic's subject";
  throw new SqlError(`the query is not authorized to read that schema; ${fix}`, undefined, "forbiddenKafkaAccess");
}
