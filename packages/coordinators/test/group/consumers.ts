/**
 * Test members of consumer groups that behave like client libraries, and a coordinator whose topics the test controls.
 */
import { invariant, Uuid } from "@vitrine/core";
import {
  newConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  type DescribeGroupsResponseDescribedGroup,
} from "@vitrine/protocol/types";
import { RE2JS, RE2JSSyntaxException } from "re2js";
import {
  DEFAULT_CONSUMER_GROUP_CONFIG,
  DEFAULT_SHARE_GROUP_CONFIG,
  type ClusterView,
  type TopicSummary,
} from "../../src/group/cluster-view.ts";
import type { CompileTopicRegex } from "../../src/group/consumer-group/topic-regexes.ts";
import type { Client, Token } from "../../src/group/coordinator-types.ts";
import type { GroupCoordinatorSettings } from "../../src/group/settings.ts";
import { errorOf, TestGroup } from "./test-group.ts";

export class TestTopics implements ClusterView {
  topicsVersion = 1;
  config = { ...DEFAULT_CONSUMER_GROUP_CONFIG, assignmentIntervalMs: 0 };
  shareConfig = { ...DEFAULT_SHARE_GROUP_CONFIG, assignmentIntervalMs: 0 };
  readonly #byName = new Map<string, TopicSummary>();

  /** Creates a topic or changes its partition count; 0 deletes it. */
  set(name: string, partitionCount: number): void {
    this.topicsVersion += 1;
    const id = this.#byName.get(name)?.id ?? Uuid(name.padEnd(22, "0"));
    if (partitionCount === 0) this.#byName.delete(name);
    else this.#byName.set(name, { id, name, partitionCount });
  }

  topic(name: string): TopicSummary | undefined {
    return this.#byName.get(name);
  }

  topicById(id: Uuid): TopicSummary | undefined {
    return [...this.#byName.values()].find((topic) => topic.id === id);
  }

  isDeleted(id: Uuid): boolean {
    return this.topicById(id) === undefined;
  }

  racksOf(): readonly string[] {
    return [];
  }

  topicNames(): Iterable<string> {
    return this.#byName.keys();
  }

  metadataHash(names: Iterable<string>): bigint {
    let hash = 7n;
    for (const name of [...names].toSorted())
      for (const char of `${name}:${this.#byName.get(name)?.partitionCount ?? ""},`)
        hash = BigInt.asIntN(64, hash * 31n + BigInt(char.charCodeAt(0)));
    return hash;
  }

  consumerGroupConfig() {
    return this.config;
  }

  shareGroupConfig() {
    return this.shareConfig;
  }
}

export const compileTopicRegex: CompileTopicRegex = (regex) => {
  try {
    const compiled = RE2JS.compile(regex);
    return { ok: true, matches: (name) => compiled.testExact(name) };
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    return { ok: false, reason: error.getDescription() };
  }
};

export class ConsumerTest extends TestGroup {
  readonly topics: TestTopics;

  constructor(topics: Readonly<Record<string, number>> = { t: 6 }, settings: Partial<GroupCoordinatorSettings> = {}) {
    const cluster = new TestTopics();
    for (const [name, count] of Object.entries(topics)) cluster.set(name, count);
    super(settings, { cluster, compileTopicRegex });
    this.topics = cluster;
  }

  sendBeat(fields: Partial<ConsumerGroupHeartbeatRequest>, client: Partial<Client> = {}): Token {
    const request = newConsumerGroupHeartbeatRequest({ groupId: this.groupId, ...fields });
    return this.send<"consumerGroupHeartbeat">({
      type: "consumerGroupHeartbeat",
      request,
      client: { clientId: "c", clientHost: "/h", apiVersion: 1, ...client },
    });
  }

  beat(fields: Partial<ConsumerGroupHeartbeatRequest>, client: Partial<Client> = {}): ConsumerGroupHeartbeatResponse {
    const reply = this.responseTo<ConsumerGroupHeartbeatResponse>(this.sendBeat(fields, client));
    invariant(reply, "the heartbeat is parked");
    return reply;
  }

  consumer(memberId: string, fields: Partial<ConsumerGroupHeartbeatRequest> = {}): Consumer {
    return new Consumer(this, memberId, fields);
  }

  /** Sends heartbeats for all members until the group is stable, and returns the number of rounds. */
  settle(members: readonly Consumer[]): number {
    for (let round = 1; round <= 20; round++) {
      const before = this.log.length;
      for (const member of members) member.beat();
      if (this.log.length === before) return round;
    }
    throw new Error(`the group does not settle: ${this.line}`);
  }

  describeClassic(): DescribeGroupsResponseDescribedGroup {
    const client = { clientId: "c", clientHost: "/h", apiVersion: 6 };
    return this.call<"describeGroups">({ type: "describeGroups", groupIds: [this.groupId], client })[0]!;
  }

  describeConsumers() {
    return this.call<"describeConsumerGroups">({ type: "describeConsumerGroups", groupIds: [this.groupId] })[0]!;
  }
}

/** Accepts assignments and revocations, and acknowledges them in its next heartbeat. */
export class Consumer {
  readonly memberId: string;
  readonly fields: Partial<ConsumerGroupHeartbeatRequest>;
  epoch = 0;
  /** By topic id. */
  owned = new Map<Uuid, readonly number[]>();
  error = "NONE";
  #hasChanges = false;
  readonly #test: ConsumerTest;

  constructor(test: ConsumerTest, memberId: string, fields: Partial<ConsumerGroupHeartbeatRequest>) {
    this.#test = test;
    this.memberId = memberId;
    this.fields = {
      rebalanceTimeoutMs: 60_000,
      ...(fields.subscribedTopicRegex === undefined ? { subscribedTopicNames: ["t"] } : {}),
      ...fields,
    };
  }

  beat(): ConsumerGroupHeartbeatResponse {
    const { memberId, epoch: memberEpoch } = this;
    const { instanceId = null } = this.fields;
    const owned = this.#hasChanges ? this.listOwned() : null;
    const request =
      memberEpoch === 0 ? { ...this.fields, topicPartitions: [] } : { instanceId, topicPartitions: owned };
    const reply = this.#test.beat({ memberId, memberEpoch, ...request });
    this.take(reply);
    return reply;
  }

  take(reply: ConsumerGroupHeartbeatResponse): void {
    this.error = errorOf(reply);
    // A rejected request is sent again in full.
    this.#hasChanges = this.error !== "NONE";
    if (this.error === "FENCED_MEMBER_EPOCH" || this.error === "UNKNOWN_MEMBER_ID") this.forget();
    if (this.error !== "NONE") return;
    this.epoch = reply.memberEpoch;
    if (!reply.assignment) return;
    this.owned = new Map(reply.assignment.topicPartitions.map(({ topicId, partitions }) => [topicId, partitions]));
    this.#hasChanges = true;
  }

  forget(): void {
    this.epoch = 0;
    this.owned = new Map();
  }

  leave(memberEpoch = -1): ConsumerGroupHeartbeatResponse {
    const { instanceId = null } = this.fields;
    const reply = this.#test.beat({ memberId: this.memberId, memberEpoch, instanceId });
    this.forget();
    return reply;
  }

  listOwned() {
    return [...this.owned].map(([topicId, partitions]) => ({ topicId, partitions }));
  }

  /** `t:0 t:1`, for comparing. */
  get has(): string[] {
    return [...this.owned].flatMap(([topicId, partitions]) =>
      partitions.map((partition) => `${this.#test.topics.topicById(topicId)?.name ?? "?"}:${partition}`),
    );
  }
}
