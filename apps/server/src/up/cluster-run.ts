/** One attempt to start a cluster, in one process or in several. */
import { randomBytes } from "node:crypto";
import { objectOf } from "@vitrine/core";
import type { AttachedSpec } from "../attach/attached-specs.ts";
import { prepareConsole } from "./console-build.ts";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { Stop } from "./shutdown-triggers.ts";
import type { DeclaredState } from "../init/declared-state.ts";
import { INSTALLATION } from "../installation.ts";
import { hostPort, planLayout, reachable } from "../layout/layout.ts";
import type { ListenerPlan } from "../layout/listener-plan.ts";
import type { ClusterPorts } from "../layout/ports.ts";
import type { DescriptorBudget } from "../node/descriptor-budget.ts";
import type { RunMemory } from "./last-run.ts";
import type { Progress } from "./progress.ts";
import { gitExposureWarning, saveReadyFile, readyReport, type ReadyReport, type RunningNode } from "./ready-file.ts";
import type { RecalledSettings } from "./recall-settings.ts";
import type { ClusterSecurity } from "../secure/cluster-security.ts";
import { httpSchemeOf } from "../secure/secure-settings.ts";
import { ADMIN_USERNAME } from "../secure/security-files.ts";
import { openServices } from "../services/open-services.ts";
import type { ExitHistory } from "../supervisor/exit-history.ts";
import type { Summary } from "./summary.ts";
import { accessOf } from "../server-options.ts";
import type { UpOptions } from "./up-options.ts";

/** Everything that is resolved before a cluster's processes start. */
export interface Run {
  readonly options: UpOptions;
  /** Attached Apache Kafka clusters that the gateway also serves. */
  readonly attached: readonly AttachedSpec[];
  /** State to create before the cluster is reported as ready. */
  readonly declared: DeclaredState | null;
  readonly directory: DataDirectory;
  readonly memory: RunMemory | null;
  /** null for an ephemeral cluster. */
  readonly settings: RecalledSettings | null;
  readonly ports: ClusterPorts;
  readonly listeners: ListenerPlan | null;
  /** null if nothing is secured. */
  readonly security: ClusterSecurity | null;
  /** The security settings that the next start must set again. */
  readonly requiredSettings: readonly string[];
  readonly progress: Progress;
  readonly startedAtMs: number;
  readonly exits: ExitHistory;
  readonly stop: Stop;
  /** Registers how to stop what this attempt has started. */
  readonly onStop: (stopAll: () => Promise<void>) => void;
}

export interface StartFailure {
  readonly message: string;
  /** A broker was ready before the start failed, so it may have acknowledged records. */
  readonly hasServed: boolean;
  /** The cause is in the logs and not in the message. */
  readonly needsLogs: boolean;
}

interface ProcessLayout {
  readonly hasGatewayProcess: boolean;
  /** Set if the broker runs in this process. */
  readonly descriptors?: DescriptorBudget;
}

/** Plans the nodes and opens the services' ports, which both kinds of start do before their first broker. */
export async function prepareRun(run: Run, { hasGatewayProcess, descriptors }: ProcessLayout) {
  const { directory, ports, listeners, security, progress } = run;
  const { httpAccess, brokerHosts } = httpAccessOf(run);
  const options = { ...run.options, httpAccess };
  const { host, rackPrefix, ephemeral, readyFile } = options;
  const { cluster, path: dataDir } = directory;
  const layoutRequest = {
    cluster,
    ports,
    dataDir,
    host,
    listeners,
    rackPrefix,
    ephemeral,
    allowedHosts: hasGatewayProcess ? brokerHosts : [],
    allowedOrigins: httpAccess.allowedOrigins,
    securityOf: security?.nodeSettings,
  };
  const layout = planLayout(layoutRequest);
  const console = prepareConsole(INSTALLATION);
  const token = randomBytes(24).toString("base64url");
  const ticket = randomBytes(24).toString("base64url");
  const scheme = httpSchemeOf(security?.gatewaySettings);
  const urlAt = (urlHost: string, urlPort: number) => `${scheme}://${hostPort(urlHost, urlPort)}`;
  const gateway = urlAt(reachable(host), ports.gateway);
  const access = { secret: cluster.secret, ...(security && { security: security.gatewaySettings }) };
  const brokerUrls = layout.nodes.flatMap(({ listeners: own }) =>
    own === null ? [] : [urlAt(reachable(own.http.host), own.http.port)],
  );
  const secured = security && { ...access, apiUrls: [...new Set([gateway, ...brokerUrls])] };
  const context = { options, bootstrap: layout.internalBootstrap, commandConfig: null, dataDir, ...secured };
  const services = await openServices({ ...context, ephemeral }, (message) => progress.line(message), {
    preferredPorts: run.memory?.preferredPorts?.services,
    exits: run.exits,
    descriptors,
  });

  const urlOf = (boundHost: string, boundPort: number) => urlAt(security?.urlHost ?? boundHost, boundPort);
  const publicUrl = (url: string) => (security ? urlOf(host, Number(/\d+$/.exec(url))) : url);
  const files = security?.managed?.files;
  let password: string | null = null;
  const reportOf = (nodes: readonly RunningNode[]) =>
    readyReport({
      pid: process.pid,
      gateway: publicUrl(gateway),
      token,
      services: objectOf(Object.entries(services.addresses).map(([name, url]) => [name, url && publicUrl(url)])),
      nodes,
      urlOf,
      security: files && {
        ca_file: files.trust,
        username: ADMIN_USERNAME,
        ...(password !== null && { password }),
        ticket,
        client_properties: files.clientProperties,
      },
    });
  const writeReadyFile = (ready: ReadyReport) => {
    const writeError = readyFile === null ? null : saveReadyFile(readyFile, ready);
    if (writeError !== null) progress.line(writeError);
  };
  const announce = (ready: ReadyReport, { hasProcessControl }: Pick<Summary, "hasProcessControl">) => {
    // An ephemeral directory has no next start.
    if (!ephemeral) run.exits.watchOwnProcess();
    // The file comes first: a program that waits for the announcement reads it next.
    writeReadyFile(ready);
    // The token of an unsecured cluster is printed anyway, and ends with the process.
    const exposure = readyFile !== null && ready.security ? gitExposureWarning(readyFile) : null;
    if (exposure !== null) progress.warn(exposure);
    const startedInMs = performance.now() - run.startedAtMs;
    const state = { consoleState: console.state, hasProcessControl };
    const isNewPassword = security?.managed?.isNewPassword ?? false;
    progress.ready({ ready, ticket, dataDir, ephemeral, startedInMs, ...state, ...(files && { isNewPassword }) });
  };
  const setAdminPassword = (current: string | null) => void (password = current);
  const reporting = { reportOf, writeReadyFile, announce, setAdminPassword };
  return { layout, layoutRequest, console, token, ticket, gateway, access, options, services, ...reporting };
}

/** A secured cluster's HTTP ports also accept the names that it gives to clients. */
function httpAccessOf({ options, listeners, security }: Run) {
  const { httpAccess } = options;
  if (security === null) return { httpAccess, brokerHosts: httpAccess.allowedHosts };
  const advertised = listeners?.clients.map(({ advertisedHost }) => advertisedHost) ?? [];
  const allowedHosts = [...new Set([...httpAccess.allowedHosts, ...advertised])];
  const acceptsAll = accessOf(options).allowedHosts.includes("*");
  return { httpAccess: acceptsAll ? httpAccess : { ...httpAccess, allowedHosts }, brokerHosts: allowedHosts };
}
