/** Entry point of the Kafka Connect service process. The parent process specifies the cluster. */
import { shareOwnRegistry } from "@vitrine/connectors/module";
import { openConnect } from "../connect/open-connect.ts";
import { readWorkerProperties } from "../properties-file.ts";
import { runService } from "./run-service.ts";
import { openServiceAccess } from "./service-access.ts";

const open: Parameters<typeof runService>[0] = async (start, onWork, setReporter, deferWork) => {
  const { bootstrap, options, port, access } = start;
  const schemaRegistry = start.services.schema_registry ?? null;
  const { client, security, node } = await openServiceAccess("Kafka Connect", start);
  const settings = readWorkerProperties(options.connectConfig);
  if (!settings.ok) throw new Error(settings.message);
  if (node !== undefined && schemaRegistry !== null) shareOwnRegistry({ url: schemaRegistry, ...node });
  const own = schemaRegistry === null ? [] : [["schema.registry.url", schemaRegistry] as const];
  return openConnect({
    bootstrap,
    client,
    port,
    hostName: start.hostName,
    settings: new Map([...own, ...settings.value]),
    access,
    security,
    onWork,
    setReporter,
    deferWork,
  });
};

// A worker keeps little besides the records in flight, so each few batches would exceed the limit and cause a full
// collection. The limit would also make each task's new thread compile its code again.
runService(open, { limitsHeapGrowth: false });
