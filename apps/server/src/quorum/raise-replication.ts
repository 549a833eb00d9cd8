/** Gives a grown cluster's internal topics the replication that a new cluster has (QV5, QV6). */
import { setTimeout as delay } from "node:timers/promises";
import type { HostPort } from "@vitrine/broker";
import { counted, errorMessageOf, isHiddenTopic, partitionKey, VERSION } from "@vitrine/core";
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
/** Large changelogs must not delay the start, so the copying then continues in the background. */
const WAIT_MS = 20_000;
const POLL_MS = 250;
const PARTITIONS_PER_REQUEST = 1_000;
const LISTED_TOPICS_MAX = 10;

/** Never rejects: the next start resumes after a failure. */
export async function raiseReplication(grown: GrownCluster): Promise<void> {
  const { progress, stop } = grown;
  const done = raise(grown).catch((error: unknown) => {
    if (stop.begun) return;
    const reason = errorMessageOf(error).replace(/\.$/, "");
    progress.warn(`Replicating the internal topics failed: ${reason}. The next start tries again.`);
  });
  if (await Promise.race([done, delay(WAIT_MS, true, { ref: false })]))
    progress.warn(
      "Internal topics are still being replicated. Keep all brokers running until GET /reassignments is empty.",
    );
}

async function raise({ directory, bootstrap, access, progress, stop }: GrownCluster): Promise<void> {
  const { raisesReplication: _done, ...cluster } = directory.cluster;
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
    const moving = new Set((await admin.listReassignments()).map((move) => partitionKey(move.topic, move.partition)));
    const moves = addedReplicas(
      topics.filter(({ name }) => isInternal(name)),
      cluster.brokers,
    ).filter(({ topic, partition }) => !moving.has(partitionKey(topic, partition)));
    const reassignments = new Reassignments(admin, new AbortController().signal);
    for (let at = 0; at < moves.length; at += PARTITIONS_PER_REQUEST)
      await reassignments.start({ partitions: moves.slice(at, at + PARTITIONS_PER_REQUEST) }, admin);
    const ownWith = (count: number) =>
      topics.flatMap(({ name, partitions }) =>
        !isInternal(name) && partitions.some(({ replicas }) => replicas.length === count) ? [name] : [],
      );
    if (ownWith(1).length > 0) progress.warn(singleReplicaWarning(ownWith(1)));
    while (!stop.begun && (await admin.listReassignments()).some(({ topic }) => isInternal(topic)))
      await delay(POLL_MS);
    if (stop.begun) return;
    if (await raiseMinIsr(admin, ownWith(2))) progress.line(`The default ${MIN_ISR} is now 2.`);
    // The directory may no longer be locked.
    if (stop.begun) return;
    const saved = directory.save(cluster);
    if (!saved.ok) throw new Error(saved.message);
    progress.line("The replication of the internal topics has finished.");
  } finally {
    engine.close();
  }
}

/** Keeps each partition's replicas and preferred leader, and takes the other brokers in rotation. */
function addedReplicas(topics: readonly TopicInfo[], brokers: readonly number[]) {
  return topics
    .flatMap(({ name, partitions }) =>
      partitions.map(({ partition, replicas }) => ({ topic: name, partition, replicas })),
    )
    .filter(({ replicas }) => replicas.length < REPLICAS)
    .map((move, at) => {
      const replicas = new Set([...move.replicas, ...brokers.slice(at % brokers.length), ...brokers]);
      return { ...move, replicas: [...replicas].slice(0, REPLICAS) };
    });
}

/** The first start stored its value as a dynamic setting (M61), which hides the brokers' new start-up value. */
async function raiseMinIsr(admin: Admin, exemptTopics: readonly string[]): Promise<boolean> {
  const describe = async (type: "broker" | "topic", name: string) =>
    (await admin.describeConfigs({ type, name }, { names: [MIN_ISR], includeSynonyms: true }))[0];
  const config = await describe("broker", String(admin.engine.brokers().find(({ fenced }) => !fenced)?.id));
  const configured = config?.synonyms.find(({ source }) => source === "STATIC_BROKER_CONFIG")?.value ?? "1";
  if (config?.value !== "1" || configured === "1") return false;
  for (const topic of exemptTopics)
    if ((await describe("topic", topic))?.value === "1") await admin.alterTopicConfigs(topic, [[MIN_ISR, "1"]]);
  await admin.alterConfigs([
    { type: "broker", name: "", changes: [[MIN_ISR, "2"]], errorPrefix: `${MIN_ISR} cannot be raised` },
  ]);
  return true;
}

function singleReplicaWarning(topics: readonly string[]): string {
  const more = topics.length - LISTED_TOPICS_MAX;
  return (
    `There is still only one replica of ${counted(topics.length, "topic")}: ` +
    `${topics.slice(0, LISTED_TOPICS_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}. Add replicas on the ` +
    `console's Reassign page, or with POST /reassignments {"replication":${REPLICAS}}.`
  );
}
