/** The limits of each numeric setting's range, and a workload whose results show a value's effect on a cluster. */
import { type ConfigDef, errorFromCode, ZERO_UUID } from "@vitrine/core";
import { fallbacksOf, TOPIC_CONFIGS } from "@vitrine/metadata";
import { encodeResponse, readRecords, splitBatches } from "@vitrine/protocol";
import {
  ApiKey,
  newConsumerGroupHeartbeatRequest,
  newFetchRequest,
  newFetchRequestFetchPartition,
} from "@vitrine/protocol/types";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

const TYPE_RANGES: ReadonlyMap<ConfigDef["type"], readonly [min: string, max: string]> = new Map([
  ["short", ["-32768", "32767"]],
  ["int", ["-2147483648", "2147483647"]],
  ["long", ["-9223372036854775808", "9223372036854775807"]],
  ["double", ["-1.7976931348623157E308", "1.7976931348623157E308"]],
]);

export interface RangeEnd {
  readonly name: string;
  readonly end: "min" | "max";
  /** In Kafka's spelling. */
  readonly value: string;
}

export function rangeEnds(defs: readonly ConfigDef[]): RangeEnd[] {
  return defs.flatMap(({ name, type, min, max }): RangeEnd[] => {
    const range = TYPE_RANGES.get(type);
    if (range === undefined) return [];
    const text = (bound: number | undefined) => (type === "double" ? bound?.toFixed(1) : bound?.toString());
    return [
      { name, end: "min", value: text(min) ?? range[0] },
      { name, end: "max", value: text(max) ?? range[1] },
    ];
  });
}

/** Compaction and retention run within seconds. As broker settings, so that the setting under test overrides them. */
const EAGER = {
  "log.roll.ms": "500",
  "log.cleaner.min.cleanable.ratio": "0.01",
  "log.cleaner.backoff.ms": "200",
  "log.retention.check.interval.ms": "500",
  "group.initial.rebalance.delay.ms": "0",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
};

/** Encodes each response, because a number that does not fit its field is an error only on the wire. */
export class EncodingCluster extends SmallCluster {
  /** Whether any response had a throttle time. */
  hasThrottled = false;

  constructor(setting?: RangeEnd, properties: Readonly<Record<string, string>> = {}) {
    const isOverridden = (name: string) => fallbacksOf(name).some((other) => other.name === setting?.name);
    const base = Object.entries({ ...EAGER, ...properties }).filter(([name]) => !isOverridden(name));
    super(Object.fromEntries(setting ? [...base, [setting.name, setting.value]] : base));
  }

  override call<Body>(...args: Parameters<SmallCluster["call"]>) {
    const [, apiKey, , apiVersion] = args;
    const body = super.call<Body>(...args);
    if (body === null || body === "close") return body;
    encodeResponse(apiKey, apiVersion, 1, body);
    this.hasThrottled ||= ((body as { throttleTimeMs?: number }).throttleTimeMs ?? 0) > 0;
    return body;
  }
}

/** The results of the workload with default settings. */
export const USUAL = {
  write: "NONE",
  read: "a=null b=2 c=1",
  classicGroup: "NONE",
  consumerGroup: "NONE",
  transaction: "NONE",
  offset: "1",
  errors: "",
  throttled: false,
};
export type Results = typeof USUAL;

const UNCOMPACTED = { read: "a=1 a=null b=1 b=2 c=1" };
const rejected = (error: string) => ({ write: error, read: "", transaction: error });
const noMember = (classicGroup: string) => ({ classicGroup, offset: "-1" });

/** What a value is meant to change. Every other value has to give the usual results. */
const EFFECTS = new Map<string, Partial<Results>>([
  ["max.message.bytes min", rejected("MESSAGE_TOO_LARGE")],
  ["message.timestamp.before.max.ms min", rejected("INVALID_TIMESTAMP")],
  ["min.cleanable.dirty.ratio max", UNCOMPACTED],
  ["min.compaction.lag.ms max", UNCOMPACTED],
  ["segment.ms max", UNCOMPACTED],
  ["log.roll.hours min", UNCOMPACTED],
  ["log.roll.hours max", UNCOMPACTED],
  ["log.cleaner.threads min", UNCOMPACTED],
  [
    "default.replication.factor max",
    { ...rejected("INVALID_REPLICATION_FACTOR"), ...noMember("UNKNOWN_TOPIC_OR_PARTITION"), read: "no topic" },
  ],
  ["group.initial.rebalance.delay.ms max", noMember("in vain: an answer")],
  ["group.max.session.timeout.ms min", noMember("INVALID_SESSION_TIMEOUT")],
  ["group.min.session.timeout.ms max", noMember("INVALID_SESSION_TIMEOUT")],
  ["transaction.max.timeout.ms min", { transaction: "INVALID_TRANSACTION_TIMEOUT" }],
  // The controller rejects a topic with so many partitions.
  [
    "offsets.topic.num.partitions max",
    {
      classicGroup: "in vain: a coordinator of g",
      consumerGroup: "in vain: a coordinator of k",
      offset: "in vain: a coordinator of g",
    },
  ],
  ["transaction.state.log.num.partitions max", { transaction: "in vain: a coordinator of x" }],
]);

