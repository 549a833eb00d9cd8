/** One attempt to start a cluster, in one process or in several. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { AttachedSpec } from "../attach/attached-specs.ts";
import { prepareConsole } from "./console-build.ts";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { Stop } from "./end-with.ts";
import type { DeclaredState } from "../init/declared-state.ts";
import { INSTALLATION } from "../installation.ts";
import { hostPort, planLayout, reachable } from "../layout/layout.ts";
import type { ListenerPlan } from "../layout/listener-plan.ts";
import type { ClusterPorts } from "../layout/ports.ts";
import type { Progress } from "./progress.ts";
import { noteReady, readyReport, type ReadyReport, type RunningNode } from "./ready-file.ts";
import { openServices } from "../services/open-services.ts";
import type { Summary } from "./summary.ts";
import type { UpOptions } from "./up-options.ts";

/** Everything that is resolved before a cluster's processes start. */
export interface Run {
  readonly options: UpOptions;
  /** Attached Apache Kafka clusters that the gateway also serves. */
  readonly attached: readonly AttachedSpec[];
  /** State to create before the cluster is reported as ready. */
  readonly declared: DeclaredState | null;
  readonly directory: DataDirectory;
  readonly ports: ClusterPorts;
  readonly listeners: ListenerPlan | null;
  readonly progress: Progress;
  readonly startedAtMs: number;
  readonly stop: Stop;
  /** Registers how to stop what this attempt has started. */
  readonly onStop: (stopAll: () => Promise<void>) => void;
}

export interface StartFailure {
  readonly sentence: string;
  /** A broker was ready before the start failed, so it may have acknowledged records. */
  readonly hasServed: boolean;
  /** The cause is in the logs and not in the message. */
  readonly needsLogs: boolean;
}

/** Plans the nodes and opens the services' ports, which both kinds of start do before their first broker. */
export async function prepareRun(run: Run, allowedHosts: readonly string[]) {
  const { options, directory, ports, listeners, progress } = run;
  const { port, host, httpAccess, rackPrefix, ephemeral, connectConfig, readyFile } = options;
  const { cluster, path: dataDir } = directory;
  const { allowedOrigins } = httpAccess;
  const layout = planLayout({
    cluster,
    ports,
    dataDir,
    host,
    listeners,
    rackPrefix,
    ephemeral,
    allowedHosts,
    allowedOrigins,
  });
  const console = prepareConsole(INSTALLATION);
  const token = randomBytes(24).toString("base64url");
  const ticket = randomBytes(24).toString("base64url");
  const gateway = `http://${hostPort(reachable(host), ports.gateway)}`;
  const services = await openServices({
    port,
    host,
    httpAccess,
    bootstrap: layout.internalBootstrap,
    commandConfig: null,
    connectConfig,
    logDir: join(dataDir, "logs"),
    tell: (sentence) => progress.line(sentence),
  });
  const reportOf = (nodes: readonly RunningNode[]) =>
    readyReport({ pid: process.pid, gateway, token, services: services.addresses, nodes });
  const announce = (ready: ReadyReport, { hasProcessControl }: Pick<Summary, "hasProcessControl">) => {
    // The file comes first: a program that waits for the announcement reads it next.
    const unwritten = readyFile === null ? null : noteReady(readyFile, ready);
    if (unwritten !== null) progress.line(unwritten);
    const startedInMs = performance.now() - run.startedAtMs;
    progress.ready({ ready, ticket, dataDir, ephemeral, startedInMs, consoleState: console.state, hasProcessControl });
  };
  return { layout, console, token, ticket, gateway, services, reportOf, announce };
}
