/** `vitrine attach`: serves the HTTP API, WebSocket API and console for existing Apache Kafka clusters. */
import { ContainedErrors, errorMessageOf } from "@vitrine/core";
import { listenHttp } from "@vitrine/http-api";
import {
  awaitKafkaEngine,
  type KafkaEngine,
  type KafkaEngineOptions,
  openKafkaEngine,
} from "@vitrine/kafka-client/network-engine";
import { untilMetadata, waitAtMost } from "@vitrine/kafka-client";
import { parseAttachOptions, type AttachOptions, type RawAttachOptions } from "./attach-options.ts";
import { type AttachedCluster, engineOptions, serveAttached } from "./attached-cluster.ts";
import { type AttachedSpec, readSignIn } from "./attached-specs.ts";
import type { UserCluster } from "./secure/user-cluster.ts";
import { prepareConsole } from "../up/console-build.ts";
import { onShutdown } from "../up/shutdown-triggers.ts";
import { INSTALLATION } from "../installation.ts";
import { reportReplacements, RESTART_COMMAND } from "../replaced-installation.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { errorCodeOf } from "../outcome.ts";
import { portErrorMessage } from "../layout/ports.ts";
import { createProgress, type Progress } from "../up/progress.ts";
import { saveReadyFile, removeReadyFile } from "../up/ready-file.ts";
import { ClusterList } from "../gateway/served-clusters.ts";
import { openServices, type OpenServices } from "../services/open-services.ts";

/** With several clusters, the start waits this long for them to respond and then serves without the rest. */
const INITIAL_CONNECT_MS = 3_000;
const TOPICS_KNOWN_MS = 10_000;

const NO_SERVICES: Omit<OpenServices, "stopWorkers" | "setRegistryOutage"> = {
  addresses: {},
  reports: async () => [],
  resumeWork: async () => {},
  watchForWork: async () => {},
  close: async () => {},
};

export async function attach(clusters: readonly string[], raw: RawAttachOptions): Promise<void> {
  const progress = createProgress(process.stdout, process.stderr, raw.json ?? false);
  const options = parseAttachOptions(clusters, raw);
  if (!options.ok) {
    progress.fail(options.message);
    process.exitCode = 1;
    return;
  }
  try {
    await serve(options.value, progress);
  } catch (error) {
    const code = errorCodeOf(error);
    const { port, host } = options.value;
    const reason = errorMessageOf(error);
    progress.fail(code === "" ? `${reason}.` : portErrorMessage({ name: "gateway", port }, host, code));
    process.exit(1);
  }
}

