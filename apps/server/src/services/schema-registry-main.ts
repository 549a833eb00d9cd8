/**
 * Entry point of the Schema Registry service process, which serves Confluent's REST API. The parent process specifies
 * the cluster.
 */
import { VERSION } from "@vitrine/core";
import { actingFor } from "@vitrine/kafka-client/engine";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { SchemaRegistry } from "@vitrine/schema-registry";
import { createRegistryServer } from "@vitrine/schema-registry/rest";
import { runService } from "./run-service.ts";
import { logProblems, openServiceAccess } from "./service-access.ts";

runService(async (start) => {
  const { bootstrap, access, readOnly = false } = start;
  const { client, security } = await openServiceAccess("Schema Registry", start);
  const engine = await openKafkaEngine({
    bootstrap,
    ...client,
    readOnly,
    reportsActions: true,
    software: { name: "vitrine-schema-registry", version: VERSION },
    logger: logProblems,
  });
  const registry = new SchemaRegistry(engine);
  const server = createRegistryServer({
    registry,
    clusterId: engine.clusterId,
    access,
    security,
    isReadOnly: readOnly,
    auditLog: (actor) => actingFor(engine, actor),
  });
  return server.addHook("onClose", async () => engine.close());
});
