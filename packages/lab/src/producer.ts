/**
 * A producer with its own connection to the brokers' Kafka ports that sends batches continuously and records each
 * response. Like a Kafka client, it discovers the leader, retries retriable errors and gives up after a timeout.
 */
import type { LabClient } from "@vitrine/api";
import { errorFromCode, type ErrorName, type NodeId, ZERO_UUID } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { sleep } from "@vitrine/kafka-client";
import { type ChannelAuth, ClientConnection, type TlsChoice } from "@vitrine/kafka-connections";
import { waitAtMost } from "@vitrine/operations";
import { ApiKey, buildBatch, newInitProducerIdRequest, newProduceRequest } from "@vitrine/protocol";
import { Ledger } from "./ledger.ts";
import type { LabValue } from "./read-back.ts";

export interface ProducerPlan {
  readonly name: string;
  readonly about: string;
  readonly topic: string;
  readonly partition: number;
  readonly acks: 0 | 1 | "all";
  /** `enable.idempotence`. Default false. */
  readonly isIdempotent?: boolean;
  /** Reaches this broker alone, and takes it for the leader. */
  readonly only?: NodeId;
  /** How long a batch is tried (`delivery.timeout.ms`); 0: once. */
  readonly deliveryTimeoutMs: number;
}

/** Returns the current credentials for the brokers' internal listeners. */
export type NodeCredentials = () => { readonly auth?: ChannelAuth; readonly tls?: TlsChoice };

const BATCH_RECORDS = 5;
const BATCH_EVERY_MS = 20;
/** `request.timeout.ms`, shorter than Kafka's so that nobody has to wait for it. */
const REQUEST_TIMEOUT_MS = 1_500;
const CONNECT_MS = 1_000;
const RETRY_MS = 40;
/** Names topics by name, and is the last that does so. */
const PRODUCE_VERSION = 11;

/** unsent: it certainly is not in the log. unknown: nobody knows. */
type Answer = "acknowledged" | "untold" | "unsent" | "unknown" | { readonly refused: ErrorName };

export class Producer {
  readonly plan: ProducerPlan;
  readonly ledger = new Ledger();
  /** Kafka's errors that it was told, each once. */
  readonly errors = new Set<ErrorName>();
  longestWaitMs = 0;
  readonly #engine: Engine;
  readonly #credentials: NodeCredentials;
  #line: { readonly node: NodeId; readonly connection: ClientConnection } | null = null;
  #running: Promise<void> | null = null;
  #stopping = false;
  #losesAnswer = false;
  #producerId = -1;

  constructor(engine: Engine, plan: ProducerPlan, credentials: NodeCredentials) {
    this.#credentials = credentials;
    this.#engine = engine;
    this.plan = plan;
  }

  get client(): LabClient {
    const { name, about } = this.plan;
    return { name, about, counts: this.ledger.counts };
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /** Ends after the batch that is on its way: when it is acknowledged, or given up. */
  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#running;
    this.#hangUp();
  }

  /** The next answer never reaches the program, as when the connection breaks at that moment. */
  loseNextAnswer(): void {
    this.#losesAnswer = true;
  }

  async #run(): Promise<void> {
    if (this.plan.isIdempotent === true) await this.#becomeIdempotent();
    while (!this.#stopping) {
      const first = this.ledger.send(BATCH_RECORDS);
      const beganMs = performance.now();
      this.ledger.settle(first, BATCH_RECORDS, await this.#deliver(this.#batch(first), beganMs));
      this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - beganMs);
      await sleep(BATCH_EVERY_MS);
    }
  }

  #batch(first: number): Uint8Array {
    const timestampMs = Date.now();
    const records = Array.from({ length: BATCH_RECORDS }, (_, at) => {
      const value: LabValue = { client: this.plan.name, n: first + at };
      return { key: null, value: Buffer.from(JSON.stringify(value)), timestampMs };
    });
    const { isIdempotent = false } = this.plan;
    return buildBatch(
      records,
      isIdempotent ? { producerId: this.#producerId, producerEpoch: 0, baseSequence: first } : {},
    );
  }

  async #deliver(batch: Uint8Array, beganMs: number): Promise<"acknowledged" | "refused" | "unanswered" | "untold"> {
    const deadline = beganMs + this.plan.deliveryTimeoutMs;
    /** Set once nobody knows what became of an attempt. */
    let mayBeWritten = false;
    for (;;) {
      const answer = await this.#send(batch);
      if (answer === "acknowledged" || answer === "untold") return answer;
      if (answer === "unknown") mayBeWritten = true;
      if (typeof answer === "object") this.errors.add(answer.refused);
      if (performance.now() >= deadline) return mayBeWritten ? "unanswered" : "refused";
      await sleep(RETRY_MS);
    }
  }

  async #send(batch: Uint8Array): Promise<Answer> {
    const { topic, partition, acks, only } = this.plan;
    const leader = only ?? this.#engine.topic(topic)?.partitions[partition]?.leader ?? -1;
    const connection = await this.#connect(leader);
    if (connection === null) return "unsent";
    const request = newProduceRequest({
      acks: acks === "all" ? -1 : acks,
      timeoutMs: REQUEST_TIMEOUT_MS,
      topicData: [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index: partition, records: batch }] }],
    });
    const response = connection.request(ApiKey.Produce, PRODUCE_VERSION, request).catch(() => null);
    const answer = await waitAtMost(REQUEST_TIMEOUT_MS, response);
    if (answer === null) {
      this.#hangUp();
      return acks === 0 ? "untold" : "unknown";
    }
    if (acks === 0) return "untold";
    if (this.#losesAnswer) {
      this.#losesAnswer = false;
      this.#hangUp();
      return "unknown";
    }
    const error = errorFromCode(answer.responses[0]?.partitionResponses[0]?.errorCode ?? -1).name;
    if (error === "NONE") return "acknowledged";
    // It is in the leader's log, and too few have copied it in time.
    return error === "REQUEST_TIMED_OUT" || error === "NOT_ENOUGH_REPLICAS_AFTER_APPEND"
      ? "unknown"
      : { refused: error };
  }

  /** null: nobody leads, or whoever does cannot be reached. */
  async #connect(node: NodeId): Promise<ClientConnection | null> {
    if (this.#line?.node === node && this.#line.connection.ended === null) return this.#line.connection;
    this.#hangUp();
    const broker = this.#engine.broker(node);
    if (broker === undefined) return null;
    const { host, port } = broker.internal ?? { host: broker.host, port: broker.kafkaPort };
    const clientId = `lab ${this.plan.name}`;
    const options = { host, port, clientId, connectTimeoutMs: CONNECT_MS, ...(broker.internal && this.#credentials()) };
    const connection = await ClientConnection.open(options).catch(() => null);
    if (connection !== null) this.#line = { node, connection };
    return connection;
  }

  #hangUp(): void {
    this.#line?.connection.close();
    this.#line = null;
  }

  async #becomeIdempotent(): Promise<void> {
    while (this.#producerId < 0 && !this.#stopping) {
      const node = this.#engine.brokers().find(({ fenced }) => !fenced)?.id ?? -1;
      const body = newInitProducerIdRequest({ transactionalId: null });
      const answer = await this.#engine.call(ApiKey.InitProducerId, body, {
        to: { node },
        timeoutMs: REQUEST_TIMEOUT_MS,
      });
      if (answer.ok && answer.body.errorCode === 0) this.#producerId = answer.body.producerId;
      else await sleep(RETRY_MS);
    }
  }
}
