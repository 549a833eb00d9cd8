/** Runs a container as one node of a larger cluster, with a gateway and the services if it is a broker. */
import { randomBytes } from "node:crypto";
import { errorMessageOf } from "@vitrine/core";
import { lockOf } from "../../data-directory/data-directory.ts";
import { makeRoomToStart } from "../../data-directory/disk-space.ts";
import { lostDirectoryNotice } from "../../data-directory/established.ts";
import { checkOwners } from "../../data-directory/node-directory.ts";
import { checkFileSystem, SHARED_FILE_SYSTEM } from "../../data-directory/file-system.ts";
import { type GatewayLaunch, planGateway } from "../../gateway/gateway-plan.ts";
import { HostSupervisor } from "../../host/host-supervisor.ts";
import { declaredStateOf } from "../../init/init-hooks.ts";
import { hostPort, reachable } from "../../layout/layout.ts";
import { type Outcome, failure } from "../../outcome.ts";
import { checkRequiredSettings, storeRequiredSettings } from "../../secure/required-settings.ts";
import { reportReplacements, RESTART_CONTAINER } from "../../replaced-installation.ts";
import { childEnv } from "../../supervisor/child-env.ts";
import type { Progress } from "../../up/progress.ts";
import { type ReadyReport, removeReadyFile, saveReadyFile } from "../../up/ready-file.ts";
import type { RecalledSettings } from "../../up/recall-settings.ts";
import { onShutdown } from "../../up/shutdown-triggers.ts";
import type { RawUpOptions } from "../../up/up-options.ts";
import { initialiseCluster, memberHold } from "./member-init.ts";
import type { MemberPlan } from "./member-plan.ts";
import { SECRET_VARIABLE } from "./member-security.ts";
import { writeVolume } from "./member-volume.ts";
import { reportWaiting } from "./voter-probe.ts";

/** Node resolves names on half of these threads, and the name of each stopped container can occupy one for seconds. */
const THREAD_POOL_SIZE = "16";

