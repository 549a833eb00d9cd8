/** Whether a topic has a schema. On a cluster without `_schemas`, that is known without loading the registry. */
import { type Principal, SCHEMAS_TOPIC } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { SchemaParts, SchemaValues } from "./schema-values.ts";

export const NO_SCHEMAS: SchemaParts = { key: false, value: false };

/** It returns a promise only if there is something to wait for, and ignores the caller's subject permissions. */
export type SchemasOfTopic = (topic: string) => SchemaParts | Promise<SchemaParts>;

const loaded = new WeakMap<Promise<SchemaValues>, SchemaValues>();

/** `engine` must see `_schemas` even if the caller may not. */
export function schemasOfTopic(
  engine: Engine,
  schemas: ((principal: Principal) => Promise<SchemaValues>) | undefined,
  principal: Principal,
): SchemasOfTopic {
  if (schemas === undefined) return withoutSchemas;
  const fromRegistry: SchemasOfTopic = (topic) => {
    if (engine.topic(SCHEMAS_TOPIC) === undefined) return NO_SCHEMAS;
    const loading = schemas(principal);
    const whenLoaded = (registry: SchemaValues) => {
      loaded.set(loading, registry);
      return registry.partsOf(topic);
    };
    return loaded.get(loading)?.partsOf(topic) ?? loading.then(whenLoaded);
  };
  if (engine.cache === null) return fromRegistry;
  // A network engine knows only the topics that it was asked for.
  return (topic) =>
    engine.topic(SCHEMAS_TOPIC) === undefined
      ? engine.loadTopics([SCHEMAS_TOPIC]).then(() => fromRegistry(topic))
      : fromRegistry(topic);
}

export const withoutSchemas: SchemasOfTopic = () => NO_SCHEMAS;
