/** Entry point of the Kafka Connect service process. The parent process specifies the cluster. */
import { readProperties } from "../attach/attached-specs.ts";
import { openConnect } from "../connect/open-connect.ts";
import { readWorkerProperties } from "../connect/worker-properties.ts";
import { runService } from "./run-service.ts";

runService(async ({ bootstrap, commandConfig, connectConfig, schemaRegistry, port, access }, onWork) => {
  const client = readProperties(commandConfig);
  if (!client.ok) throw new Error(client.sentence);
  const settings = readWorkerProperties(connectConfig);
  if (!settings.ok) throw new Error(settings.sentence);
  const own = schemaRegistry === null ? [] : [["schema.registry.url", schemaRegistry] as const];
  return openConnect({
    bootstrap,
    client: client.value,
    port,
    settings: new Map([...own, ...settings.value]),
    access,
    onWork,
  });
});
