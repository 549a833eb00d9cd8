/** The short-lived clients of the `months` profile. They record every acknowledged write in the model. */
import { ZERO_UUID } from "@vitrine/core";
import { ApiKey, buildBatch, newProduceRequest } from "@vitrine/protocol";
import { commitOffset, commitOutcome, produceOutcome, request } from "../clients/client-requests.ts";
import {
  addOffsets,
  addOutcome,
  addPartition,
  commitInTransaction,
  endTransaction,
  type Flow,
  type Identity,
  initProducer,
  producerOutcome,
} from "../clients/transaction-requests.ts";
import { consumerHeartbeat } from "../groups/group-requests.ts";
import { type BlockingClient, type MonthsPorts, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "./blocking-client.ts";
import { EVENTS, type Model, TABLE, topLevelError, type Written } from "./model.ts";

interface Transaction {
  readonly identity: Identity;
  readonly flow: Flow;
  readonly records: Written[];
  readonly commit: { readonly groupId: string; readonly offset: number } | null;
}

type Entry = readonly [key: string, value: string | null];

/** Longer than an active day and the skew between clocks, so that only abandoned transactions time out. */
const TRANSACTION_TIMEOUT_MS = 900_000;
/** Enough that some keys and ids are used again, and that others stay unused through a whole absence. */
const KEYS = 10;
const IDS = 4;
/** Above the ids that the controller allocates in a run. */
const FIRST_PRODUCER_ID = 1_000_000;
const STEADY = "steady";
const encoder = new TextEncoder();

export class Applications {
  acknowledged = 0;
  commits = 0;
  transactions = 0;
  readonly #ports: MonthsPorts;
  readonly #client: BlockingClient;
  readonly #model: Model;
  #open: Transaction | null = null;
  #serial = 0;

  constructor(ports: MonthsPorts, client: BlockingClient, model: Model) {
    this.#ports = ports;
    this.#client = client;
    this.#model = model;
  }

  /** Writes and deletes keys with a new idempotent producer, and uses groups. */
  work(): void {
    const { rng } = this.#ports;
    const producer = { producerId: FIRST_PRODUCER_ID + ++this.#serial, producerEpoch: 0 };
    for (const topic of this.#someTopics())
      this.#model.records.push(...this.#produce(topic, this.#entriesFor(topic), producer));
    this.#commit(`group-${rng.below(IDS)}`);
    if (rng.percent(15)) this.#joinAndVanish(`joined-${rng.below(2)}`);
  }

  /** Rolls a segment of each compacted topic, without adding state that expires. */
  trickle(): void {
    this.#model.records.push(...this.#produce(TABLE, [[STEADY, `v${++this.#serial}`]], null));
    this.#commit(STEADY);
    this.#init(STEADY);
  }

  beginTransaction(): void {
    const { rng } = this.#ports;
    const identity = this.#init(`id-${rng.below(IDS)}`);
    const flow = rng.pick<Flow>(["old", "new"]);
    const records = this.#someTopics().flatMap((topic) => {
      if (flow === "old") this.#client.call(TRANSACTIONS_TOPIC, addPartition(identity, topic, 0), addOutcome);
      return this.#produce(topic, this.#entriesFor(topic), identity, flow);
    });
    const commit = rng.percent(40) ? { groupId: `group-${rng.below(IDS)}`, offset: ++this.#serial } : null;
    this.#open = { identity, flow, records, commit };
    if (!commit) return;
    const { groupId, offset } = commit;
    this.#ports.trace(`${identity.transactionalId} adds offset ${offset} of ${groupId}`);
    if (flow === "old") this.#client.call(TRANSACTIONS_TOPIC, addOffsets(identity, groupId), topLevelError);
    const offsetCommit = commitInTransaction(identity, flow, { groupId, topic: TABLE }, offset);
    this.#client.call(OFFSETS_TOPIC, offsetCommit, commitOutcome);
  }

  /** Commits, aborts or abandons the open transaction, if any. The next active day is `gapMs` away. */
  endTransaction(gapMs: number): void {
    if (!this.#open) return;
    const { rng, time } = this.#ports;
    const { identity, flow, records, commit } = this.#open;
    this.#open = null;
    const outcome = rng.pick(["commits", "commits", "aborts", "aborts", "abandons"]);
    this.#ports.trace(`${identity.transactionalId} ${outcome} its transaction`);
    // The coordinator's abort counts as the id's last use.
    if (outcome === "abandons")
      return void this.#model.transactionalIds.set(identity.transactionalId, time.wallMs + gapMs);
    this.#client.call(TRANSACTIONS_TOPIC, endTransaction(identity, flow, outcome === "commits"), topLevelError);
    if (outcome === "aborts") return;
    this.transactions += 1;
    this.#model.records.push(...records);
    // Offsets increase in log order, and the last one in the log wins.
    if (commit && commit.offset > (this.#model.offsets.get(commit.groupId)?.offset ?? -1))
      this.#model.offsets.set(commit.groupId, { offset: commit.offset, wallMs: time.wallMs });
  }

  #someTopics(): string[] {
    return this.#ports.rng.percent(40) ? [TABLE, EVENTS] : [TABLE];
  }

  #entriesFor(topic: string): Entry[] {
    const { rng } = this.#ports;
    return Array.from({ length: 1 + rng.below(3) }, () => {
      const value = `v${++this.#serial}`;
      return topic === EVENTS ? [value, value] : [`k${rng.below(KEYS)}`, rng.percent(35) ? null : value];
    });
  }

  #init(transactionalId: string): Identity {
    const init = initProducer(transactionalId, TRANSACTION_TIMEOUT_MS);
    const { producerId, producerEpoch } = producerOutcome(this.#client.call(TRANSACTIONS_TOPIC, init, topLevelError));
    this.#model.transactionalIds.set(transactionalId, this.#ports.time.wallMs);
    return { transactionalId, producerId, producerEpoch };
  }

  /** A producer writes one batch per topic and epoch. */
  #produce(topic: string, entries: readonly Entry[], producer: Partial<Identity> | null, flow?: Flow): Written[] {
    const { wallMs } = this.#ports.time;
    const transactionalId = producer?.transactionalId ?? null;
    const records = buildBatch(
      entries.map(([key, value]) => ({
        key: encoder.encode(key),
        value: value === null ? null : encoder.encode(value),
        timestampMs: wallMs,
      })),
      producer ? { ...producer, baseSequence: 0, isTransactional: transactionalId !== null } : {},
    );
    const topicData = [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }];
    const body = newProduceRequest({ transactionalId, acks: -1, timeoutMs: 800, topicData });
    const produce = { ...request(ApiKey.Produce, body), apiVersion: flow === "old" ? 11 : 12 };
    const { baseOffset } = produceOutcome(this.#client.call(topic, produce, (it) => produceOutcome(it).error));
    this.acknowledged += entries.length;
    const written = entries.map(([key, value]) => `${key}=${value}`).join(" ");
    this.#ports.trace(`${transactionalId ?? "a producer"} wrote ${written} at ${topic}:${baseOffset}`);
    return entries.map(([key, value], at) => ({ topic, offset: baseOffset + at, key, value, wallMs }));
  }

  #commit(groupId: string): void {
    const offset = ++this.#serial;
    this.#client.call(OFFSETS_TOPIC, commitOffset(groupId, TABLE, offset), commitOutcome);
    this.#ports.trace(`${groupId} committed offset ${offset}`);
    this.commits += 1;
    this.#model.offsets.set(groupId, { offset, wallMs: this.#ports.time.wallMs });
  }

  #joinAndVanish(groupId: string): void {
    const member = { groupId, memberId: `m${++this.#serial}`, memberEpoch: 0, rebalanceTimeoutMs: 1_000 };
    const join = consumerHeartbeat({ ...member, subscribedTopicNames: [TABLE], topicPartitions: [] });
    this.#client.call(OFFSETS_TOPIC, join, topLevelError);
    this.#ports.trace(`a member joined ${groupId}`);
    this.#model.joinedGroups.add(groupId);
  }
}
