/** `vitrine up`: starts a cluster and shuts it down gracefully. */
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { counted } from "@vitrine/core";
import type { AttachedSpec } from "../attach/attached-specs.ts";
import { childEnv } from "../supervisor/child-env.ts";
import { brokerSlots, type ClusterIdentity } from "../data-directory/cluster-file.ts";
import { isForeign } from "../data-directory/cluster-lock.ts";
import { prepareRun, type Run, type StartFailure } from "./cluster-run.ts";
import {
  type DataDirectory,
  isSecuredDirectory,
  nodesOf,
  openDataDirectory,
} from "../data-directory/data-directory.ts";
import { refusalOfUp } from "../data-directory/refusal-of-up.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { checkDiskSpace } from "../data-directory/disk-space.ts";
import { ESTABLISHED_VARIABLE, establishedFileOf } from "../data-directory/established.ts";
import { checkOwners } from "../data-directory/node-directory.ts";
import { allowsSharedFileSystem, checkFileSystem } from "../data-directory/file-system.ts";
import { isKept, KEPT_MINUTES } from "./kept-cluster.ts";
import { openRunMemory } from "./last-run.ts";
import { onShutdown } from "./shutdown-triggers.ts";
import { openEphemeralDirectory } from "../data-directory/ephemeral-directory.ts";
import { createDeclared, declaredStateOf } from "../init/init-hooks.ts";
import { DECLARED_STATE, StartupHold } from "../init/startup-hold.ts";
import { commandFor } from "../command-name.ts";
import { reportReplacements, RESTART_COMMAND, RESTART_CONTAINER } from "../replaced-installation.ts";
import { INSTALLATION } from "../installation.ts";
import type { ManagedProcess } from "../supervisor/managed-process.ts";
import { choosePorts, type ClusterPorts, isPortTaken } from "../layout/ports.ts";
import { isSettingVariable } from "../node/setting-variables.ts";
import { waitForLeftovers } from "../supervisor/process-identity.ts";
import { type NetworkPlan, planNetwork } from "./network-plan.ts";
import type { Outcome } from "../outcome.ts";
import { createProgress, type Progress } from "./progress.ts";
import { finishGrowth, prepareQuorum } from "../quorum/up-hooks.ts";
import { removeReadyFile } from "./ready-file.ts";
import { forgetSettings, recallSettings } from "./recall-settings.ts";
import { resizer } from "./resize.ts";
import { reportingSlowStart } from "./slow-start.ts";
import { topicCheck } from "../secure/node-access.ts";
import { storeRequiredSettings } from "../secure/required-settings.ts";
import { ExitHistory } from "../supervisor/exit-history.ts";
import { rotateOutput, UP_LOG } from "../supervisor/output-rotation.ts";
import { Supervisor } from "../supervisor/supervisor.ts";
import { parseUpOptions, type RawUpOptions, type UpOptions } from "./up-options.ts";

/** With `--port 0`, another program can take a port between our check and the start of its listener. */
const START_ATTEMPTS = 5;

