/** The permissions for producer ids and transactions (BA1). */
import { errorCode } from "@vitrine/core";
import { expect, test } from "vitest";
import {
  ALLOWED,
  authorize,
  CLUSTER_DENIED,
  expectNeeds,
  GROUP_DENIED,
  TOPIC_DENIED,
  TRANSACTION_DENIED,
} from "./harness.ts";

const [X, Y] = [{ transactionalId: "x" }, { transactionalId: "y" }];
const WRITE_X = "WRITE TRANSACTIONAL_ID x";
const NO_PRODUCER = { producerId: -1, producerEpoch: -1 };

test("an idempotent producer needs IDEMPOTENT_WRITE, or WRITE on any topic", () => {
  const request = { transactionalId: null };
  expectNeeds("InitProducerId", request, { "IDEMPOTENT_WRITE CLUSTER": { ...CLUSTER_DENIED, ...NO_PRODUCER } });
  expect(authorize("InitProducerId", request, ["WRITE TOPIC mine"])).toMatchObject(ALLOWED);
});

test("a transaction needs WRITE on its id, READ on a group, and TWO_PHASE_COMMIT if it uses that", () => {
  const needs = { [WRITE_X]: TRANSACTION_DENIED };
  expectNeeds("InitProducerId", X, { [WRITE_X]: { ...TRANSACTION_DENIED, ...NO_PRODUCER } });
  const twoPhase = { ...needs, "TWO_PHASE_COMMIT TRANSACTIONAL_ID x": TRANSACTION_DENIED };
  expectNeeds("InitProducerId", { ...X, enable2Pc: true }, twoPhase);
  expectNeeds("AddOffsetsToTxn", { ...X, groupId: "g" }, { ...needs, "READ GROUP g": GROUP_DENIED });
  expectNeeds("EndTxn", X, needs);
});

test("a client adds no partition to a transaction unless it may write to all", () => {
  const adding = (...names: string[]) => ({
    v3AndBelowTransactionalId: "x",
    v3AndBelowTopics: names.map((name) => ({ name, partitions: [0, 1] })),
  });
  const row = (name: string, first: number, second = first) => ({
    name,
    resultsByPartition: [first, second].map((code, at) => ({ partitionIndex: at, partitionErrorCode: code })),
  });
  const needs = {
    [WRITE_X]: { resultsByTopicV3AndBelow: [row("mine", TRANSACTION_DENIED.errorCode)] },
    "WRITE TOPIC mine": { resultsByTopicV3AndBelow: [row("mine", TOPIC_DENIED.errorCode)] },
  };
  expectNeeds("AddPartitionsToTxn", adding("mine"), needs, { version: 3 });
  const unknown = errorCode("UNKNOWN_TOPIC_OR_PARTITION");
  const request = adding("mine", "missing", "__consumer_offsets");
  expect(authorize("AddPartitionsToTxn", request, [WRITE_X, "WRITE TOPIC *"], { version: 3 })).toMatchObject({
    served: null,
    response: {
      resultsByTopicV3AndBelow: [
        row("mine", errorCode("OPERATION_NOT_ATTEMPTED"), unknown),
        row("missing", unknown),
        row("__consumer_offsets", TOPIC_DENIED.errorCode),
      ],
    },
  });
});

test("the brokers' version of AddPartitionsToTxn also needs CLUSTER_ACTION", () => {
  const acls = ["CLUSTER_ACTION CLUSTER", WRITE_X, "WRITE TRANSACTIONAL_ID y", "WRITE TOPIC a", "WRITE TOPIC b"];
  const needs = Object.fromEntries(acls.map((needed) => [needed, CLUSTER_DENIED]));
  const transactions = [X, { ...Y, topics: [{ name: "a" }, { name: "b" }] }];
  expectNeeds("AddPartitionsToTxn", { transactions }, needs, { version: 4 });
  const internal = { transactions: [{ ...X, topics: [{ name: "__consumer_offsets" }] }] };
  expect(authorize("AddPartitionsToTxn", internal, [...acls, "ALL TOPIC *"], { version: 4 }).served).toBeNull();
});

test("WriteTxnMarkers needs ALTER or CLUSTER_ACTION", () => {
  const request = { markers: [{ producerId: 7, topics: [{ name: "mine", partitionIndexes: [3] }] }] };
  const topics = [{ name: "mine", partitions: [{ partitionIndex: 3, ...CLUSTER_DENIED }] }];
  expectNeeds("WriteTxnMarkers", request, { "ALTER CLUSTER": { markers: [{ producerId: 7, topics }] } });
  expect(authorize("WriteTxnMarkers", request, ["CLUSTER_ACTION CLUSTER"])).toMatchObject(ALLOWED);
});

test("a transaction and its topics are visible only with DESCRIBE", () => {
  const acls = ["DESCRIBE TRANSACTIONAL_ID x", "DESCRIBE TOPIC mine"];
  const handled = { transactionStates: [{ ...X, topics: [{ topic: "other" }, { topic: "mine" }] }] };
  expect(authorize("DescribeTransactions", { transactionalIds: ["y", "x"] }, acls, { handled })).toMatchObject({
    served: { transactionalIds: ["x"] },
    response: { transactionStates: [{ topics: [{ topic: "mine" }] }, { ...Y, ...TRANSACTION_DENIED }] },
    denials: ["DESCRIBE TRANSACTIONAL_ID y"],
  });
  const listed = authorize("ListTransactions", {}, acls, { handled: { transactionStates: [Y, X] } });
  expect(listed).toMatchObject({ response: { transactionStates: [X] }, denials: [] });
});
