/**
 * `vitrine up --ephemeral --brokers 1`: runs the broker, HTTP API and console in this process. Without replication and
 * process control it starts in a third of the time.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { PROCESS_ACTIONS, type ProcessRow } from "@vitrine/api";
import type { RunningNode } from "@vitrine/app-broker";
import type { ProcessControl } from "@vitrine/operations";
import { childEnv } from "./child-env.ts";
import type { Run, StartFailure } from "./cluster-run.ts";
import { prepareConsole } from "./console-build.ts";
import { createDeclared, resetHook } from "./init/init-hooks.ts";
import { INSTALLATION } from "./installation.ts";
import { hostPort, type NodeSpec, planLayout, reachable } from "./layout.ts";
import { noteReady, readyReport } from "./ready-file.ts";
import { openServices } from "./services/open-services.ts";
import { acceptedHosts } from "./up-options.ts";

const STOP_WITHIN_MS = 2_000;
const NO_PROCESS_CONTROL =
  "process control is not available because this cluster runs in a single process; " +
  "start it without --ephemeral, or with more brokers";

export async function runInOneProcess(plan: Run): Promise<StartFailure | null> {
  const { options, directory, ports, progress, startedAtMs, stop, onStop } = plan;
  const { cluster } = directory;
  const { host, httpAccess } = options;
  const layout = planLayout({
    cluster,
    ports,
    dataDir: directory.path,
    host,
    listeners: plan.listeners,
    rackPrefix: options.rackPrefix,
    allowedOrigins: httpAccess.allowedOrigins,
    ephemeral: true,
  });
  const spec = layout.nodes[0]!;
  const console = prepareConsole(INSTALLATION);
  const token = randomBytes(24).toString("base64url");
  const ticket = randomBytes(24).toString("base64url");
  const gateway = `http://${hostPort(reachable(host), ports.gateway)}`;
  progress.line(`Vitrine: starting one broker in this process for a new cluster in ${directory.path}`);

  const services = await openServices({
    port: options.port,
    host,
    httpAccess,
    bootstrap: layout.internalBootstrap,
    commandConfig: null,
    connectConfig: options.connectConfig,
    logDir: join(directory.path, "logs"),
    tell: (sentence) => progress.line(sentence),
  });
  let node: RunningNode | null = null;
  onStop(async () => {
    console.stop();
    await services.close();
    await node?.stop({ handOver: false, withinMs: STOP_WITHIN_MS });
  });
  const refuse = (sentence: string): StartFailure => ({ sentence, hasServed: false, needsLogs: false });

  const { parseNodeConfig, startNode } = await import("@vitrine/app-broker");
  const properties = { ...spec.properties, "vitrine.http.path.prefix": httpAccess.pathPrefix };
  const parsed = parseNodeConfig(JSON.stringify(properties), childEnv(), "the broker configuration");
  if (!parsed.ok) return refuse(parsed.sentence);
  const served = Promise.withResolvers<void>();
  const started = await startNode({
    config: parsed.config,
    secret: cluster.secret,
    embeddedGateway: {
      token,
      ticket,
      allowedHosts: acceptedHosts(options),
      services: () => services.addresses,
      consoleDir: INSTALLATION.consoleDir,
      docsDir: INSTALLATION.docsDir,
      processControl: noProcessControl(spec),
      aroundReset: resetHook(plan.declared, gateway, () => services.stopConnect()),
    },
    onReady: () => served.resolve(),
    onFatal(reason) {
      progress.refuse(`The broker stopped after a fatal error: ${reason}`);
      process.exit(2);
    },
  });
  if (!started.ok) return refuse(started.sentence);
  ({ node } = started);
  await served.promise;
  if (stop.begun) return null;
  const initError = await createDeclared(plan.declared, { url: gateway, dataDir: null, progress });
  if (stop.begun) return null;
  if (initError !== null) return refuse(initError);
  const ready = readyReport({
    pid: process.pid,
    gateway,
    token,
    services: services.addresses,
    nodes: [{ spec, pid: process.pid }],
  });
  directory.noteProcesses([], ready);
  const unwritten = options.readyFile === null ? null : noteReady(options.readyFile, ready);
  if (unwritten !== null) progress.line(unwritten);
  progress.ready({
    ready,
    ticket,
    dataDir: directory.path,
    ephemeral: true,
    startedInMs: performance.now() - startedAtMs,
    consoleState: console.state,
    hasProcessControl: false,
  });
  const failed = await console.run();
  if (failed !== null && !stop.begun) progress.line(failed);
  return null;
}

/** Lists the process, with every action marked as unsupported. */
function noProcessControl({ kind, id, roles }: NodeSpec): ProcessControl {
  const row: ProcessRow = {
    kind,
    id,
    roles: [...roles],
    pid: process.pid,
    state: "running",
    since_ms: Date.now(),
    exit: null,
    verbs: [],
    unsupported: Object.fromEntries(PROCESS_ACTIONS.map((verb) => [verb, NO_PROCESS_CONTROL])),
  };
  return {
    rows: () => [row],
    run: () => Promise.resolve({ ok: false, reason: "unsupported", detail: NO_PROCESS_CONTROL }),
    onChange: () => () => {},
  };
}
