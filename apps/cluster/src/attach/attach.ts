/** `vitrine attach`: serves the HTTP API, WebSocket API and console for existing Apache Kafka clusters. */
import { ContainedErrors, errorMessageOf } from "@vitrine/core";
import { awaitKafkaEngine, type KafkaEngine, openKafkaEngine } from "@vitrine/engine-kafka";
import { untilMetadata } from "@vitrine/kafka-client";
import { waitAtMost } from "@vitrine/operations";
import { parseAttachOptions, type AttachOptions, type RawAttachOptions } from "./attach-options.ts";
import { type AttachedCluster, engineOptions, serveAttached } from "./attached-cluster.ts";
import type { AttachedSpec } from "./attached-specs.ts";
import { prepareConsole } from "../up/console-build.ts";
import { endWith } from "../up/end-with.ts";
import { INSTALLATION } from "../installation.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { errorCodeOf } from "../outcome.ts";
import { portSentence } from "../layout/ports.ts";
import { createProgress, type Progress } from "../up/progress.ts";
import { noteReady, removeReadyFile } from "../up/ready-file.ts";
import { ClusterList } from "../served-clusters.ts";
import { openServices } from "../services/open-services.ts";

/** With several clusters, the start waits this long for them to respond and then serves without the rest. */
const FIRST_ANSWERS_MS = 3_000;
const TOPICS_KNOWN_MS = 10_000;

export async function attach(clusters: readonly string[], raw: RawAttachOptions): Promise<void> {
  const progress = createProgress(process.stdout, process.stderr, raw.json ?? false);
  const options = parseAttachOptions(clusters, raw);
  if (!options.ok) {
    progress.refuse(options.sentence);
    process.exitCode = 1;
    return;
  }
  try {
    await serve(options.value, progress);
  } catch (error) {
    const code = errorCodeOf(error);
    const { port, host } = options.value;
    const reason = errorMessageOf(error);
    progress.refuse(code === "" ? `${reason}.` : portSentence({ name: "gateway", port }, host, code));
    process.exit(1);
  }
}

async function serve(options: AttachOptions, progress: Progress): Promise<void> {
  const { clusters, port, host, httpAccess, readyFile } = options;
  const startedAtMs = performance.now();
  removeReadyFile(readyFile);
  const errors = new ContainedErrors({ nowMs: () => performance.now() });
  const engines = await openEngines(clusters, errors, progress);
  const [{ bootstrap, commandConfig, readOnly }] = clusters as readonly [AttachedSpec];
  const services = await openServices({
    port,
    host,
    httpAccess,
    bootstrap,
    commandConfig,
    readOnly,
    connectConfig: options.connectConfig,
    logDir: null,
    tell: (sentence) => progress.line(sentence),
  });
  const list = new ClusterList();
  const served: AttachedCluster[] = [];
  for (const [index, { name }] of clusters.entries()) {
    const path = index === 0 ? "" : `/clusters/${name}`;
    const engine = engines[index]!;
    const beside = index === 0 ? services.addresses : {};
    const one = await serveAttached({
      engine,
      host,
      httpAccess,
      path,
      clusters: name === null ? null : list,
      services: () => beside,
      errors,
    });
    served.push(one);
    if (name !== null) list.add(name, { engine, instance: one.instance, path: `${httpAccess.pathPrefix}${path}/` });
  }
  const { instance, engine } = served[0]!;
  const console = prepareConsole(INSTALLATION);
  await instance.listen({ port, host });
  const address = instance.server.address();
  const servedPort = address !== null && typeof address === "object" ? address.port : port;
  const gateway = `http://${hostPort(reachable(host), servedPort)}`;
  const stop = endWith(async () => {
    removeReadyFile(readyFile);
    console.stop();
    await services.close();
    await Promise.all(served.map((one) => one.close()));
    progress.line(
      served.length === 1 ? "Detached. The cluster keeps running." : "Detached. The clusters keep running.",
    );
  });
  // With several clusters this one may be down now, and a broker that has just started lists its topics late.
  const hasTopic = (topic: string) =>
    untilMetadata(engine, () => engine.topic(topic) !== undefined, performance.now() + TOPICS_KNOWN_MS, [topic]);
  void engine.attached.then(() => services.goOn(hasTopic));
  const brokers = engine.brokers().map(({ id, host: at, kafkaPort }) => ({ id, kafka: hostPort(at, kafkaPort) }));
  const named = list.rows().map(({ name, path, state, reason }) => ({ name, url: `${gateway}${path}`, state, reason }));
  const ready = {
    pid: process.pid,
    gateway,
    cluster_id: engine.clusterId,
    ...(readOnly ? { read_only: true } : {}),
    ...services.addresses,
    brokers,
    ...(named.length === 0 ? {} : { clusters: named }),
  };
  const unwritten = readyFile === null ? null : noteReady(readyFile, ready);
  if (unwritten !== null) progress.line(unwritten);
  progress.attached({ ready, startedInMs: performance.now() - startedAtMs, consoleState: console.state });
  const failed = await console.run();
  if (failed !== null && !stop.begun) progress.line(failed);
}

/** A single cluster must respond, or there is nothing to serve. */
async function openEngines(
  clusters: readonly AttachedSpec[],
  errors: ContainedErrors,
  progress: Progress,
): Promise<readonly KafkaEngine[]> {
  const servers = clusters.flatMap(({ bootstrap }) => bootstrap.map((at) => hostPort(at.host, at.port)));
  progress.line(`Vitrine: connecting to ${servers.join(", ")}`);
  const options = clusters.map((spec) => engineOptions(spec, { errors, tell: (text) => progress.line(`  ${text}`) }));
  if (options.length === 1) return [await openKafkaEngine(options[0]!)];
  const engines = options.map(awaitKafkaEngine);
  await waitAtMost(FIRST_ANSWERS_MS, Promise.all(engines.map((engine) => engine.attached)));
  return engines;
}
