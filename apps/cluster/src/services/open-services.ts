/** Opens the cluster's services, each on the port that its clients expect. An unused service costs only a socket. */
import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { KafkaAddress } from "@vitrine/engine-kafka";
import { childEnv } from "../supervisor/child-env.ts";
import { readWorkerProperties } from "../connect/worker-properties.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { portSentence } from "../layout/ports.ts";
import type { Outcome } from "../outcome.ts";
import { commandTopicOf, readSqlProperties } from "../sql/sql-properties.ts";
import { acceptedHosts, type HttpAccessOptions } from "../up/up-options.ts";
import type { ServiceStart } from "./service-messages.ts";
import { ServicePort } from "./service-port.ts";
import type { ServicePlan } from "./service-process.ts";

type ServiceName = "schema_registry" | "connect" | "ksql";

interface Service {
  /** In the ready file. */
  readonly name: ServiceName;
  /** For people. */
  readonly title: string;
  /** Distance from the gateway's port: 8080 gives 8081. */
  readonly portAt: number;
  /** The module of its process, which calls `runService`; `build.ts` lists it. */
  readonly entry: URL;
  /** Where this topic is, the service has had work: it goes on with the cluster, and not when somebody calls. */
  readonly workTopic?: (request: ServicesRequest) => string;
  readonly halfOfYoungMib?: number;
  readonly supportsHttp2?: true;
  /** It can serve a read-only cluster. */
  readonly supportsReadOnly?: true;
}

const SERVICES: readonly Service[] = [
  {
    name: "schema_registry",
    title: "Schema Registry",
    portAt: 1,
    entry: new URL("./schema-registry-main.ts", import.meta.url),
    supportsReadOnly: true,
  },
  {
    name: "connect",
    title: "Kafka Connect",
    portAt: 3,
    entry: new URL("./connect-main.ts", import.meta.url),
    workTopic: ({ connectConfig }) =>
      orDefaults(readWorkerProperties(connectConfig)).get("config.storage.topic") ?? "connect-configs",
    // Records on their way outlive a small one, and are copied again and again: a fifth of its time went there.
    halfOfYoungMib: 64,
  },
  {
    name: "ksql",
    title: "SQL",
    portAt: 8,
    entry: new URL("./sql-main.ts", import.meta.url),
    workTopic: ({ sqlConfig }) => commandTopicOf(orDefaults(readSqlProperties(sqlConfig))),
    halfOfYoungMib: 64,
    supportsHttp2: true,
    supportsReadOnly: true,
  },
];

/** Where each service is; null: its port could not be had. */
export type ServiceAddresses = Readonly<Partial<Record<ServiceName, string | null>>>;

export interface ServicesRequest extends Pick<ServiceStart, "security" | "secret" | "apiUrls"> {
  /** Of the gateway, as it was asked for; 0: the services take any free ones too. */
  readonly port: number;
  readonly host: string;
  readonly httpAccess: HttpAccessOptions;
  /** Brokers of the cluster, as `bootstrap.servers`. */
  readonly bootstrap: readonly KafkaAddress[];
  /** Kafka's own file of client settings, where the cluster asks for them. */
  readonly commandConfig: string | null;
  /** The cluster must not be changed, so services that need to write are not opened. */
  readonly readOnly?: boolean;
  /** Settings of Kafka Connect's worker; null: its defaults. */
  readonly connectConfig: string | null;
  /** The SQL server's properties file; null for the defaults. */
  readonly sqlConfig: string | null;
  /** Holds the logs and the SQL state. Without it, logs go to standard error and the state is temporary. */
  readonly dataDir: string | null;
  /** Takes a sentence for each service whose port cannot be had: no reason for the cluster not to start. */
  readonly tell: (sentence: string) => void;
}

export interface OpenServices {
  readonly addresses: ServiceAddresses;
  /** The cluster serves: services that had work go on with it. `hasTopic` asks the cluster. */
  goOn(hasTopic: (name: string) => Promise<boolean>): Promise<void>;
  /** For a reset: stops the Connect worker and the SQL server, and deletes the SQL state. Requests restart them. */
  stopWorkers(): Promise<void>;
  close(): Promise<void>;
}