/** Resolves when the node is ready, or with the reason why nothing was started. A later failure ends this process. */
export async function runMember(
  plan: MemberPlan,
  settings: RecalledSettings,
  progress: Progress,
): Promise<Outcome<void>> {
  const { raw } = settings;
  const { dataDir, readyFile } = plan.options;
  const { nodeId, roles, clusterId } = plan.identity;
  const declared = await declaredStateOf(raw);
  if (!declared.ok) return declared;
  const dir = plan.node["log.dirs"]!;
  const owned = await checkOwners(clusterId, [{ id: nodeId, dir }]);
  if (!owned.ok) return owned;
  const kept = checkRequiredSettings(dataDir, plan.securityNames);
  if (!kept.ok) return kept;
  const unsafe = checkFileSystem(dataDir, plan.node[SHARED_FILE_SYSTEM] === "true");
  if (unsafe !== null) return failure(unsafe);
  makeRoomToStart(dataDir);
  const files = writeVolume(plan);
  if (!files.ok) return files;
  // These are merged into the files. Inherited, they would override the listeners and protocols that were added there.
  for (const name of Object.keys(process.env))
    if (name.startsWith("VITRINE_SET_") || name === SECRET_VARIABLE) Reflect.deleteProperty(process.env, name);
  const launch = gatewayOf(plan, raw, files.value.gateway);
  if (!launch.ok) return launch;
  const gateway = launch.value;
  const lock = lockOf(dataDir);
  if (!lock.ok) return lock;

  let isReady = false;
  const report = () => memberReport(plan, supervisor, gateway);
  const record = () => lock.value.recordProcesses(supervisor.pids, isReady ? report() : null);
  const supervisor = new HostSupervisor({
    node: { id: nodeId, roles, configFile: files.value.node },
    gateway,
    hostName: plan.listeners.peer.advertised.host,
    dataDir,
    inheritsOutput: false,
    env: { UV_THREADPOOL_SIZE: THREAD_POOL_SIZE, ...childEnv() },
    onLine: (text) => progress.line(text),
    onChange: record,
  });
  const stop = onShutdown(async () => {
    progress.line("Shutting down ...");
    removeReadyFile(readyFile);
    await supervisor.stop();
    lock.value.release();
    progress.line("Stopped.");
  });
  removeReadyFile(readyFile);
  reportReplacements(RESTART_CONTAINER, (message) => progress.warn(message));
  for (const warning of plan.warnings) progress.warn(warning);
  if (settings.notice !== null) progress.line(settings.notice);
  if (gateway === null && declared.value !== null)
    progress.warn("A dedicated controller does not create declared topics or users; declare them on a broker.");
  progress.line(`Vitrine: starting node ${nodeId} (${roles.join(" and ")}) of cluster ${clusterId} in ${dataDir}`);
  const lost = roles.includes("controller") && plan.voters.length > 1 && lostDirectoryNotice(dataDir, clusterId, dir);
  if (lost) progress.warn(lost);
  const hold = memberHold(plan, gateway && declared.value, (next) => supervisor.setHold(next));
  const stopReporting = reportWaiting(plan, progress);
  const error = await supervisor
    .start()
    .finally(stopReporting)
    .then((failed) => failed ?? settings.save())
    .then((failed) => failed ?? (gateway && initialiseCluster(plan, declared.value, gateway, hold, progress, settings)))
    .catch(errorMessageOf);
  if (error !== null && !stop.begun) {
    progress.fail(error);
    void stop(1);
  }
  // The shutdown ends the process.
  if (stop.begun) return new Promise(() => {});
  const isSecured = plan.isSecuredByVariables;
  storeRequiredSettings(dataDir, isSecured ? plan.securityNames : [], (text) => progress.warn(text));
  isReady = true;
  record();
  const writeError = readyFile && saveReadyFile(readyFile, report());
  if (writeError) progress.line(writeError);
  const summary = { dataDir, ephemeral: false, hasProcessControl: false, startedInMs: performance.now() };
  if (gateway === null) progress.line(`Controller ${nodeId} is ready.`);
  else progress.ready({ ...summary, ready: report(), ticket: gateway.start.ticket!, consoleState: "ready" });
  return { ok: true, value: undefined };
}

function gatewayOf(plan: MemberPlan, raw: RawUpOptions, config: string): Outcome<GatewayLaunch | null> {
  if (plan.gateway === null) return { ok: true, value: null };
  const launch = planGateway({ ...raw, config, port: String(plan.options.port) });
  if (!launch.ok) return launch;
  const random = () => randomBytes(24).toString("base64url");
  const start = { ...launch.value.start, token: random(), ticket: random() };
  return { ok: true, value: { ...launch.value, start, hostName: plan.listeners.peer.advertised.host } };
}

/** The addresses work inside the container. A dedicated controller has no gateway, so that address is empty. */
function memberReport(
  plan: MemberPlan,
  { node, services }: HostSupervisor,
  gateway: GatewayLaunch | null,
): ReadyReport {
  const { peer, broker } = plan.listeners;
  const own = { id: node.spec.id, pid: node.pid ?? 0 };
  const common = { pid: process.pid, gateway: gateway?.url ?? "", token: gateway?.start.token ?? "", ...services };
  if (broker === null) return { ...common, controllers: [own], brokers: [] };
  const listeners = broker.clients.map(({ bound, advertised }) => ({
    name: bound.name,
    bound: hostPort(bound.host, bound.port),
    advertised: hostPort(advertised.host, advertised.port),
  }));
  const local = ({ bound }: typeof peer) => hostPort(reachable(bound.host), bound.port);
  const addresses = { kafka: listeners[0]!.advertised, http: `http://${local(broker.http)}`, controller: local(peer) };
  return { ...common, controllers: [], brokers: [{ ...own, ...addresses, listeners }] };
}
