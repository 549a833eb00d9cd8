import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newCreateTopicsRequest } from "@vitrine/protocol/types";
import { ADMIN_MS, check, controllerCall, echo, passing } from "./admin-call.ts";
import { Attempts } from "./attempts.ts";
import { fail, failureOf } from "./failure.ts";

export interface TopicSpec {
  readonly name: string;
  /** -1: as the cluster has it. */
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Brokers by partition, where the cluster is not to choose them. */
  readonly assignments?: Readonly<Record<string, readonly number[]>>;
  readonly configs: Readonly<Record<string, string>>;
}

/**
 * Creates a topic, and waits until this process sees who leads it. False: there is one of the name. Fails where it cannot be created. `validateOnly`: asks
 * whether it could be.
 */
export async function createTopic(engine: Engine, spec: TopicSpec, validateOnly = false): Promise<boolean> {
  const { name, partitions, replicationFactor, assignments = {}, configs } = spec;
  const request = newCreateTopicsRequest({
    topics: [
      {
        name,
        numPartitions: partitions,
        replicationFactor,
        assignments: Object.entries(assignments).map(([partition, brokerIds]) => ({
          partitionIndex: Number(partition),
          brokerIds,
        })),
        configs: Object.entries(configs).map(([setting, value]) => ({ name: setting, value })),
      },
    ],
    timeoutMs: ADMIN_MS,
    validateOnly,
  });
  const attempts = new Attempts();
  const answer = await controllerCall(
    engine,
    ApiKey.CreateTopics,
    request,
    (reply) => passing(reply.topics[0]?.errorCode ?? 0),
    attempts,
  );
  const { errorCode = -1, errorMessage = null } = answer.topics[0] ?? {};
  const isThere = errorFromCode(errorCode).name === "TOPIC_ALREADY_EXISTS";
  if (isThere) {
    // An earlier attempt may have created it. Callers compare the topic with what they requested, if they can see it.
    const isSeen = await echo(engine, () => engine.topic(name) !== undefined);
    if (isSeen || !attempts.mayBeApplied) return false;
    fail(attempts.failure(failureOf("TOPIC_ALREADY_EXISTS", `topic ${name} already exists`, { topic: name })));
  }
  attempts.checkResponse(answer, `cannot create topic ${name}`);
  check(errorCode, errorMessage, `cannot create topic ${name}`, { topic: name });
  if (!validateOnly)
    await echo(engine, () => engine.topic(name)?.partitions.every(({ leader }) => leader !== -1) === true);
  return true;
}
