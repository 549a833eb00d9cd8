/** A producer that is driven step by step, so that it can hang midway. Works with or without a transactional id. */
import { errorFromCode, type ErrorName, ZERO_UUID } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { Attempts, transactionCall } from "@vitrine/kafka-client";
import {
  ApiKey,
  buildBatch,
  newAddPartitionsToTxnRequest,
  newEndTxnRequest,
  newInitProducerIdRequest,
  newProduceRequest,
} from "@vitrine/protocol";
import type { LabValue } from "./read-back.ts";

const TRANSACTION_TIMEOUT_MS = 60_000;
const WRITE_MS = 10_000;

export interface WriterPlace {
  readonly topic: string;
  readonly partition: number;
  /** null: every record counts by itself. */
  readonly transactionalId: string | null;
}

export class TransactionalWriter {
  readonly #engine: Engine;
  readonly #place: WriterPlace;
  #producer = { producerId: -1, producerEpoch: -1 };
  #sequence = 0;

  constructor(engine: Engine, place: WriterPlace) {
    this.#engine = engine;
    this.#place = place;
  }

  /** Gets an epoch. With a transactional id that ends what an earlier producer of the same id left open, and fences it. */
  async begin(): Promise<ErrorName> {
    const { topic, partition, transactionalId } = this.#place;
    if (transactionalId === null) return "NONE";
    const init = await transactionCall(this.#engine, transactionalId, {
      apiKey: ApiKey.InitProducerId,
      body: newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: TRANSACTION_TIMEOUT_MS }),
      errorOf: ({ errorCode }) => errorCode,
    });
    const { errorCode, producerId, producerEpoch } = init.body;
    if (errorCode !== 0) return errorFromCode(errorCode).name;
    this.#producer = { producerId, producerEpoch };
    const added = await transactionCall(this.#engine, transactionalId, {
      apiKey: ApiKey.AddPartitionsToTxn,
      body: newAddPartitionsToTxnRequest({
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
      }),
      errorOf: ({ resultsByTopicV3AndBelow: topics }) => topics[0]?.resultsByPartition[0]?.partitionErrorCode ?? -1,
    });
    const [result] = added.body.resultsByTopicV3AndBelow;
    return errorFromCode(result?.resultsByPartition[0]?.partitionErrorCode ?? -1).name;
  }

  async write(values: readonly LabValue[]): Promise<ErrorName> {
    const { topic, partition, transactionalId } = this.#place;
    const timestampMs = Date.now();
    const identity =
      transactionalId === null ? {} : { ...this.#producer, baseSequence: this.#sequence, isTransactional: true };
    const records = buildBatch(
      values.map((value) => ({ key: null, value: Buffer.from(JSON.stringify(value)), timestampMs })),
      identity,
    );
    const body = newProduceRequest({
      transactionalId,
      acks: -1,
      timeoutMs: WRITE_MS,
      topicData: [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index: partition, records }] }],
    });
    const node = this.#engine.topic(topic)?.partitions[partition]?.leader ?? -1;
    const answer = await this.#engine.call(ApiKey.Produce, body, { to: { node }, timeoutMs: WRITE_MS });
    if (!answer.ok) return "NETWORK_EXCEPTION";
    const error = errorFromCode(answer.body.responses[0]?.partitionResponses[0]?.errorCode ?? -1).name;
    if (error === "NONE") this.#sequence += values.length;
    return error;
  }

  async commit(): Promise<ErrorName> {
    const { transactionalId } = this.#place;
    if (transactionalId === null) return "NONE";
    const end = await transactionCall(this.#engine, transactionalId, {
      apiKey: ApiKey.EndTxn,
      body: newEndTxnRequest({ transactionalId, ...this.#producer, committed: true }),
      errorOf: ({ errorCode }) => errorCode,
      // Scenarios report the coordinator's last response, also after a retry.
      attempts: new Attempts(),
    });
    return errorFromCode(end.body.errorCode).name;
  }
}
