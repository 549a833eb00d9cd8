/** Vitrine only: dismisses losses and discards, and accepts the loss of a file that keeps a partition offline. */
import { errorFromCode, type NodeId, type TopicPartition } from "@vitrine/core";
import type { Engine, LossInfo, TopicDiscards, TopicLosses } from "@vitrine/kafka-client/engine";
import { ApiKey, type IncrementalAlterConfigsRequest, newElectLeadersRequest } from "@vitrine/protocol/types";
import { fail, failureOf } from "../failure.ts";
import { ADMIN_MS, awaitMetadata, check, controllerCall } from "../requests/admin-call.ts";

const UNCLEAN = 1;

export type OfflineLossDecision =
  | { readonly ok: true; readonly leader: NodeId; readonly losses: readonly LossInfo[] }
  | { readonly ok: false; readonly message: string };

function lossesOf(engine: Engine, name: string): readonly LossInfo[] {
  return engine.losses?.list().find(({ topic }) => topic === name)?.losses ?? [];
}

/** Without the state, which changes with the partition's leader. */
function keyOf({ partition, cause, brokerId, fromOffset, toOffset, timeMs }: LossInfo): string {
  return [partition, cause, brokerId, fromOffset, toOffset, timeMs].join("/");
}

export async function dismissLosses(engine: Engine, { topicId, topic, losses }: TopicLosses): Promise<void> {
  const request = engine.losses?.dismissalRequest(topicId);
  if (request === undefined) return;
  await sendDismissal(engine, request, topic, `the losses of ${topic} cannot be dismissed`);
  // A loss that is recorded right after the dismissal must not prolong the wait.
  const dismissed = new Set(losses.map(keyOf));
  await awaitMetadata(engine, () => !lossesOf(engine, topic).some((loss) => dismissed.has(keyOf(loss))), [topic]);
}

export async function dismissDiscards(engine: Engine, { topicId, topic, discards }: TopicDiscards): Promise<void> {
  const request = engine.discards?.dismissalRequest(topicId);
  if (request === undefined) return;
  await sendDismissal(engine, request, topic, `the discarded writes of ${topic} cannot be dismissed`);
  const dismissed = new Set(discards.map(({ metadataOffset }) => metadataOffset));
  const remaining = () => engine.discards?.list().find((entry) => entry.topicId === topicId)?.discards ?? [];
  await awaitMetadata(engine, () => !remaining().some(({ metadataOffset }) => dismissed.has(metadataOffset)), [topic]);
}

async function sendDismissal(
  engine: Engine,
  request: IncrementalAlterConfigsRequest,
  topic: string,
  errorPrefix: string,
): Promise<void> {
  const response = await controllerCall(engine, ApiKey.IncrementalAlterConfigs, request, (body) => body.responses[0]);
  const result = response.responses[0];
  check(result?.errorCode ?? -1, result?.errorMessage ?? null, errorPrefix, { topic });
}

export async function acceptOfflineLoss(
  engine: Engine,
  { topic, partition }: TopicPartition,
  force: boolean,
): Promise<OfflineLossDecision> {
  const label = `${topic}-${partition}`;
  const info = () => engine.topic(topic)?.partitions[partition];
  const recorded = () => lossesOf(engine, topic).filter((loss) => loss.partition === partition);
  const down = (info()?.replicas ?? []).filter((id) => {
    const broker = engine.broker(id);
    return broker === undefined || broker.fenced || broker.inControlledShutdown;
  });
  if (down.length > 0 && !force) {
    const message =
      `the replicas of ${label} on brokers [${down.join(", ")}] are unavailable and may have its records; ` +
      "start those brokers, or force the loss";
    return { ok: false, message };
  }
  const before = recorded();
  const topicPartitions = [{ topic, partitions: [partition] }];
  const request = newElectLeadersRequest({ electionType: UNCLEAN, topicPartitions, timeoutMs: ADMIN_MS });
  const response = await controllerCall(engine, ApiKey.ElectLeaders, request, (body) => body);
  const errorPrefix = `no leader can be elected for ${label}`;
  check(response.errorCode, null, errorPrefix);
  const result = response.replicaElectionResults[0]?.partitionResult[0];
  const code = result?.errorCode ?? -1;
  const { name } = errorFromCode(code);
  if (name === "ELIGIBLE_LEADERS_NOT_AVAILABLE")
    fail(failureOf("LEADER_NOT_AVAILABLE", `${errorPrefix}: no replica is available; start one`, { topic, partition }));
  // ELECTION_NOT_NEEDED: another election came first.
  if (name !== "ELECTION_NOT_NEEDED") check(code, result?.errorMessage ?? null, errorPrefix, { topic, partition });

  // The controller learns which offsets are missing only once the new leader has recovered.
  const known = new Set(before.map(keyOf));
  const added = () => recorded().filter((loss) => !known.has(keyOf(loss)));
  const setAside = () => recorded().filter(({ cause }) => cause === "set-aside");
  const leader = () => info()?.leader ?? -1;
  await awaitMetadata(engine, () => leader() >= 0 && (added().length > 0 || setAside().length === 0), [topic]);
  return { ok: true, leader: leader(), losses: added().length > 0 ? added() : setAside() };
}
