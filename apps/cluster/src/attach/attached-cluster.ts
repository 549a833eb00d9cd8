/** One attached cluster: its engine, its live views, and the HTTP instance that serves it. */
import { randomBytes } from "node:crypto";
import { type ContainedErrors, VERSION } from "@vitrine/core";
import { sharedCluster } from "@vitrine/engine";
import type { KafkaEngine, KafkaEngineOptions } from "@vitrine/engine-kafka";
import {
  type ApiSecurity,
  asyncApiDocument,
  createHttpServer,
  liveEndpoints,
  type ServedClusters,
} from "@vitrine/http-api";
import type { HttpInstance } from "@vitrine/http-server";
import { KeptMinutes, LiveCluster, PolledFeed } from "@vitrine/live";
import { schemaValuesOnDemand } from "@vitrine/schema-registry/on-demand";
import { type AttachedSpec, readProperties } from "./attached-specs.ts";
import { INSTALLATION } from "../installation.ts";
import type { ServiceAddresses } from "../services/open-services.ts";
import { acceptedHosts, type HttpAccessOptions } from "../up/up-options.ts";

export interface AttachedParts {
  readonly engine: KafkaEngine;
  readonly host: string;
  readonly httpAccess: HttpAccessOptions;
  /** Appended to the path prefix; empty for the first cluster. */
  readonly path: string;
  readonly clusters: ServedClusters | null;
  readonly services: () => ServiceAddresses;
  readonly errors: ContainedErrors;
  readonly security?: ApiSecurity | undefined;
}

export interface AttachedCluster {
  readonly engine: KafkaEngine;
  readonly instance: HttpInstance;
  close(): Promise<void>;
}

/** Throws if the client properties file can no longer be read. */
export function engineOptions(
  { name, colour, bootstrap, commandConfig, readOnly }: AttachedSpec,
  { errors, tell }: { readonly errors: ContainedErrors; readonly tell: (sentence: string) => void },
): KafkaEngineOptions {
  const properties = readProperties(commandConfig);
  if (!properties.ok) throw new Error(properties.sentence);
  return {
    bootstrap,
    ...properties.value,
    readOnly,
    tracksCluster: true,
    label: { name, colour },
    software: { name: "vitrine-http", version: VERSION },
    logger: (level, message) => {
      if (level === "warn" || level === "error") tell(name === null ? message : `${name}: ${message}`);
    },
    errors,
  };
}

export async function serveAttached(parts: AttachedParts): Promise<AttachedCluster> {
  const { engine, host, httpAccess, path, clusters, services, errors } = parts;
  const pathPrefix = `${httpAccess.pathPrefix}${path}`;
  const cluster = sharedCluster(engine);
  const live = new LiveCluster({
    engine: cluster.internal,
    version: VERSION,
    run: randomBytes(4).toString("hex"),
    // There is no data directory, so chart data restarts with the process.
    minutes: new KeptMinutes({ file: null }),
    errors,
  });
  const instance = await createHttpServer({
    cluster,
    security: parts.security,
    role: "gateway",
    guard: {
      clusterId: engine.clusterId || path.replaceAll("/", "_"),
      token: null,
      tickets: [],
      allowedHosts: acceptedHosts({ host, httpAccess }),
      allowedOrigins: httpAccess.allowedOrigins,
    },
    pathPrefix,
    version: VERSION,
    live: liveEndpoints(live),
    schemas: schemaValuesOnDemand(() => engine),
    errors,
    ...(clusters === null ? {} : { clusters }),
    services,
    asyncapi: () => asyncApiDocument(VERSION, pathPrefix),
    consoleDir: INSTALLATION.consoleDir,
    clientFile: INSTALLATION.clientFile,
    docsDir: INSTALLATION.docsDir,
    health: () => {
      const brokers = engine.brokers();
      const active = brokers.filter(({ fenced }) => !fenced).length;
      return [{ name: "brokers", ok: active > 0, detail: `${active} of ${brokers.length} are reachable` }];
    },
  });
  await instance.ready();
  // There is nothing to show until the first metadata arrives.
  let isClosed = false;
  void engine.attached.then(() => {
    if (isClosed) return;
    new PolledFeed({ cluster: live, engine: cluster.internal }).begin();
    live.start();
  });
  return {
    engine,
    instance,
    async close() {
      isClosed = true;
      live.stop();
      await instance.close();
      engine.close();
    },
  };
}