/** Only a container passes `identity`. Its runtime restarts it, so it has no file for `vitrine restart`. */
export async function up(
  given: RawUpOptions,
  identity?: ClusterIdentity,
  progress = createProgress(process.stdout, process.stderr, given.json ?? false),
): Promise<void> {
  const startedAtMs = performance.now();
  const refusal = given.ephemeral ? null : refusalOfUp(recognizeDirectory(given.dataDir ?? "data"));
  if (refusal !== null) return fail(progress, refusal);
  const inputs = await readInputs(given);
  if (!inputs.ok) return fail(progress, inputs.message);
  const { raw, settings, options, attached, declared } = inputs.value;
  const { ephemeral, dataDir } = options;
  if (!ephemeral && isForeign(dataDir)) {
    const stopped = (await import("../container/volume-lock.ts")).checkNodesStopped(dataDir);
    if (!stopped.ok) return fail(progress, stopped.message);
  }
  const wanted = { ...options, ...identity };
  const directory = ephemeral ? openEphemeralDirectory(wanted) : openDataDirectory(dataDir, wanted);
  if (!directory.ok) return fail(progress, directory.message);
  await waitForLeftovers(directory.value.leftovers);
  const { cluster } = directory.value;
  const isAlone = attached.length === 0;
  const inOneProcess = isAlone && ephemeral && cluster.brokers.length === 1 && cluster.controllers.length === 0;
  const failAndRelease = (message: string) => {
    directory.value.release();
    fail(progress, message);
  };
  const unsafe = ephemeral ? null : checkFileSystem(directory.value.path, allowsSharedFileSystem());
  if (unsafe !== null) return failAndRelease(unsafe);
  const owned = await checkOwners(cluster.clusterId, nodesOf(directory.value.path, cluster));
  if (!owned.ok) return failAndRelease(owned.message);
  const memory = ephemeral || identity ? null : await openRunMemory(raw, directory.value, progress);
  const network = await planNetwork(options, directory.value, progress, { isContainer: identity !== undefined });
  if (!network.ok) return failAndRelease(network.message);
  const { listeners, requiredSettings } = network.value;
  const choose = () => portsFor(options, directory.value, inOneProcess, network.value, memory?.preferredPorts?.nodes);
  const ports = await choose();
  if (!ports.ok) return failAndRelease(ports.message);
  if (directory.value.warning !== null) progress.warn(directory.value.warning);
  const security = await network.value.openSecurity();
  if (!security.ok) return failAndRelease(security.message);
  const saved = directory.value.save();
  if (!saved.ok) return failAndRelease(saved.message);
  removeReadyFile(options.readyFile);
  if (!ephemeral) rotateOutput("self", { file: join(directory.value.path, "logs", UP_LOG), startByte: 0 });
  const quorum = await prepareQuorum(directory.value, progress);
  if (!quorum.ok) return failAndRelease(quorum.message);
  const diskWarning = checkDiskSpace(directory.value, ephemeral);
  if (diskWarning !== null) progress.line(diskWarning);
  if (settings?.notice) progress.line(settings.notice);
  for (const note of listeners?.notes ?? []) progress.warn(note);
  reportSecurityChange(directory.value, raw, progress);
  const ownAdvice = ephemeral ? RESTART_COMMAND : `run \`${commandFor("restart", directory.value.path)}\``;
  reportReplacements(identity ? RESTART_CONTAINER : ownAdvice, (message) => progress.warn(message));
  const start = inOneProcess ? (await import("./one-process.ts")).runInOneProcess : run;
  const warn = (text: string) => progress.warn(text);
  const exits = new ExitHistory({ dataDir: directory.value.path, host: hostname(), hostNode: null, warn });
  const plan = { options, attached, directory: quorum.value, memory, settings, progress, startedAtMs, exits };
  await startWithRetries(
    start,
    { ...plan, declared, ports: ports.value, listeners, security: security.value, requiredSettings },
    choose,
  );
}

type Inputs = Pick<Run, "options" | "attached" | "declared" | "settings"> & { readonly raw: RawUpOptions };

/** Adds the stored options and variables, validates them all, and reads the files that they name. */
export async function readInputs({ forget, ...given }: RawUpOptions): Promise<Outcome<Inputs>> {
  const forgotten = await forgetSettings(forget);
  if (!forgotten.ok) return forgotten;
  const recalled = given.ephemeral ? null : await recallSettings(resolve(given.dataDir ?? "data"), given);
  if (recalled?.ok === false) return recalled;
  const settings = recalled?.value ?? null;
  const raw = settings?.raw ?? given;
  Object.assign(process.env, settings?.variables);
  // The setting definitions are loaded only if they are needed.
  if (Object.keys(process.env).some(isSettingVariable)) {
    const known = (await import("../node/config.ts")).checkVariableNames(process.env);
    if (!known.ok) return known;
  }
  const options = parseUpOptions(raw, isSecuredDirectory);
  if (!options.ok) return options;
  const attached = await attachedSpecsOf(raw);
  if (!attached.ok) return attached;
  const declared = await declaredStateOf(raw);
  if (!declared.ok) return declared;
  const value = { raw, settings, options: options.value, attached: attached.value, declared: declared.value };
  return { ok: true, value };
}

async function startWithRetries(
  start: (run: Run) => Promise<StartFailure | null>,
  plan: Omit<Run, "stop" | "onStop">,
  otherPorts: () => Promise<Outcome<ClusterPorts>>,
): Promise<void> {
  const { options, directory, progress } = plan;
  let stopAttempt = async () => {};
  const onStop: Run["onStop"] = (stopAll) => {
    let stopped: Promise<void> | undefined;
    stopAttempt = () => (stopped ??= stopAll());
  };
  const shutDown = async () => {
    plan.exits.close();
    removeReadyFile(options.readyFile);
    await stopAttempt();
    directory.release();
    progress.line("Stopped.");
  };
  const stop = onShutdown(shutDown, "any package manager", () => (isKept(directory.path) ? KEPT_MINUTES * 60_000 : 0));
  let { ports } = plan;
  let hasServed = false;
  for (let attempt = 1; !stop.begun; attempt++) {
    const failure = await start({ ...plan, ports, stop, onStop });
    if (failure === null || stop.begun) return;
    hasServed ||= failure.hasServed;
    const retries = options.port === 0 && isPortTaken(failure.message) && attempt < START_ATTEMPTS;
    if (retries) progress.line("Another program took one of the chosen ports; starting again on other ports.");
    else progress.fail(failure.message);
    await stopAttempt();
    const next = retries ? await otherPorts() : null;
    if (next?.ok) {
      ports = next.value;
      continue;
    }
    if (next !== null) progress.fail(next.message);
    if (!hasServed) directory.discard({ keepLogs: failure.needsLogs });
    await stop(1);
  }
}