async function serve(options: AttachOptions, progress: Progress): Promise<void> {
  const { clusters, port, host, httpAccess, readyFile } = options;
  const startedAtMs = performance.now();
  removeReadyFile(readyFile);
  reportReplacements(RESTART_COMMAND, (message) => progress.warn(message));
  const errors = new ContainedErrors({ nowMs: () => performance.now() });
  const secure =
    options.secure &&
    (await (await import("./secure/secure-gateway.ts")).openSecureGateway(options, options.secure, progress));
  const targets = await openEngines(options, errors, progress);
  const urlOf = (at: number, name: string) => `${secure === null ? "http" : "https"}://${hostPort(name, at)}`;
  // A service reads this when it starts, which is after a free port was chosen.
  const apiUrls = [urlOf(port, reachable(host))];
  const [{ bootstrap, commandConfig, readOnly }] = clusters as readonly [AttachedSpec];
  const secured = secure && { security: secure.settings, secret: secure.secret, apiUrls };
  const context = { options, bootstrap, commandConfig, readOnly, dataDir: null, ...secured };
  // The services need a Kafka user of their own.
  const services =
    targets[0]!.configured === null ? NO_SERVICES : await openServices(context, (message) => progress.line(message));
  const list = new ClusterList();
  const served: AttachedCluster[] = [];
  const userClusters: UserCluster[] = [];
  for (const [index, target] of targets.entries()) {
    const { name } = target.spec;
    const path = index === 0 ? "" : `/clusters/${name}`;
    const pathPrefix = `${httpAccess.pathPrefix}${path}`;
    const addresses = index === 0 ? services.addresses : {};
    const users = secure?.openCluster({ ...target, pathPrefix, errors });
    const one = await serveAttached({
      ...(users ?? { engine: target.configured! }),
      options,
      path,
      clusters: name === null ? null : list,
      services: () => addresses,
      serviceReports: index === 0 ? services.reports : undefined,
      errors,
    });
    served.push(one);
    if (users !== undefined) userClusters.push(users);
    const entry = {
      get engine() {
        return users?.observer() ?? one.engine;
      },
      instance: one.instance,
      path: `${pathPrefix}/`,
    };
    if (name !== null) list.add(name, entry);
  }
  const { instance, engine } = served[0]!;
  const console = prepareConsole(INSTALLATION);
  await listenHttp(instance, { port, host }, (message) => progress.line(message));
  const address = instance.server.address();
  const servedPort = address !== null && typeof address === "object" ? address.port : port;
  apiUrls[0] = urlOf(servedPort, reachable(host));
  const gateway = urlOf(servedPort, secure?.urlHost ?? reachable(host));
  const stop = onShutdown(async () => {
    removeReadyFile(readyFile);
    console.stop();
    await services.close();
    await Promise.all(served.map((one) => one.close()));
    for (const users of userClusters) users.close();
    secure?.close();
    progress.line(
      served.length === 1 ? "Detached. The cluster keeps running." : "Detached. The clusters keep running.",
    );
  });
  // With several clusters this one may be down now, and a broker that has just started lists its topics late.
  const hasTopic = (topic: string) =>
    untilMetadata(engine, () => engine.topic(topic) !== undefined, performance.now() + TOPICS_KNOWN_MS, [topic]);
  void engine.attached.then(() => services.resumeWork(hasTopic));
  const brokers = engine.brokers().map(({ id, host: at, kafkaPort }) => ({ id, kafka: hostPort(at, kafkaPort) }));
  const named = list.rows().map(({ name, path, state, reason }) => ({ name, url: `${gateway}${path}`, state, reason }));
  const ready = {
    pid: process.pid,
    gateway,
    cluster_id: engine.clusterId,
    ...(readOnly ? { read_only: true } : {}),
    ...(secure && { security: { ca_file: secure.caFile } }),
    ...services.addresses,
    brokers,
    ...(named.length === 0 ? {} : { clusters: named }),
  };
  const writeError = readyFile === null ? null : saveReadyFile(readyFile, ready);
  if (writeError !== null) progress.line(writeError);
  progress.attached({ ready, startedInMs: performance.now() - startedAtMs, consoleState: console.state });
  const failed = await console.run();
  if (failed !== null && !stop.begun) progress.line(failed);
}

interface Target {
  readonly spec: AttachedSpec;
  readonly engineOptions: KafkaEngineOptions;
  /** null only with `--secure`, if the client properties have no credentials. */
  readonly configured: KafkaEngine | null;
}

/** A single cluster must respond, or there is nothing to serve. */
async function openEngines(
  { clusters, secure }: AttachOptions,
  errors: ContainedErrors,
  progress: Progress,
): Promise<readonly Target[]> {
  const servers = clusters.flatMap(({ bootstrap }) => bootstrap.map((at) => hostPort(at.host, at.port)));
  progress.line(`Vitrine: connecting to ${servers.join(", ")}`);
  const parts = { errors, warn: (text: string) => progress.line(`  ${text}`) };
  const open = async (spec: AttachedSpec): Promise<Target> => {
    const signIn = secure && readSignIn(spec.commandConfig);
    if (signIn?.ok === true && signIn.value.configured === null)
      return { spec, engineOptions: engineOptions(spec, parts, { auth: null, tls: null }), configured: null };
    const options = engineOptions(spec, parts);
    if (clusters.length === 1) return { spec, engineOptions: options, configured: await openKafkaEngine(options) };
    const configured = awaitKafkaEngine(options);
    await waitAtMost(INITIAL_CONNECT_MS, configured.attached);
    return { spec, engineOptions: options, configured };
  };
  return Promise.all(clusters.map(open));
}