/** A broker's default has the effect of the topic setting. */
export function expected({ name, end }: RangeEnd): Results {
  const own = TOPIC_CONFIGS.find(({ brokerDefault }) => brokerDefault === name)?.name ?? name;
  return { ...USUAL, ...EFFECTS.get(`${own} ${end}`) };
}

const BORN_MS = 1_700_000_000_000;
const bytes = (text: string) => new TextEncoder().encode(text);
const text = (value: Uint8Array | null) => value && new TextDecoder().decode(value);

/** Each step gives its first error, or the start of what its client threw. */
function attempt(step: () => string): string {
  try {
    return step();
  } catch (error) {
    return (error as Error).message.split(/\n|(?<=[A-Z]):/)[0]!;
  }
}

function firstError(...steps: readonly (() => string)[]): string {
  for (const step of steps) {
    const result = attempt(step);
    if (result !== "NONE") return result;
  }
  return "NONE";
}

export function runWorkload(cluster: EncodingCluster, topicConfigs: Readonly<Record<string, string>> = {}): Results {
  const client = new TestClient(cluster);
  const create = (name: string, configs: Readonly<Record<string, string>>) => () => {
    client.createTopic(name, { configs });
    return "NONE";
  };
  const produce = (key: string, value: string | null) => () => {
    // Time passes before the write, so the broker sees a timestamp in the past. The long pause ends the segment.
    const timestampMs = BORN_MS + Math.floor(cluster.nowMs);
    cluster.pass(key === "b" && value === "2" ? 600 : 5);
    return client.produce("t", [{ key: bytes(key), value: value === null ? null : bytes(value), timestampMs }]).error;
  };
  const write = firstError(
    create("t", { "cleanup.policy": "compact,delete", ...topicConfigs }),
    produce("a", "1"),
    produce("a", null),
    produce("b", "1"),
    produce("b", "2"),
    produce("c", "1"),
  );
  const group = new GroupClient(cluster, "g");
  const classicGroup = attempt(() => commitAsMember(group));
  const consumerGroup = attempt(() => joinConsumerGroup(client));
  const writer = new TransactionalClient(cluster, "x");
  const transaction = firstError(
    create("plain", topicConfigs),
    () => writer.init(),
    () => writer.write("plain", "v"),
    () => writer.end(true),
  );
  cluster.pass(1_500);
  const offset = attempt(() => String(group.fetch("t").offset));
  const errors = cluster.logger.filter((line) => / error |be compacted/.test(line)).join("\n");
  const read = attempt(() => readAll(client));
  return { write, read, classicGroup, consumerGroup, transaction, offset, errors, throttled: cluster.hasThrottled };
}

function commitAsMember(group: GroupClient): string {
  const first = group.await(group.join(""));
  if (first.memberId === "") return errorFromCode(first.errorCode).name;
  const { memberId, generationId: generation } = group.await(group.join(first.memberId));
  group.await(group.sync(memberId, generation, { [memberId]: "everything" }));
  return group.commit("t", 1, { memberId, generation });
}

function joinConsumerGroup(client: TestClient): string {
  const request = newConsumerGroupHeartbeatRequest({
    groupId: "k",
    memberId: "AAAAAAAAAAAAAAAAAAAAAQ",
    rebalanceTimeoutMs: 5_000,
    subscribedTopicNames: ["t"],
    topicPartitions: [],
  });
  const to = new GroupClient(client.cluster, "k").coordinator();
  return errorFromCode(client.call(to, ApiKey.ConsumerGroupHeartbeat, 1, request).errorCode).name;
}

function readAll(client: TestClient): string {
  if (client.leaderOf("t") < 0) return "no topic";
  const found: string[] = [];
  for (let fetchOffset: number = client.logOf("t").logStartOffset; ;) {
    const partitions = [newFetchRequestFetchPartition({ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 })];
    const request = newFetchRequest({ maxWaitMs: 0, topics: [{ topic: "t", topicId: ZERO_UUID, partitions }] });
    const { responses } = client.call(client.leaderOf("t"), ApiKey.Fetch, 12, request);
    const { batches } = splitBatches(responses[0]?.partitions[0]?.records ?? new Uint8Array());
    if (batches.length === 0) return found.join(" ");
    for (const batch of batches)
      for (const { key, value } of readRecords(batch.bytes)) found.push(`${text(key)}=${text(value)}`);
    fetchOffset = batches.at(-1)!.meta.lastOffset + 1;
  }
}