/** Loads the parser only if one of these options is given. */
async function attachedSpecsOf(raw: RawUpOptions): Promise<Outcome<readonly AttachedSpec[]>> {
  const { attach = [], commandConfig = [], colour = [] } = raw;
  if (attach.length + commandConfig.length + colour.length === 0 && raw.readOnly !== true)
    return { ok: true, value: [] };
  const { parseAttachFlags } = await import("../attach/attached-specs.ts");
  return parseAttachFlags(attach, raw);
}

function reportSecurityChange({ cluster, isNew, wasSecured }: DataDirectory, raw: RawUpOptions, progress: Progress) {
  if (wasSecured && !cluster.isSecured)
    progress.warn("Security is now off: clients need no password, and ACLs are not enforced. --secure turns it on.");
  else if (wasSecured && raw.secure === undefined)
    progress.line("This data directory is secured, so TLS, authentication and ACLs stay on.");
  else if (cluster.isSecured && !wasSecured && !isNew)
    progress.warn(
      "Securing an existing cluster: clients now need TLS, a password and ACLs. The user admin gets a new password; " +
        "any client could set the other users' passwords until now, so review `vitrine users` and `vitrine acls`.",
    );
}

function fail(progress: Progress, message: string): void {
  progress.fail(message);
  process.exitCode = 1;
}

function portsFor(
  { port, host }: UpOptions,
  { cluster: { brokers, controllers } }: DataDirectory,
  sharesHttp: boolean,
  { listeners, isSecured }: NetworkPlan,
  preferred: ClusterPorts | undefined,
): Promise<Outcome<ClusterPorts>> {
  const counts = { brokers: brokerSlots({ brokers }), controllers: controllers.length };
  return choosePorts({ port, host, ...counts, sharesHttp, listeners, isSecured, preferred });
}

