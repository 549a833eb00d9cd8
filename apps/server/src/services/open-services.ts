/** Opens the cluster's services, each on the port that its clients expect. An unused service costs only a socket. */
import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { ServiceReport } from "@vitrine/api";
import type { OutageMode } from "@vitrine/core";
import { childEnv } from "../supervisor/child-env.ts";
import type { ExitHistory } from "../supervisor/exit-history.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { portErrorMessage } from "../layout/ports.ts";
import type { DescriptorBudget } from "../node/descriptor-budget.ts";
import { readPropertiesFile } from "../properties-file.ts";
import { accessOf } from "../server-options.ts";
import type { ServiceContext } from "./service-messages.ts";
import { ServicePort } from "./service-port.ts";
import { logNameOf, type Service, type ServiceAddresses, SERVICES } from "./services.ts";

const WORK_POLL_INTERVAL_MS = 3_000;

type TopicCheck = (name: string) => Promise<boolean>;

export interface OpenServices {
  readonly addresses: ServiceAddresses;
  /** Starts the services whose work topic exists. Call it once the cluster is ready. */
  resumeWork(hasTopic: TopicCheck): Promise<void>;
  /** Repeats `resumeWork` until closed, so that this host shares, and can take over, work created on another one. */
  watchForWork(hasTopic: TopicCheck): Promise<void>;
  /** For a reset: stops the Connect worker and the SQL server, and deletes the SQL state. Requests restart them. */
  stopWorkers(): Promise<void>;
  readonly setRegistryOutage: (mode: OutageMode | null) => Promise<void>;
  /** The state and work of each service. It starts none. */
  readonly reports: () => Promise<ServiceReport[]>;
  close(withinMs?: number): Promise<void>;
}

interface Supervision {
  readonly preferredPorts?: Partial<Record<Service["name"], number>> | undefined;
  readonly exits?: ExitHistory | undefined;
  /** Set if a broker runs in this process. */
  readonly descriptors?: DescriptorBudget | undefined;
}

/** A service whose port is unavailable is reported to `warn` and skipped. */
export async function openServices(
  context: ServiceContext,
  warn: (message: string) => void,
  { preferredPorts = {}, exits, descriptors }: Supervision = {},
): Promise<OpenServices> {
  const { options, dataDir, readOnly = false } = context;
  const { host } = options;
  // The state can be rebuilt from topics, so a backup omits it.
  const sqlStateDir = dataDir === null ? join(tmpdir(), `vitrine-sql-${randomUUID()}`) : join(dataDir, "sql-state");
  const deleteState = () => rm(sqlStateDir, { recursive: true, force: true, maxRetries: 3 }).catch(() => {});
  const certificates = context.security && (await openCertificates(context.security));
  const [tls, nodeTls] = [certificates?.tlsOf("HTTP"), certificates?.tlsOf("PEER")];
  const ports = new Map<Service, ServicePort>();
  const addresses: Partial<Record<Service["name"], string | null>> = {};
  const open = async (service: Service): Promise<string | null> => {
    const port = new ServicePort(
      {
        ...service,
        start: { ...context, access: accessOf(options), services: addresses, sqlStateDir },
        env: childEnv(),
        outputFile: dataDir === null ? null : join(dataDir, "logs", `${logNameOf(service)}.out`),
        tls,
        nodeTls,
        onCrash: (exit) => exits?.record({ type: "service", id: service.name, name: service.title }, exit),
      },
      (server) => descriptors?.guard(server, "service"),
    );
    const wanted = options.port === 0 ? (preferredPorts[service.name] ?? 0) : options.port + service.portOffset;
    let opened = await port.listen(wanted, host);
    if ("error" in opened && options.port === 0) opened = await port.listen(0, host);
    if ("error" in opened) {
      const reason = portErrorMessage({ name: service.title, port: wanted }, host, opened.error);
      warn(`${reason} The cluster starts without this service.`);
      return null;
    }
    ports.set(service, port);
    return `${tls === undefined ? "http" : "https"}://${hostPort(reachable(host), opened.port)}`;
  };
  for (const service of SERVICES)
    if (!readOnly || service.supportsReadOnly) addresses[service.name] = await open(service);
  let mayResume = !readOnly;
  const reportOf = async (service: Service): Promise<ServiceReport> => {
    const { name, title } = service;
    const port = ports.get(service);
    if (port === undefined)
      return { name, title, state: "unavailable", reason: "its port was unavailable at start-up" };
    return { name, title, mayResume, ...(await port.report()) };
  };
  const resume = async (hasTopic: TopicCheck, candidates: readonly (readonly [Service, ServicePort])[]) => {
    if (readOnly) return;
    await Promise.all(
      candidates.map(async ([{ title, configFile, workTopic }, port]) => {
        if (workTopic === undefined) return;
        const config = readPropertiesFile(configFile?.(options) ?? null, title);
        if (await hasTopic(workTopic(config.ok ? config.value : new Map()))) await port.startProcess();
      }),
    );
    mayResume = false;
  };
  const closed = new AbortController();
  return {
    addresses,
    reports: () => Promise.all(SERVICES.filter(({ name }) => addresses[name] !== undefined).map(reportOf)),
    resumeWork: (hasTopic) => resume(hasTopic, [...ports]),
    async watchForWork(hasTopic) {
      while (!closed.signal.aborted) {
        const idle = [...ports].filter(([, port]) => port.isIdle);
        await resume(hasTopic, idle);
        await delay(WORK_POLL_INTERVAL_MS, undefined, { ref: false });
      }
    },
    setRegistryOutage: async (mode) => [...ports].find(([{ name }]) => name === "schema_registry")?.[1].setOutage(mode),
    async stopWorkers() {
      await Promise.all(Array.from(ports, async ([{ workTopic }, port]) => workTopic && port.stopProcess()));
      await deleteState();
    },
    async close(withinMs) {
      closed.abort();
      await Promise.all(Array.from(ports.values(), (port) => port.close(withinMs)));
      if (dataDir === null) await deleteState();
      certificates?.close();
    },
  };
}

async function openCertificates(settings: Readonly<Record<string, string>>) {
  const { openNodeSecurity } = await import("../node/security/node-security.ts");
  // The gateway watches the same files and logs their problems.
  return openNodeSecurity(new Map(Object.entries(settings)), () => {});
}
