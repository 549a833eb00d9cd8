/** `vitrine host`: runs one host's directory from `vitrine bundle`. */
import { existsSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { errorMessageOf, objectOf } from "@vitrine/core";
import { commandFor } from "../command-name.ts";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { takeLock } from "../data-directory/cluster-lock.ts";
import { describeDirectory, startAdvice } from "../data-directory/directory-advice.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { setStrayClusterAside } from "../data-directory/stray-cluster.ts";
import { lostDirectoryNotice } from "../data-directory/established.ts";
import { checkFileSystem, SHARED_FILE_SYSTEM } from "../data-directory/file-system.ts";
import { type GatewayLaunch, planGateway } from "../gateway/gateway-plan.ts";
import { INSTALLATION } from "../installation.ts";
import { isListenerVariable } from "../layout/broker-listeners.ts";
import { hostPort, LEADER_RETURN } from "../layout/layout.ts";
import { type NamedPort, withoutPortAdvice } from "../layout/ports.ts";
import { environmentSettings, type NodeConfig, parseConfigFile, parseNodeConfig } from "../node/config.ts";
import { readAdminFile } from "../node/security/admin-file.ts";
import { failure, type Outcome } from "../outcome.ts";
import { writeClientFiles } from "../secure/administrator.ts";
import { openBundleDirectory } from "../secure/bundle-directory.ts";
import { checkRequiredSettings, securityNamesIn, storeRequiredSettings } from "../secure/required-settings.ts";
import { securityFiles } from "../secure/security-files.ts";
import type { RawServerOptions } from "../server-options.ts";
import { reportReplacements } from "../replaced-installation.ts";
import { childEnv } from "../supervisor/child-env.ts";
import { rotateOutput, UP_LOG } from "../supervisor/output-rotation.ts";
import { waitForLeftovers } from "../supervisor/process-identity.ts";
import { prepareConsole } from "../up/console-build.ts";
import { RESTART_VARIABLE } from "../up/last-run.ts";
import type { Progress } from "../up/progress.ts";
import { type RecalledSettings, recallSettings } from "../up/recall-settings.ts";
import { onShutdown } from "../up/shutdown-triggers.ts";
import { hostProgress } from "./host-progress.ts";
import { hostReport } from "./host-report.ts";
import { makeRoomToStart } from "../data-directory/disk-space.ts";
import { HostSupervisor } from "./host-supervisor.ts";
import { hostRestartAdvice, saveHostRun } from "./last-host-run.ts";
import { recordFailure } from "./last-failure.ts";

const WAITING_NOTICE_MS = 15_000;

interface HostPlan {
  readonly config: NodeConfig;
  readonly gateway: GatewayLaunch;
  /** The security settings that variables supply. */
  readonly fromEnvironment: readonly string[];
  readonly settings: RecalledSettings<RawServerOptions>;
}

export async function runHost(
  directory: string,
  { json = false, ...raw }: RawServerOptions & { readonly json?: boolean },
): Promise<void> {
  const progress = hostProgress(json);
  await superviseDirectory(resolve(directory), raw, progress).catch((error: unknown) =>
    fail(progress, errorMessageOf(error)),
  );
}

function fail(progress: Progress, message: string): void {
  progress.fail(message);
  process.exitCode = 1;
}

async function superviseDirectory(dataDir: string, raw: RawServerOptions, progress: Progress): Promise<void> {
  const startedAtMs = performance.now();
  const print = (text: string) => progress.line(text);
  const directory = recognizeDirectory(dataDir);
  // A directory with both of a host's files can run as one, whatever else it contains.
  const hasHostFiles = ["broker.json", "gateway.json"].every((name) => existsSync(join(dataDir, name)));
  if (!hasHostFiles && directory.kind !== "host" && directory.kind !== "none")
    return fail(progress, `${describeDirectory(directory)}. ${startAdvice(directory)}`);
  const configFile = join(dataDir, "broker.json");
  const text = statSync(dataDir, { throwIfNoEntry: false })?.isDirectory() ? readIfExists(configFile) : null;
  if (text === null)
    return fail(
      progress,
      `${dataDir} is not a directory with a broker.json; pass a host's directory from \`vitrine bundle\`.`,
    );
  const failStart = (message: string) => {
    recordFailure(dataDir, message, print);
    fail(progress, message);
  };
  const plan = await planHost(dataDir, raw);
  if (!plan.ok) return failStart(plan.message);
  const { config, gateway, fromEnvironment, settings } = plan.value;
  makeRoomToStart(dataDir);
  const lock = takeLock(dataDir);
  if ("heldBy" in lock)
    return fail(
      progress,
      `${dataDir} is in use by process ${lock.heldBy}; stop it first with \`${commandFor("down", dataDir)}\`.`,
    );

  const consoleBuild = prepareConsole(INSTALLATION);
  let isReady = false;
  const report = () => hostReport(supervisor, config, gateway, dataDir);
  const record = () => lock.recordProcesses(supervisor.pids, isReady ? report() : null);
  const roles = (["broker", "controller"] as const).filter((role) => config.roles[role]);
  const supervisor = new HostSupervisor({
    node: { id: config.nodeId, roles, configFile },
    gateway: { ...gateway, hostName: config.advertised.peer.host },
    hostName: config.advertised.peer.host,
    dataDir,
    inheritsOutput: false,
    env: nodeEnv(config, join(dataDir, "logs", `${roles[0]}-${config.nodeId}.log`)),
    onLine: (line) => print(withoutPortAdvice(line)),
    onChange: record,
    onNodeFailure: (reason) => recordFailure(dataDir, reason, print),
  });
  await waitForLeftovers(lock.leftovers);
  // An `up` without --data-dir, run in the host's directory, used the node's log directory.
  for (const notice of [dataDir, config.dataDir].map(setStrayClusterAside)) if (notice !== null) print(notice);
  const stop = onShutdown(async () => {
    print("Shutting down ...");
    consoleBuild.stop();
    await supervisor.stop();
    lock.release();
  });
  print(`Vitrine: starting ${supervisor.node.name} and a gateway; the logs are in ${join(dataDir, "logs")}`);
  if (settings.notice !== null) print(settings.notice);
  const lost =
    config.roles.controller &&
    config.voters.length > 1 &&
    lostDirectoryNotice(dataDir, config.clusterId, config.dataDir);
  if (lost) print(lost);
  refreshClientFiles(dataDir, print);
  reportReplacements(hostRestartAdvice(dataDir), (message) => progress.warn(message));
  if (process.env[RESTART_VARIABLE]) rotateOutput("self", { file: join(dataDir, "logs", UP_LOG), startByte: 0 });
  const notice = setTimeout(
    () => void waitingNotice(plan.value, dataDir).then((line) => isReady || supervisor.isCopy || print(line)),
    WAITING_NOTICE_MS,
  );
  const error = (await supervisor.start().catch(errorMessageOf)) ?? (stop.begun ? null : settings.save());
  clearTimeout(notice);
  if (stop.begun) return;
  if (error !== null) {
    failStart(withoutPortAdvice(error));
    return stop(1);
  }
  recordFailure(dataDir, null, print);
  storeRequiredSettings(dataDir, fromEnvironment, print);
  await saveHostRun(dataDir, settings.raw, portsOfHost(plan.value), print);
  if (stop.begun) return;
  isReady = true;
  record();
  progress.ready({
    ready: report(),
    ticket: "",
    dataDir,
    ephemeral: false,
    startedInMs: performance.now() - startedAtMs,
    consoleState: consoleBuild.state,
    hasProcessControl: false,
  });
  const buildError = await consoleBuild.run();
  if (buildError !== null && !stop.begun) print(buildError);
}

/** Adds the stored options and variables, and checks them and the host's files. */
export async function planHost(dataDir: string, given: RawServerOptions): Promise<Outcome<HostPlan>> {
  const configFile = join(dataDir, "broker.json");
  const text = readIfExists(configFile) ?? "";
  const file = parseConfigFile(text, configFile);
  if (!file.ok) return file;
  const recalled = await recallSettings(dataDir, given, process.env, file.properties);
  if (!recalled.ok) return recalled;
  const settings = recalled.value;
  Object.assign(process.env, settings.variables);
  const parsed = parseNodeConfig(text, process.env, configFile);
  if (!parsed.ok) return parsed;
  const { config } = parsed;
  const fromEnvironment = securityNamesIn(environmentSettings(process.env));
  // A setting may have moved from a variable into the file.
  const kept = checkRequiredSettings(dataDir, [...fromEnvironment, ...securityNamesIn(config.properties)]);
  if (!kept.ok) return kept;
  const unsafe = checkFileSystem(config.dataDir, config.properties.get(SHARED_FILE_SYSTEM) === "true");
  if (unsafe !== null) return failure(unsafe);
  const gateway = planGateway({ ...settings.raw, config: join(dataDir, "gateway.json") });
  return gateway.ok ? { ok: true, value: { config, gateway: gateway.value, fromEnvironment, settings } } : gateway;
}

/** The ports without which the host does not start. It starts without a service whose port is taken. */
export function portsOfHost({ config: { listen }, gateway: { start } }: HostPlan): NamedPort[] {
  return [
    { name: "gateway", host: start.spec.host, port: start.spec.port },
    ...listen.clients.map(({ name, host, port }) => ({ name: `listener ${name}`, host, port })),
    { name: "peer listener", ...listen.peer },
    ...(listen.http ? [{ name: "HTTP listener", ...listen.http }] : []),
  ];
}

/** The defaults are variables, so that they also apply to the files of earlier releases. */
function nodeEnv({ properties, logFile }: NodeConfig, defaultLogFile: string): NodeJS.ProcessEnv {
  return {
    // Unlike in `vitrine up`, the listener variables describe this one node.
    ...objectOf(Object.entries(process.env).filter(([name]) => isListenerVariable(name))),
    ...childEnv(),
    VITRINE_SET_VITRINE_LOG_FILE: logFile ?? defaultLogFile,
    VITRINE_SET_LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS: properties.get(LEADER_RETURN.name) ?? LEADER_RETURN.value,
  };
}

/** The files contain absolute paths, so `vitrine bundle` cannot write them for another host. */
function refreshClientFiles(dataDir: string, print: (text: string) => void): void {
  const files = securityFiles(dataDir);
  try {
    if (existsSync(files.admin)) writeClientFiles(files, readAdminFile(files.admin));
  } catch (error) {
    print(`The client files in ${files.directory} were not updated: ${errorMessageOf(error)}`);
  }
}

async function waitingNotice(plan: HostPlan, hostDir: string): Promise<string> {
  const { voters, nodeId, dataDir } = plan.config;
  const problem = await import("./host-certificates.ts")
    .then(({ certificateProblemOf }) => certificateProblemOf(plan, hostDir))
    .catch(() => null);
  if (problem?.preventsJoining) return `${problem.message} The host then joins without a restart.`;
  const bundle = await openBundleDirectory(hostDir).catch(() => null);
  if (bundle?.own && !bundle.hosts.includes(bundle.own))
    return `Broker ${nodeId} was removed from the cluster. It can join again only if it starts without ${dataDir}.`;
  const addresses = voters.map(({ host, port }) => hostPort(host, port)).join(", ");
  return (
    `The host is not ready yet. It needs a majority of the voters (${addresses}), and all of them if its data ` +
    "directory was empty; check that they are running and reachable, and have the same cluster-secret " +
    "file. A backup has a new one."
  );
}
