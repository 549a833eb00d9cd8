/** Opens a SQL server and its REST API. The server reaches the cluster over the Kafka protocol. */
import { mkdirSync } from "node:fs";
import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import type { ServiceWork } from "@vitrine/api";
import { VERSION } from "@vitrine/core";
import { type KafkaAddress, type KafkaEngineOptions, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import type { AccessOptions, HttpInstance } from "@vitrine/http-server";
import { createSqlServer, openSqlService, type SqlServerOptions } from "@vitrine/sql";
import { ignoreInGit } from "../node/git-ignore.ts";
import { logProblems, type SecuredCluster } from "../services/service-access.ts";
import { type OwnServices, sqlBackends } from "./sql-backends.ts";
import { queryPropertiesIn, SERVICE_ID_SETTING, STATE_DIR_SETTING } from "./sql-properties.ts";
import { anonymousPermissions, sqlSecurity } from "./sql-security.ts";

export interface SqlStart {
  readonly bootstrap: readonly KafkaAddress[];
  readonly client: Pick<KafkaEngineOptions, "auth" | "tls">;
  readonly readOnly?: boolean;
  /** The cluster was started with `--ephemeral`. */
  readonly isEphemeral?: boolean | undefined;
  /** The server's settings, with ksqlDB's property names. */
  readonly settings: ReadonlyMap<string, string>;
  /** Used unless the settings name a directory. */
  readonly stateDir: string;
  /** `stateDir` is deleted when the server closes. */
  readonly isStateTemporary?: boolean;
  readonly ownServices: OwnServices;
  readonly access: AccessOptions;
  readonly tls: SqlServerOptions["tls"];
  /** Absent if callers are not authenticated. */
  readonly cluster: SecuredCluster | undefined;
  readonly onWork?: (hasWork: boolean) => void;
  readonly setReporter?: (report: () => ServiceWork) => void;
  /** Receives the function that resumes the stored queries. Without it, they resume at once. */
  readonly deferWork?: (begin: () => Promise<void>) => void;
}

/** Rejects if the cluster is unreachable or a setting is invalid. Closing the returned server stops the queries. */
export async function openSql(start: SqlStart): Promise<HttpInstance> {
  const { bootstrap, client, readOnly = false, settings, access, tls, cluster, onWork } = start;
  const stateDir = resolve(settings.get(STATE_DIR_SETTING)?.trim() ?? start.stateDir);
  // Only the owner may read the directory, because it holds copies of topic data.
  mkdirSync(stateDir, { recursive: true, mode: 0o700 });
  const software = { name: "vitrine-sql", version: VERSION };
  const engine = await openKafkaEngine({
    bootstrap,
    ...client,
    readOnly,
    software,
    reportsActions: true,
    logger: logProblems,
  });
  const security = cluster && sqlSecurity(cluster);
  const { registry, connect } = sqlBackends(settings, start.ownServices, cluster, security);
  const service = openSqlService({
    engine,
    registry,
    serviceId: settings.get(SERVICE_ID_SETTING)?.trim(),
    stateDir,
    properties: queryPropertiesIn(settings),
    permissionsOf: security?.permissionsOf ?? anonymousPermissions,
    appliesUserQuotas: security !== undefined,
    isEphemeral: start.isEphemeral,
    onWork,
    deferWork: start.deferWork,
    log: logProblems,
  });
  ignoreInGit(stateDir, [`/service-${service.serviceId}/`], (message) => logProblems("warn", message));
  const onError = (error: unknown) =>
    logProblems("error", error instanceof Error ? (error.stack ?? error.message) : String(error));
  const server = await createSqlServer({ service, engine, registry, connect, access, tls, security, onError });
  start.setReporter?.(() => service.report());
  return server.addHook("onClose", async () => {
    await service.close();
    engine.close();
    if (start.isStateTemporary === true) await rm(start.stateDir, { recursive: true, force: true });
  });
}
