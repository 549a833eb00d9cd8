/**
 * Entry point of the Schema Registry service process, which serves Confluent's REST API. The parent process specifies
 * the cluster.
 */
import { VERSION } from "@vitrine/core";
import { openKafkaEngine } from "@vitrine/engine-kafka";
import { SchemaRegistry } from "@vitrine/schema-registry";
import { createRegistryServer } from "@vitrine/schema-registry/rest";
import { readProperties } from "../attach/attached-specs.ts";
import { runService } from "./run-service.ts";

runService(async ({ bootstrap, commandConfig, access, readOnly = false }) => {
  const properties = readProperties(commandConfig ?? undefined);
  if (!properties.ok) throw new Error(properties.sentence);
  const engine = await openKafkaEngine({
    bootstrap,
    ...properties.value,
    readOnly,
    software: { name: "vitrine-schema-registry", version: VERSION },
    logger: (level, message) => {
      if (level === "warn" || level === "error") process.stderr.write(`${message}\n`);
    },
  });
  const registry = new SchemaRegistry(engine);
  const server = createRegistryServer({ registry, clusterId: engine.clusterId, access, isReadOnly: readOnly });
  return server.addHook("onClose", async () => engine.close());
});
