/** Opens a Kafka Connect worker and its REST API. The worker reaches the cluster over the Kafka protocol. */
import type { RequestListener } from "node:http";
import { hostname } from "node:os";
import { openConnectWorker } from "@vitrine/connect";
import { CONNECTORS_MODULE, CONVERTERS_MODULE } from "@vitrine/connectors/module";
import { VERSION } from "@vitrine/core";
import { type ClientProperties, type KafkaAddress, openKafkaEngine } from "@vitrine/engine-kafka";
import { connectRoutes } from "./connect-routes.ts";
import { serveJson } from "./json-routes.ts";
import { LogLevels } from "./log-levels.ts";
import { workerLog } from "./worker-log.ts";

export interface ConnectStart {
  readonly bootstrap: readonly KafkaAddress[];
  readonly client: ClientProperties;
  /** With the name of the machine it is what others know it by. */
  readonly port: number;
  /** By Kafka's names. */
  readonly settings: ReadonlyMap<string, string>;
  readonly onWork?: (hasWork: boolean) => void;
}

/** Rejects with a sentence where the cluster does not answer, or a setting is wrong. */
export async function openConnect(
  start: ConnectStart,
): Promise<{ readonly answer: RequestListener; close(): Promise<void> }> {
  const levels = new LogLevels();
  const log = workerLog(levels, process);
  const engine = await openKafkaEngine({
    bootstrap: start.bootstrap,
    ...start.client,
    software: { name: "vitrine-connect", version: VERSION },
    logger: log,
  });
  const worker = await openConnectWorker({
    engine,
    workerId: `${hostname()}:${start.port}`,
    settings: start.settings,
    modules: [CONNECTORS_MODULE.href, CONVERTERS_MODULE.href],
    log,
    ...(start.onWork === undefined ? {} : { onWork: start.onWork }),
  });
  const routes = connectRoutes(worker, levels, VERSION);
  return {
    answer: serveJson(routes, (error) =>
      log("error", error instanceof Error ? (error.stack ?? error.message) : String(error)),
    ),
    async close() {
      await worker.close();
      engine.close();
    },
  };
}
