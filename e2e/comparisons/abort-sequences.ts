/**
 * librdkafka sends EndTxn(abort) as soon as it has sent AddPartitionsToTxn, whatever became of that request, and treats INVALID_TXN_STATE as
 * fatal. These are its request sequences, in its versions, sent to Vitrine and to Apache Kafka.
 */
import { errorFromCode } from "@vitrine/core";
import { ApiKey, newAddPartitionsToTxnRequest, newEndTxnRequest, newInitProducerIdRequest } from "@vitrine/protocol";
import { expect } from "vitest";
import { ask, coordinatorOf, createAssignedTopic, untilKnown } from "../clients/ask.ts";
import { waitFor } from "../fixtures/cluster.ts";

const TOPIC = "abort-sequences";
const RETRIABLE = /^(CONCURRENT_TRANSACTIONS|COORDINATOR_LOAD_IN_PROGRESS|COORDINATOR_NOT_AVAILABLE|NOT_COORDINATOR)$/;

/** Steps, and the result of the last one. An `add` that never reached the coordinator is simply absent. */
export const ABORT_RESULTS = {
  abort: "INVALID_TXN_STATE",
  "add abort": "NONE",
  "add commit abort": "INVALID_TXN_STATE",
  "add commit add abort": "NONE",
  "add commit commit": "NONE",
  "add abort abort": "NONE",
  "add abort commit": "INVALID_TXN_STATE",
};

/** Retries as a client does. */
function finalResponse<Response>(send: () => Promise<Response>, codeOf: (response: Response) => number) {
  return waitFor(
    async () => {
      const response = await send();
      const error = errorFromCode(codeOf(response)).name;
      return RETRIABLE.test(error) ? null : { response, error };
    },
    { what: "a response that is not retriable", timeoutMs: 60_000 },
  );
}

async function play(address: string, steps: string): Promise<string> {
  const transactionalId = steps;
  await coordinatorOf(address, transactionalId, "transaction");
  const init = newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: 600_000 });
  const { response } = await finalResponse(
    () => ask(address, ApiKey.InitProducerId, 4, init),
    ({ errorCode }) => errorCode,
  );
  const { producerId, producerEpoch } = response;
  const addRequest = newAddPartitionsToTxnRequest({
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: TOPIC, partitions: [0] }],
  });
  const add = () =>
    finalResponse(
      () => ask(address, ApiKey.AddPartitionsToTxn, 0, addRequest),
      ({ resultsByTopicV3AndBelow }) => resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode,
    );
  const end = (committed: boolean) =>
    finalResponse(
      () => ask(address, ApiKey.EndTxn, 1, newEndTxnRequest({ transactionalId, producerId, producerEpoch, committed })),
      ({ errorCode }) => errorCode,
    );
  let result = "NONE";
  for (const step of steps.split(" ")) {
    expect(result, `before ${step} in "${steps}"`).toBe("NONE");
    result = (await (step === "add" ? add() : end(step === "commit"))).error;
  }
  return result;
}

export async function playAbortSequences(address: string): Promise<Record<string, string>> {
  await createAssignedTopic(address, TOPIC, [[1]]);
  await untilKnown([address], TOPIC, 1);
  const results = Object.keys(ABORT_RESULTS).map(async (steps) => [steps, await play(address, steps)] as const);
  return Object.fromEntries(await Promise.all(results));
}
