/** Opens a Kafka Connect worker and its REST API. The worker reaches the cluster over the Kafka protocol. */
import { hostname } from "node:os";
import type { ServiceWork } from "@vitrine/api";
import { connectorReports, openConnectWorker } from "@vitrine/connect";
import { createConnectServer, LogLevels, workerLog } from "@vitrine/connect/rest";
import { CONNECTORS_MODULE, CONVERTERS_MODULE } from "@vitrine/connectors/module";
import { VERSION } from "@vitrine/core";
import { type KafkaAddress, type KafkaEngineOptions, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import type { AccessOptions, HttpInstance, HttpSecurity } from "@vitrine/http-server";

export interface ConnectStart {
  readonly bootstrap: readonly KafkaAddress[];
  readonly client: Pick<KafkaEngineOptions, "auth" | "tls">;
  /** The REST API's port. With the host name, it forms the worker id. */
  readonly port: number;
  readonly hostName?: string | undefined;
  readonly access: AccessOptions;
  /** With it, connector secrets are masked too. */
  readonly security?: HttpSecurity | undefined;
  /** Worker settings, under Kafka's names. */
  readonly settings: ReadonlyMap<string, string>;
  readonly onWork?: (hasWork: boolean) => void;
  readonly setReporter?: (report: () => ServiceWork) => void;
  /** Receives the function that starts the worker. Without it, the worker starts at once. */
  readonly deferWork?: (begin: () => Promise<void>) => void;
}

/** Rejects if the cluster is unreachable or a setting is invalid. Closing the returned server stops the worker. */
export async function openConnect(start: ConnectStart): Promise<HttpInstance> {
  const levels = new LogLevels();
  const log = workerLog(levels, process);
  const engine = await openKafkaEngine({
    bootstrap: start.bootstrap,
    ...start.client,
    software: { name: "vitrine-connect", version: VERSION },
    reportsActions: true,
    logger: log,
  });
  const worker = await openConnectWorker({
    engine,
    workerId: `${start.hostName ?? hostname()}:${start.port}`,
    settings: start.settings,
    modules: [CONNECTORS_MODULE.href, CONVERTERS_MODULE.href],
    log,
    masksSecrets: start.security !== undefined,
    deferWork: start.deferWork,
    ...(start.onWork === undefined ? {} : { onWork: start.onWork }),
  });
  const server = createConnectServer({
    worker,
    levels,
    access: start.access,
    security: start.security,
    onError: (error) => worker.log("error", error instanceof Error ? (error.stack ?? error.message) : String(error)),
  });
  start.setReporter?.(() => ({ connectors: connectorReports(worker, start.settings) }));
  return server.addHook("onClose", async () => {
    await worker.close();
    engine.close();
  });
}