async function run(plan: Run): Promise<StartFailure | null> {
  const { attached, directory, progress, startedAtMs, stop, onStop } = plan;
  const { cluster } = directory;
  progress.line(headline(cluster.brokers.length, cluster.controllers.length, directory));
  const prepared = await prepareRun(plan, { hasGatewayProcess: true });
  const { layout, console, token, ticket, gateway, access, options, services, reportOf, announce } = prepared;
  const report = () => reportOf(supervisor.processes);
  let pids: readonly number[] = [];
  let isReady = false;
  let hasServed = false;
  const states = new WeakMap<ManagedProcess, string>();
  const env = childEnv(cluster.isSecured);
  if (!options.ephemeral) env[ESTABLISHED_VARIABLE] = establishedFileOf(directory.path);
  const isRunning = () => isReady && !stop.begun;
  const publish = () => {
    if (!isRunning()) return;
    directory.recordProcesses(pids, report());
    prepared.writeReadyFile(report());
  };
  const remember = (ports: ClusterPorts) => plan.memory?.save(ports, services.addresses);
  const resize = resizer(plan, prepared.layoutRequest, isRunning, remember);
  const supervisor: Supervisor = new Supervisor({
    resize: (command) => resize(supervisor, command).finally(publish),
    layout,
    launch: { entry: INSTALLATION.brokerEntry, env, exits: plan.exits },
    gateway: {
      entry: INSTALLATION.gatewayEntry,
      outputFile: join(directory.path, "logs", "gateway.out"),
      exits: plan.exits,
      ticket,
      stopWorkers: () => services.stopWorkers(),
      serviceReports: services.reports,
      onAdminPassword(password) {
        prepared.setAdminPassword(password);
        publish();
      },
      start: {
        options,
        spec: layout.gateway,
        ...access,
        token,
        ephemeral: options.ephemeral,
        ...(options.ephemeral && plan.declared !== null && { declared: plan.declared }),
        attached,
        services: services.addresses,
        logFile: join(directory.path, "logs", "gateway.log"),
        chartsFile: join(directory.path, "charts.ndjson"),
        problemsDirectory: join(directory.path, "problem-state"),
      },
    },
    setRegistryOutage: services.setRegistryOutage,
    restartOnCrash: options.restartOnCrash,
    onChange() {
      hasServed ||= supervisor.processes.some(({ spec, state }) => spec.kind === "broker" && state === "running");
      reportStateChanges(supervisor, states, progress, startedAtMs);
    },
    onPids(now) {
      if (pids.join() === now.join()) return;
      pids = now;
      directory.recordProcesses(pids, isReady ? report() : null);
    },
    onGatewayRestart: (newTicket) => progress.gatewayRestarted(report(), newTicket),
  });
  onStop(async () => {
    console.stop();
    progress.line("Shutting down ...");
    await services.close();
    await supervisor.stopAll();
    process.off("uncaughtException", onUncaught);
  });
  const onUncaught = (error: Error) => {
    progress.fail(`The supervisor failed: ${error.stack ?? error.message}`);
    supervisor.killAll();
    process.exit(1);
  };
  process.on("uncaughtException", onUncaught);

  const target = { url: gateway, access, dataDir: options.ephemeral ? null : directory.path, progress };
  const hold = new StartupHold(plan.declared, directory.isNew, (next) => supervisor.setHold(next));
  void supervisor.gateway.started.then(async (error) => error ?? hold.releaseSeeded(target));
  // A new cluster has no data to keep available, and a port conflict is fixed by choosing other ports.
  const started = supervisor.start(
    ({ spec }, message) => !directory.isNew && (message.includes(spec.dir) || !isPortTaken(message)),
  );
  const namesStarting = () => Array.from(supervisor.starting(), ({ name }) => name).join(", ");
  const message = await reportingSlowStart(started, namesStarting, plan);
  if (stop.begun) return null;
  if (message !== null) {
    const isExplained = isPortTaken(message) || supervisor.processes.some(({ failedWith }) => failedWith === message);
    return { message, hasServed, needsLogs: !isExplained };
  }
  for (const [{ name, spec }, message] of supervisor.startFailures)
    progress.warn(
      `The cluster is running without ${name}: ${message.replace(/\.$/, "")}. Fix the cause, then restart it in the ` +
        `console or with POST /${spec.kind}s/${spec.id}/restart.`,
    );
  storeRequiredSettings(directory.path, plan.requiredSettings, (text) => progress.warn(text));
  const saveError = plan.settings?.save();
  if (saveError) return { message: saveError, hasServed, needsLogs: false };
  await finishGrowth({ directory, bootstrap: layout.internalBootstrap, access, progress, stop });
  hold.onNodesReady();
  const created = await reportingSlowStart(createDeclared(plan.declared, target), () => DECLARED_STATE, plan);
  const initError = created ?? plan.settings?.save(plan.declared) ?? null;
  if (initError === null) await hold.release();
  if (stop.begun) return null;
  if (initError !== null) return { message: initError, hasServed, needsLogs: false };
  isReady = true;
  remember(plan.ports);
  directory.recordProcesses(pids, report());
  announce(report(), { hasProcessControl: true });
  void services.resumeWork(topicCheck(gateway, access));
  const failed = await console.run();
  if (stop.begun) return null;
  if (failed !== null) progress.line(failed);
  else if (console.state === "building") progress.line("The console is built.");
  return null;
}

function headline(brokers: number, controllers: number, directory: DataDirectory): string {
  const parts = [counted(brokers, "broker")];
  if (controllers > 0) parts.push(counted(controllers, "controller"));
  const where = directory.isNew ? `a new cluster in ${directory.path}` : `the cluster in ${directory.path}`;
  return `Vitrine: starting ${parts.join(", ")} and a gateway for ${where}`;
}

/** Reports each process's state if it differs from the last reported one in `states`. */
function reportStateChanges(
  supervisor: Supervisor,
  states: WeakMap<ManagedProcess, string>,
  progress: Progress,
  startedAtMs: number,
): void {
  for (const managed of supervisor.processes) {
    const { state } = managed;
    const notStartedYet = state === "exited" && managed.row().exit === null;
    if (notStartedYet || states.get(managed) === state) continue;
    const isFirst = !states.has(managed);
    states.set(managed, state);
    if (isFirst && state === "starting") continue;
    const after = `${Math.round(Math.min(managed.uptimeMs, performance.now() - startedAtMs))} ms`;
    const detail =
      state === "exited" ? ` (${managed.row().exit?.reason ?? "?"})` : state === "running" ? ` (${after})` : "";
    progress.process(managed.name, `${state}${detail}`);
  }
}
