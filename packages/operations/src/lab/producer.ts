/**
 * A producer with its own connection to the brokers' Kafka ports that sends batches continuously and records each
 * response. Like a Kafka client, it discovers the leader, retries retriable errors and gives up after a timeout.
 */
import type { LabClient } from "@vitrine/api";
import { errorFromCode, type ErrorName, type NodeId, VERSION, ZERO_UUID } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { sleep, waitAtMost } from "@vitrine/kafka-client";
import { type ChannelAuth, ClientConnection, type TlsChoice } from "@vitrine/kafka-connections";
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
  /** Sends only to this broker, even if it is no longer the leader. */
  readonly only?: NodeId;
  /** `delivery.timeout.ms`; 0 disables retries. */
  readonly deliveryTimeoutMs: number;
}

/** Returns the current credentials for the brokers' internal listeners. */
export type NodeCredentials = () => { readonly auth?: ChannelAuth; readonly tls?: TlsChoice };

const BATCH_RECORDS = 5;
const BATCH_EVERY_MS = 20;
/** `request.timeout.ms`, shorter than Kafka's default to keep scenarios brief. */
const REQUEST_TIMEOUT_MS = 1_500;
const CONNECT_MS = 1_000;
const RETRY_MS = 40;
/** This version identifies topics by name, not by id. */
const PRODUCE_VERSION = 11;

/** `unsent`: the batch is not in the log. `unknown`: it may be. */
type SendResult = "acknowledged" | "fire-and-forget" | "unsent" | "unknown" | { readonly rejected: ErrorName };

export class Producer {
  readonly plan: ProducerPlan;
  readonly ledger = new Ledger();
  /** The distinct errors that brokers returned. */
  readonly errors = new Set<ErrorName>();
  longestWaitMs = 0;
  readonly #engine: Engine;
  readonly #credentials: NodeCredentials;
  #link: { readonly node: NodeId; readonly connection: ClientConnection } | null = null;
  #running: Promise<void> | null = null;
  #stopping = false;
  #dropsNextResponse = false;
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

  /** Waits until the in-flight batch is acknowledged or times out. */
  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#running;
    this.#disconnect();
  }

  /** Discards the next response, as if the connection had dropped. */
  dropNextResponse(): void {
    this.#dropsNextResponse = true;
  }

  async #run(): Promise<void> {
    if (this.plan.isIdempotent === true) await this.#initProducerId();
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

  async #deliver(
    batch: Uint8Array,
    beganMs: number,
  ): Promise<"acknowledged" | "rejected" | "unconfirmed" | "fire-and-forget"> {
    const deadline = beganMs + this.plan.deliveryTimeoutMs;
    /** Set once an attempt has an unknown outcome. */
    let mayBeWritten = false;
    for (;;) {
      const result = await this.#send(batch);
      if (result === "acknowledged" || result === "fire-and-forget") return result;
      if (result === "unknown") mayBeWritten = true;
      if (typeof result === "object") this.errors.add(result.rejected);
      if (performance.now() >= deadline) return mayBeWritten ? "unconfirmed" : "rejected";
      await sleep(RETRY_MS);
    }
  }

  async #send(batch: Uint8Array): Promise<SendResult> {
    const { topic, partition, acks, only } = this.plan;
    const leader = only ?? this.#engine.topic(topic)?.partitions[partition]?.leader ?? -1;
    const connection = await this.#connect(leader);
    if (connection === null) return "unsent";
    const request = newProduceRequest({
      acks: acks === "all" ? -1 : acks,
      timeoutMs: REQUEST_TIMEOUT_MS,
      topicData: [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index: partition, records: batch }] }],
    });
    const pending = connection.request(ApiKey.Produce, PRODUCE_VERSION, request).catch(() => null);
    const result = await waitAtMost(REQUEST_TIMEOUT_MS, pending);
    if (result === null) {
      this.#disconnect();
      return acks === 0 ? "fire-and-forget" : "unknown";
    }
    if (acks === 0) return "fire-and-forget";
    if (this.#dropsNextResponse) {
      this.#dropsNextResponse = false;
      this.#disconnect();
      return "unknown";
    }
    const error = errorFromCode(result.responses[0]?.partitionResponses[0]?.errorCode ?? -1).name;
    if (error === "NONE") return "acknowledged";
    // With these errors, the leader appended the batch but it was not fully replicated.
    return error === "REQUEST_TIMED_OUT" || error === "NOT_ENOUGH_REPLICAS_AFTER_APPEND"
      ? "unknown"
      : { rejected: error };
  }

  /** Null if the broker is unknown or unreachable. */
  async #connect(node: NodeId): Promise<ClientConnection | null> {
    if (this.#link?.node === node && this.#link.connection.ended === null) return this.#link.connection;
    this.#disconnect();
    const broker = this.#engine.broker(node);
    if (broker === undefined) return null;
    const { host, port } = broker.internal ?? { host: broker.host, port: broker.kafkaPort };
    const clientId = `lab ${this.plan.name}`;
    const options = { host, port, clientId, connectTimeoutMs: CONNECT_MS, ...(broker.internal && this.#credentials()) };
    // Fault rules recognize the lab by its software name, and leave it alone.
    const software = { name: "vitrine-lab", version: VERSION };
    const connection = await ClientConnection.open({ ...options, software }).catch(() => null);
    if (connection !== null) this.#link = { node, connection };
    return connection;
  }

  #disconnect(): void {
    this.#link?.connection.close();
    this.#link = null;
  }

  async #initProducerId(): Promise<void> {
    while (this.#producerId < 0 && !this.#stopping) {
      const node = this.#engine.brokers().find(({ fenced }) => !fenced)?.id ?? -1;
      const body = newInitProducerIdRequest({ transactionalId: null });
      const result = await this.#engine.call(ApiKey.InitProducerId, body, {
        to: { node },
        timeoutMs: REQUEST_TIMEOUT_MS,
      });
      if (result.ok && result.body.errorCode === 0) this.#producerId = result.body.producerId;
      else await sleep(RETRY_MS);
    }
  }
}
