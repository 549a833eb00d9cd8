/** Gives a grown cluster's topics the replication that a new cluster has (QV5, QV6). */
import { setTimeout as delay } from "node:timers/promises";
import type { HostPort } from "@vitrine/broker";
import { errorMessageOf, isHiddenTopic, partitionKey, VERSION } from "@vitrine/core";
import { Admin } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Reassignments } from "@vitrine/operations";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { NodeAccess } from "../secure/node-access.ts";
import { openServiceAccess } from "../services/service-access.ts";
import type { Progress } from "../up/progress.ts";

export interface GrownCluster {
  readonly directory: DataDirectory;
  readonly bootstrap: readonly HostPort[];
  readonly access: NodeAccess;
  readonly progress: Progress;
  readonly stop: { readonly begun: boolean };
}

const REPLICAS = 3;
const MIN_ISR = "min.insync.replicas";
/** Large topics must not delay the start, so the copying then continues in the background. */
const WAIT_MS = 20_000;
const POLL_MS = 250;
const PARTITIONS_PER_REQUEST = 1_000;

/** Never rejects: the next start resumes after a failure. */
export async function raiseReplication(grown: GrownCluster): Promise<void> {
  const { progress, stop } = grown;
  const done = raise(grown).catch((error: unknown) => {
    if (stop.begun) return;
    const reason = errorMessageOf(error).replace(/\.$/, "");
    progress.warn(`Replicating the topics failed: ${reason}. The next start tries again.`);
  });
  if (await Promise.race([done, delay(WAIT_MS, true, { ref: false })]))
    progress.warn("Topics are still being replicated. Keep all brokers running until GET /reassignments is empty.");
}

async function raise({ directory, bootstrap, access, progress, stop }: GrownCluster): Promise<void> {
  const { raisesReplication: _done, grownFrom = REPLICAS, ...cluster } = directory.cluster;
  const { secret, security } = access;
  const start = { commandConfig: null, apiUrls: [], secret, ...(security && { security }) };
  const { client } = await openServiceAccess("Supervisor", start);
  const engine = await openKafkaEngine({ bootstrap, ...client, software: { name: "vitrine-up", version: VERSION } });
  try {
    const admin = new Admin(engine);
    if (!(await engine.loadTopics(null))) throw new Error("no broker listed the topics");
    const topics = [...engine.topics()];
    const names = new Set(topics.map(({ name }) => name));
    const isInternal = (name: string) => isHiddenTopic(name, names);
    const factor = Math.min(REPLICAS, Number((await brokerConfig(admin, "default.replication.factor"))?.value));
    // No topic records whether it took the default, which was the broker count. One with fewer replicas did not.
    const own = topics.filter(({ name }) => !isInternal(name));
    const hasDefault = ({ partitions }: TopicInfo) => partitions.every(({ replicas }) => replicas.length >= grownFrom);
    const goals = [
      { raised: topics.filter(({ name }) => isInternal(name)), count: REPLICAS },
      { raised: own.filter(hasDefault), count: factor },
    ];
    const moving = new Set((await admin.listReassignments()).map((move) => partitionKey(move.topic, move.partition)));
    const reassignments = new Reassignments(admin, new AbortController().signal);
    for (const { raised, count } of goals) {
      const moves = addedReplicas(raised, cluster.brokers, count).filter(
        ({ topic, partition }) => !moving.has(partitionKey(topic, partition)),
      );
      for (let at = 0; at < moves.length; at += PARTITIONS_PER_REQUEST)
        await reassignments.start({ partitions: moves.slice(at, at + PARTITIONS_PER_REQUEST) }, admin);
    }
    const awaited = new Set(goals.flatMap(({ raised }) => raised.map(({ name }) => name)));
    while (!stop.begun && (await admin.listReassignments()).some(({ topic }) => awaited.has(topic)))
      await delay(POLL_MS);
    const withTwo = own.flatMap((topic) => {
      const countMin = hasDefault(topic) ? factor : 0;
      return topic.partitions.some(({ replicas }) => Math.max(countMin, replicas.length) === 2) ? [topic.name] : [];
    });
    if (stop.begun) return;
    if (await raiseMinIsr(admin, withTwo)) progress.line(`The default ${MIN_ISR} is now 2.`);
    // The directory may no longer be locked.
    if (stop.begun) return;
    const saved = directory.save(cluster);
    if (!saved.ok) throw new Error(saved.message);
    progress.line("The replication of the topics has finished.");
  } finally {
    engine.close();
  }
}

/** Keeps each partition's replicas and preferred leader, and takes the other brokers in rotation. */
function addedReplicas(topics: readonly TopicInfo[], brokers: readonly number[], count: number) {
  return topics
    .flatMap(({ name, partitions }) =>
      partitions.map(({ partition, replicas }) => ({ topic: name, partition, replicas })),
    )
    .filter(({ replicas }) => replicas.length < count)
    .map((move, at) => {
      const replicas = new Set([...move.replicas, ...brokers.slice(at % brokers.length), ...brokers]);
      return { ...move, replicas: [...replicas].slice(0, count) };
    });
}

/** The first start stored its value as a dynamic setting (M61), which hides the brokers' new start-up value. */
async function raiseMinIsr(admin: Admin, exemptTopics: readonly string[]): Promise<boolean> {
  const config = await brokerConfig(admin, MIN_ISR);
  const configured = config?.synonyms.find(({ source }) => source === "STATIC_BROKER_CONFIG")?.value ?? "1";
  if (config?.value !== "1" || configured === "1") return false;
  for (const topic of exemptTopics)
    if ((await configOf(admin, "topic", topic, MIN_ISR))?.value === "1")
      await admin.alterTopicConfigs(topic, [[MIN_ISR, "1"]]);
  await admin.alterConfigs([
    { type: "broker", name: "", changes: [[MIN_ISR, "2"]], errorPrefix: `${MIN_ISR} cannot be raised` },
  ]);
  return true;
}

async function configOf(admin: Admin, type: "broker" | "topic", name: string, setting: string) {
  return (await admin.describeConfigs({ type, name }, { names: [setting], includeSynonyms: true }))[0];
}

function brokerConfig(admin: Admin, setting: string) {
  return configOf(admin, "broker", String(admin.engine.brokers().find(({ fenced }) => !fenced)?.id), setting);
}
