/**
 * `vitrine up --ephemeral --brokers 1`: runs the broker, HTTP API and console in this process. Without replication and
 * a supervisor it starts in a third of the time.
 */
import { prepareStorageThread } from "@vitrine/storage/sqlite/start-thread";
import { withDescriptorShortage } from "../fatal-exit.ts";
import { DescriptorBudget } from "../node/descriptor-budget.ts";
import type { RunningNode } from "../node/index.ts";
import { childEnv } from "../supervisor/child-env.ts";
import { prepareRun, type Run, type StartFailure } from "./cluster-run.ts";
import { ClientHold, type Hold } from "../init/client-hold.ts";
import { createDeclared, resetHook } from "../init/init-hooks.ts";
import { DECLARED_STATE, StartupHold } from "../init/startup-hold.ts";
import { gatewayHttpOptions } from "../server-options.ts";
import { StartupWatch } from "../supervisor/startup-watch.ts";
import { oneProcessControl } from "./one-process-control.ts";
import { reportingSlowStart } from "./slow-start.ts";

const STOP_WITHIN_MS = 2_000;

export async function runInOneProcess(plan: Run): Promise<StartFailure | null> {
  const { directory, progress, stop, onStop } = plan;
  const { cluster } = directory;
  progress.line(`Vitrine: starting one broker in this process for a new cluster in ${directory.path}`);
  prepareStorageThread();
  const descriptors = new DescriptorBudget();
  const prepared = await prepareRun(plan, { hasGatewayProcess: false, descriptors });
  const { layout, console, gateway, access, options, services, reportOf, announce } = prepared;
  const spec = layout.nodes[0]!;
  const report = () => reportOf([{ spec, pid: process.pid }]);
  let isAnnounced = false;
  let node: RunningNode | null = null;
  onStop(async () => {
    console.stop();
    await services.close();
    await node?.stop({ transferLeadership: false, withinMs: STOP_WITHIN_MS });
  });
  const fail = (message: string): StartFailure => ({ message, hasServed: false, needsLogs: false });

  const { parseNodeConfig, startNode } = await import("../node/index.ts");
  const properties = { ...spec.properties, "vitrine.http.path.prefix": options.httpAccess.pathPrefix };
  const parsed = parseNodeConfig(JSON.stringify(properties), childEnv(cluster.isSecured), "the broker configuration");
  if (!parsed.ok) return fail(parsed.message);
  const { config } = parsed;
  // `VITRINE_SET_` variables can override these in the node's configuration.
  const httpAccess = { ...options.httpAccess, allowedOrigins: config.allowedOrigins, pathPrefix: config.pathPrefix };
  const served = Promise.withResolvers<null>();
  const clients = new ClientHold();
  const setHold = async (next: Hold | null) => clients.set(next);
  const hold = new StartupHold(plan.declared, true, setHold);
  const starting = startNode({
    config,
    hold: clients,
    descriptors,
    exits: plan.exits.recent,
    secret: cluster.secret,
    embeddedGateway: {
      ...gatewayHttpOptions({ ...options, httpAccess }, config.clusterId, prepared),
      ephemeral: config.ephemeral,
      services: () => services.addresses,
      serviceReports: services.reports,
      processControl: { ...oneProcessControl(spec), setRegistryOutage: services.setRegistryOutage },
      aroundReset: resetHook(plan.declared, gateway, () => services.stopWorkers(), access, setHold),
    },
    onAdminPassword(password) {
      prepared.setAdminPassword(password);
      if (!isAnnounced || stop.begun) return;
      directory.recordProcesses([], report());
      prepared.writeReadyFile(report());
    },
    onReady: () => served.resolve(null),
    onFatal(reason) {
      progress.fail(`The broker stopped after a fatal error: ${withDescriptorShortage(reason)}`);
      process.exit(2);
    },
  });
  const started = await reportingSlowStart(starting, () => "the broker", plan);
  if (!started.ok) return fail(started.message);
  ({ node } = started);
  const watch = new StartupWatch({ pids: () => [process.pid] });
  const expired = await reportingSlowStart(Promise.race([served.promise, watch.expired]), () => "the broker", plan);
  watch.stop();
  if (stop.begun) return null;
  if (expired !== null) return fail(`The broker ${expired}.`);
  hold.onNodesReady();
  const created = createDeclared(plan.declared, { url: gateway, access, dataDir: null, progress });
  const initError = await reportingSlowStart(created, () => DECLARED_STATE, plan);
  if (initError === null) await hold.release();
  if (stop.begun) return null;
  if (initError !== null) return fail(initError);
  isAnnounced = true;
  directory.recordProcesses([], report());
  announce(report(), { hasProcessControl: false });
  // The cluster is new, so it has no work topics.
  void services.resumeWork(async () => false);
  const failed = await console.run();
  if (failed !== null && !stop.begun) progress.line(failed);
  return null;
}
