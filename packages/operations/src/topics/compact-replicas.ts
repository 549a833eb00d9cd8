/** Has every replica of a topic's partitions compacted now (CQ9 to CQ11 in the broker's log SPEC.md). */
import type { CompactProgress } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine, PartitionInfo } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  COMPACTION_TAG,
  type CompactionGoal,
  type CompactionQuery,
  type CompactionState,
  jsonTag,
  newDeleteRecordsRequest,
  type ReplicaCompaction,
  tagJson,
} from "@vitrine/protocol/types";

/** How long a broker may wait for the result before it reports its progress. */
const POLL_MS = 1_000;
const RESPONSE_MS = 6_000;
/** A fenced broker is queried too, because an isolated one still responds. It is more likely frozen. */
const FENCED_RESPONSE_MS = 2_000;
const STALLED_AFTER_MS = 60_000;

/** Why a broker reported nothing about its replicas. `reason` is a clause about the broker. */
export interface BrokerFailure {
  readonly status: "unreachable" | "failed";
  readonly reason: string;
}

/** By broker: the results by partition, and the failure that explains any missing result. */
export type BrokerOutcomes = ReadonlyMap<NodeId, BrokerOutcome>;

interface BrokerOutcome {
  readonly results: Map<number, ReplicaCompaction>;
  failure: BrokerFailure | null;
}

type OnState = (finishedReplicas: number, readBytes: number) => void;

/**
 * Compacts the leaders first, and then each follower up to the offset that its leader reached. All replicas therefore
 * end up with the same records, even while producers write.
 */
export async function compactReplicas(
  engine: Engine,
  topic: string,
  partitions: readonly PartitionInfo[],
  onProgress: (progress: CompactProgress) => void,
): Promise<BrokerOutcomes> {
  const all = partitions.flatMap(({ partition, leader, replicas }) =>
    replicas.map((broker) => ({ partition, leader, broker })),
  );
  const outcomes = new Map<NodeId, BrokerOutcome>(
    all.map(({ broker }) => [broker, { results: new Map(), failure: null }]),
  );
  const progress = { replicas_finished: 0, replicas: all.length, bytes_read: 0 };
  const compactOn = async ([broker, replicas]: readonly [NodeId, typeof all]) => {
    const outcome = outcomes.get(broker)!;
    const goals = replicas.map(({ partition, leader }): CompactionGoal => {
      const ofLeader = outcomes.get(leader)?.results.get(partition);
      return [partition, ofLeader?.failure === null ? ofLeader.compactedTo : null];
    });
    const reported = { finished: 0, readBytes: 0 };
    const onState: OnState = (finished, readBytes) => {
      progress.replicas_finished += finished - reported.finished;
      progress.bytes_read += readBytes - reported.readBytes;
      Object.assign(reported, { finished, readBytes });
      onProgress({ ...progress });
    };
    // A broker that failed as a leader is not waited for again as a follower.
    const response = outcome.failure ?? (await compactOnBroker(engine, broker, topic, goals, onState));
    if ("status" in response) outcome.failure = response;
    else for (const result of response) outcome.results.set(result.partition, result);
    onState(goals.length, reported.readBytes);
  };
  for (const isLeader of [true, false]) {
    const round = all.filter(({ broker, leader }) => (broker === leader) === isLeader);
    await Promise.all([...Map.groupBy(round, ({ broker }) => broker)].map(compactOn));
  }
  return outcomes;
}

async function compactOnBroker(
  engine: Engine,
  broker: NodeId,
  topic: string,
  goals: readonly CompactionGoal[],
  onState: OnState,
): Promise<readonly ReplicaCompaction[] | BrokerFailure> {
  const id = crypto.randomUUID();
  let start: CompactionQuery["start"] = { metadataOffset: engine.metadataPosition().offset, goals };
  let lastChange = { activity: "", atMs: 0 };
  for (; ; start = null) {
    const state = await query(engine, broker, topic, { id, start });
    if ("status" in state) return state;
    if (state.type === "rejected") return { status: "failed", reason: state.reason };
    onState(state.type === "done" ? goals.length : state.finished, state.readBytes);
    if (state.type === "done") return state.replicas;
    const activity = `${state.finished} ${state.cleanerSteps}`;
    if (activity !== lastChange.activity) lastChange = { activity, atMs: performance.now() };
    else if (performance.now() - lastChange.atMs > STALLED_AFTER_MS) {
      const fix = "check its disk and log.cleaner.io.max.bytes.per.second";
      return { status: "failed", reason: `its cleaner made no progress for ${STALLED_AFTER_MS / 1_000} s; ${fix}` };
    }
  }
}

async function query(
  engine: Engine,
  node: NodeId,
  name: string,
  content: CompactionQuery,
): Promise<CompactionState | BrokerFailure> {
  // The topic is what the broker authorizes. It has no partitions, so no records are deleted.
  const request = newDeleteRecordsRequest({
    topics: [{ name, partitions: [] }],
    timeoutMs: POLL_MS,
    unknownTags: [jsonTag(COMPACTION_TAG, content)],
  });
  const timeoutMs = engine.broker(node)?.fenced === false ? RESPONSE_MS : FENCED_RESPONSE_MS;
  const result = await engine.call(ApiKey.DeleteRecords, request, { to: { node }, timeoutMs, longPoll: true });
  if (!result.ok) {
    const cause =
      result.reason === "timeout" ? `it did not respond within ${timeoutMs / 1_000} s` : "it is unreachable";
    return { status: "unreachable", reason: `${cause}; compact again when it is back` };
  }
  const state = tagJson(result.body, COMPACTION_TAG) as CompactionState | null;
  return state ?? { status: "failed", reason: "its response has no result; check its log" };
}
