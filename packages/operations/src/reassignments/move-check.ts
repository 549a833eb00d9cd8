/** The check before every change of replicas: whether records would be lost, or writes would start to fail. Pure. */
import { type ReassignmentRisk, rejectRequest } from "@vitrine/api";
import { partitionKey } from "@vitrine/core";
import { DiskRoom } from "./disk-room.ts";
import type { ClusterPartition, ReadGoal } from "./read-goal.ts";

const NAMED_MAX = 5;

/** A risk with a `fix` needs `force`. A cancellation drops replicas at once; a move waits for the new ones. */
export function checkMoves(goal: ReadGoal, isCancellation = false): ReassignmentRisk[] {
  const targetOf = (one: ClusterPartition) => goal.after.get(partitionKey(one.topic, one.partition));
  const changes = goal.partitions.filter(targetOf).map((one) => ({ ...one, replicas: targetOf(one)! }));
  const room = new DiskRoom([...goal.partitions.filter((one) => !targetOf(one)), ...changes], goal.sizes);
  const receivers = new Set(changes.flatMap(({ replicas, holders }) => replicas.filter((id) => !holders.includes(id))));
  const risks = goal.brokers.flatMap(({ id }): ReassignmentRisk[] => {
    const isShort = receivers.has(id) && room.leftBytes(id) < 0;
    if (!isShort && !goal.avoided.has(id)) return [];
    const which = isShort ? "the new" : "more";
    const text = `Broker ${id} has too little disk space for ${which} replicas (${room.describe(id)})`;
    return isShort
      ? [{ kind: "disk-full", text: `${text}.`, fix: `free space on broker ${id}, or add a broker on another disk` }]
      : [{ kind: "broker-left-out", text: `${text}, so the plan leaves out those that do not fit.` }];
  });
  const report = (kind: ReassignmentRisk["kind"], what: string, fix: string, found: readonly ClusterPartition[]) => {
    const names = found.slice(0, NAMED_MAX).map(({ topic, partition }) => `${topic}-${partition}`);
    const more = found.length > NAMED_MAX ? ` and ${found.length - NAMED_MAX} more` : "";
    if (found.length > 0) risks.push({ kind, text: `${what}: ${names.join(", ")}${more}.`, fix });
  };
  const start = "start any stopped broker and wait until its replicas are in sync";
  const lost = changes.filter(({ replicas, isr, elr }) => {
    if (!isCancellation) return false;
    // While another replica leads, an eligible one that is down does not keep an outdated one from being elected.
    const complete = [...isr, ...elr.filter((id) => isr.length === 0 || goal.live.has(id))];
    return complete.length > 0 && !replicas.some((id) => complete.includes(id));
  });
  report("records-lost", "Records would be lost with the only in-sync replicas", start, lost);
  const short = changes.filter((one) => !lost.includes(one) && fallsBelowMinIsr(one, goal, isCancellation));
  const below = "Writes would fail, with fewer in-sync replicas than min.insync.replicas";
  report("writes-fail", below, `${start}, or lower min.insync.replicas`, short);
  const stuck = changes.filter(
    ({ leader, replicas }) => leader >= 0 && !goal.full.has(leader) && replicas.every((id) => goal.full.has(id)),
  );
  report("writes-fail", "Writes would fail, with replicas only on full disks", "free space on those disks", stuck);
  return risks;
}

/** `min.insync.replicas` is capped at the number of replicas, which includes those that are being added. */
function fallsBelowMinIsr(change: ClusterPartition, { live, isKafka }: ReadGoal, isCancellation: boolean): boolean {
  const { replicas, holders, original, minIsr } = change;
  const isr = change.isr.filter((id) => live.has(id));
  const suffices = (inSync: readonly number[], all: readonly number[]) => inSync.length >= Math.min(minIsr, all.length);
  // On Vitrine, an only replica is enough until a second one has caught up.
  const isSole = !isKafka && original.length === 1 && isr.join() === original.join();
  if (!isSole && !suffices(isr, holders)) return false;
  const staying = replicas.filter((id) => (isCancellation ? isr.includes(id) : live.has(id)));
  if (isCancellation) return !suffices(staying, replicas);
  const during = [...new Set([...original, ...isr, ...replicas])];
  const reachable = during.filter((id) => live.has(id));
  if (isSole) return reachable.length > 1 && !suffices(reachable, during);
  // Kafka can complete a move while a replica that stays is out of sync.
  const completes = isKafka && replicas.every((id) => live.has(id) || original.includes(id));
  return !suffices(isr, during) || (completes && !suffices(staying, replicas));
}

export function rejectUnsafe(all: readonly ReassignmentRisk[], force = false): void {
  const risks = all.filter(({ fix }) => fix !== undefined);
  if (force || risks.length === 0) return;
  rejectRequest("unsafe-reassignment", `${risks.map(({ text }) => text).join(" ")} Nothing was changed`, {
    hint: `${risks.map(({ fix }) => fix).join("; ")}. To accept the risk, set force (--force on the command line)`,
    extra: { risks },
  });
}
