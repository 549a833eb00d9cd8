/** The checks of `/readyz?sync=`, which pace a rolling restart. They name no topics, because ACLs may hide those. */
import { setTimeout as delay } from "node:timers/promises";
import { counted, countedWithInternal, describeHostFault, isFit, isHiddenTopic, type NodeId } from "@vitrine/core";
import type { HealthCheck, HttpApiOptions } from "@vitrine/http-api";
import { Admin } from "@vitrine/kafka-client";
import type { BrokerInfo, Engine } from "@vitrine/kafka-client/engine";

/** The route is public and a reading visits every partition, so the requests of this period share one. */
const SHARED_FOR_MS = 100;
const QUORUM_TIMEOUT_MS = 2_000;
/** An idle voter fetches four times in this period. */
const VOTER_SILENT_MS = 2_000;

type Quorum = Awaited<ReturnType<Admin["describeQuorum"]>>;
type Metadata = Pick<Engine, "selfId" | "brokers" | "topics" | "metadataPosition">;

export function syncChecker(engine: Engine): NonNullable<HttpApiOptions["syncChecks"]> {
  let next: Promise<ReturnType<typeof syncChecks>> | null = null;
  const read = async () => {
    await delay(SHARED_FOR_MS);
    next = null;
    return syncChecks(engine, await new Admin(engine).describeQuorum(QUORUM_TIMEOUT_MS));
  };
  return () => (next ??= read());
}

export function syncChecks(metadata: Metadata, quorum: Quorum): Record<"broker" | "cluster", HealthCheck[]> {
  const lagging = new Set<NodeId>();
  const topics = new Set(Array.from(metadata.topics(), ({ name }) => name));
  // Each list has the topic of every such partition.
  const [ownBehind, behind, withoutSpare]: [string[], string[], string[]] = [[], [], []];
  const count = (found: string[]) =>
    countedWithInternal(found.length, found.filter((topic) => isHiddenTopic(topic, topics)).length, "partition");
  for (const { name, partitions, minInsyncReplicas } of metadata.topics())
    for (const { replicas, isr, leader } of partitions) {
      const missing = replicas.filter((id) => leader < 0 || !isr.includes(id));
      for (const id of missing) lagging.add(id);
      if (missing.length > 0) behind.push(name);
      // An offline partition may need a broker that is started only after this one is ready.
      if (leader >= 0 && missing.some((id) => id === metadata.selfId)) ownBehind.push(name);
      if (replicas.length <= minInsyncReplicas) withoutSpare.push(name);
    }
  const down = metadata.brokers().flatMap((one) => (one.fenced || one.inControlledShutdown ? [one.id] : []));
  const voters = quorum?.currentVoters ?? [];
  // The leader reports its own time as its last fetch, so the clocks of the nodes need not agree.
  const nowMs = Math.max(...voters.map((voter) => voter.lastFetchTimestamp));
  const absent = voters.flatMap((one) => (nowMs - one.lastCaughtUpTimestamp > VOTER_SILENT_MS ? [one.replicaId] : []));
  const { offset, epoch } = metadata.metadataPosition();
  const current = check(
    "controller",
    quorum === null && "the active controller does not respond",
    quorum !== null && (offset < quorum.highWatermark || epoch < quorum.leaderEpoch) && "it has newer metadata",
  );
  return {
    broker: [current, check("replicas", ownBehind.length > 0 && `${count(ownBehind)} not in sync here`)],
    cluster: [
      current,
      check("voters", absent.length > 0 && `${listed(absent)} down or behind`),
      check("brokers", down.length > 0 && `${listed(down)} down or stopping`),
      check("fitness", ...metadata.brokers().map(unfitText)),
      check("replicas", behind.length > 0 && `${count(behind)} not in sync on brokers ${listed(lagging)}`),
      check(
        "redundancy",
        quorum !== null && voters.length < 3 && `the quorum has only ${counted(voters.length, "voter")}`,
        withoutSpare.length > 0 && `${count(withoutSpare)} with no more replicas than min.insync.replicas`,
      ),
    ],
  };
}

/**
 * A replaced installation does not count here. Its remedy is a restart, so a rolling upgrade that first installs the
 * new release on every host would wait for itself.
 */
function unfitText({ id, fenced, fitness }: BrokerInfo): string | false {
  if (fenced || fitness === undefined) return false;
  const faults = fitness.faults.filter((fault) => !isFit([fault]) && fault.reason !== "installation");
  const causes = faults.map((fault) => describeHostFault(fault, fitness.peerAddress).cause);
  return causes.length > 0 && `broker ${id} is not fit to lead: ${causes.join(", and ")}`;
}

const listed = (ids: Iterable<NodeId>) => `[${[...ids].toSorted((a, b) => a - b).join(", ")}]`;

function check(name: string, ...problems: (string | false)[]): HealthCheck {
  const detail = problems.filter(Boolean).join(", and ");
  return { name, ok: detail === "", detail: detail || "ok" };
}
