/** Elects the preferred leader (the first replica) of partitions (ElectLeaders, KIP-460). */
import type { ElectionReply } from "@vitrine/api";
import { errorFromCode } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { newElectLeadersRequest } from "@vitrine/protocol/types";
import {
  ADMIN_MS,
  check,
  controllerCall,
  echo,
  passing,
  Attempts,
  fail,
  failureOf,
  KafkaError,
} from "@vitrine/kafka-client";

const ELECT_LEADERS = 43;
const PREFERRED = 0;
/** Elections of one request: each is one batch of the metadata log. */
const ELECTIONS_MAX = 1_000;

type Change = ElectionReply["elected"][number];

/** Partitions that another than their first replica leads, and whether that one could lead now. */
export function awayFromHome(engine: Engine, topics: Iterable<TopicInfo>, partition?: number): ElectionReply {
  const elected: Change[] = [];
  const unavailable: Change[] = [];
  for (const { name, partitions } of topics)
    for (const row of partitions) {
      const to = row.replicas[0] ?? -1;
      if (row.leader === to || (partition !== undefined && row.partition !== partition)) continue;
      const broker = engine.broker(to);
      const mayLead = row.isr.includes(to) && broker?.fenced === false && !broker.inControlledShutdown;
      (mayLead ? elected : unavailable).push({ topic: name, partition: row.partition, from: row.leader, to });
    }
  return { elected, unavailable };
}

/** Fails where there was something to do and nothing could be done. */
export async function electPreferred(engine: Engine, found: ElectionReply): Promise<ElectionReply> {
  const elected: Change[] = [];
  const unavailable: Change[] = [...found.unavailable];
  const attempts = new Attempts();
  for (let start = 0; start < found.elected.length; start += ELECTIONS_MAX) {
    const wanted = found.elected.slice(start, start + ELECTIONS_MAX);
    const refused = await elect(engine, wanted, attempts).catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error;
      return fail(elected.length > 0 ? { ...error.failure, sideEffects: "applied" } : attempts.failure(error.failure));
    });
    for (const change of wanted) (refused.has(change) ? unavailable : elected).push(change);
  }
  const [first] = unavailable;
  if (first !== undefined && elected.length === 0)
    fail(
      attempts.failure(
        failureOf(
          "PREFERRED_LEADER_NOT_AVAILABLE",
          `broker ${first.to} cannot become the leader of ${first.topic}-${first.partition}: it is out of sync or unavailable` +
            `${unavailable.length === 1 ? "" : `; ${unavailable.length} partitions are affected`}`,
          { ...first },
        ),
      ),
    );
  await echo(engine, () =>
    elected.every(({ topic, partition, from }) => engine.topic(topic)?.partitions[partition]?.leader !== from),
  );
  return { elected, unavailable };
}

/** Those that could not be elected. */
async function elect(engine: Engine, wanted: readonly Change[], attempts: Attempts): Promise<ReadonlySet<Change>> {
  const topicPartitions = [...Map.groupBy(wanted, ({ topic }) => topic)].map(([topic, changes]) => ({
    topic,
    partitions: changes.map(({ partition }) => partition),
  }));
  const request = newElectLeadersRequest({ electionType: PREFERRED, topicPartitions, timeoutMs: ADMIN_MS });
  const answer = await controllerCall(engine, ELECT_LEADERS, request, (r) => passing(r.errorCode), attempts);
  check(answer.errorCode, null, "leader election failed");
  const refused = new Set<Change>();
  const isAnyElected = answer.replicaElectionResults.some(({ partitionResult }) =>
    partitionResult.some(({ errorCode }) => errorCode === 0),
  );
  for (const { topic, partitionResult } of answer.replicaElectionResults)
    for (const { partitionId, errorCode, errorMessage } of partitionResult) {
      const { name } = errorFromCode(errorCode);
      // Somebody else was faster.
      if (name === "NONE" || name === "ELECTION_NOT_NEEDED") continue;
      const change = wanted.find((one) => one.topic === topic && one.partition === partitionId);
      if (name === "PREFERRED_LEADER_NOT_AVAILABLE" && change !== undefined) refused.add(change);
      else
        check(errorCode, errorMessage, `leader election failed for ${topic}-${partitionId}`, {
          topic,
          ...(isAnyElected && { sideEffects: "applied" }),
        });
    }
  return refused;
}