export async function openServices(request: ServicesRequest): Promise<OpenServices> {
  const { host, httpAccess, bootstrap, commandConfig, connectConfig, dataDir, readOnly = false } = request;
  // Topics have everything that the state is made of, so a backup omits it.
  const stateDir = dataDir === null ? join(tmpdir(), `vitrine-sql-${randomUUID()}`) : join(dataDir, "sql-state");
  const deleteState = () => rm(stateDir, { recursive: true, force: true, maxRetries: 3 }).catch(() => {});
  const sql = { config: request.sqlConfig, stateDir, isStateTemporary: dataDir === null };
  const start: Omit<ServicePlan["start"], "schemaRegistry"> = {
    bootstrap,
    commandConfig,
    readOnly,
    connectConfig,
    ...(request.security && { security: request.security }),
    ...(request.secret !== undefined && { secret: request.secret }),
    ...(request.apiUrls && { apiUrls: request.apiUrls }),
    access: { allowedHosts: acceptedHosts({ host, httpAccess }), allowedOrigins: httpAccess.allowedOrigins },
  };
  const certificates = request.security && (await openCertificates(request.security));
  const [tls, nodeTls] = [certificates?.tlsOf("HTTP"), certificates?.tlsOf("PEER")];
  const ports = new Map<Service, ServicePort>();
  const addresses: Partial<Record<ServiceName, string | null>> = {};
  const open = async (service: Service): Promise<string | null> => {
    const { name, title, portAt, entry, halfOfYoungMib } = service;
    const outputFile = dataDir === null ? null : join(dataDir, "logs", `${name.replaceAll("_", "-")}.out`);
    const port = new ServicePort({
      title,
      entry,
      // Each service is opened after those that it calls.
      start: {
        ...start,
        schemaRegistry: addresses.schema_registry ?? null,
        sql: { ...sql, connect: addresses.connect ?? null },
      },
      env: childEnv(),
      outputFile,
      tls,
      nodeTls,
      supportsHttp2: service.supportsHttp2 ?? false,
      ...(halfOfYoungMib === undefined ? {} : { halfOfYoungMib }),
    });
    const wanted = request.port === 0 ? 0 : request.port + portAt;
    const opened = await port.listen(wanted, host);
    if ("error" in opened) {
      const why = portSentence({ name: title, port: wanted }, host, opened.error);
      request.tell(`${why} The cluster starts without this service.`);
      return null;
    }
    ports.set(service, port);
    return `${tls === undefined ? "http" : "https"}://${hostPort(reachable(host), opened.port)}`;
  };
  for (const service of SERVICES)
    if (!readOnly || service.supportsReadOnly) addresses[service.name] = await open(service);
  return {
    addresses,
    async goOn(hasTopic) {
      if (readOnly) return;
      await Promise.all(
        Array.from(ports, async ([{ workTopic }, port]) => {
          if (workTopic !== undefined && (await hasTopic(workTopic(request)))) await port.wake();
        }),
      );
    },
    async stopWorkers() {
      await Promise.all(Array.from(ports, async ([{ workTopic }, port]) => workTopic && port.stopProcess()));
      await deleteState();
    },
    async close() {
      await Promise.all(Array.from(ports.values(), (port) => port.close()));
      if (sql.isStateTemporary) await deleteState();
      certificates?.close();
    },
  };
}

function orDefaults(settings: Outcome<ReadonlyMap<string, string>>): ReadonlyMap<string, string> {
  return settings.ok ? settings.value : new Map();
}

async function openCertificates(settings: Readonly<Record<string, string>>) {
  const { openNodeSecurity } = await import("@vitrine/app-broker/security");
  // The gateway watches the same files and logs their problems.
  return openNodeSecurity(new Map(Object.entries(settings)), () => {});
}
