/** Loads the registry on first use, for callers that may never need it. */
import type { Engine } from "@vitrine/kafka-client/engine";
import type { SchemaValues } from "./schema-values.ts";

export type { SchemaValues };

/** One for each cluster and process: each reads all schemas. */
export function schemaValuesOnDemand(engine: () => Engine): () => Promise<SchemaValues> {
  let loaded: Promise<SchemaValues> | null = null;
  const load = async () => {
    const { SchemaRegistry, SchemaValues: Values } = await import("./index.ts");
    return new Values(new SchemaRegistry(engine()));
  };
  return () => (loaded ??= load());
}
