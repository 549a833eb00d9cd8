/**
 * A service whose consumers speak the classic group protocol to a real broker, one step at a time. A test can therefore
 * stop between any two steps, such as after a fetch and before its commit.
 */
import { ANONYMOUS, type TopicPartition } from "@vitrine/core";
import { Admin, EARLIEST, LATEST } from "@vitrine/kafka-client";
import { writeAssignment, writeSubscription } from "@vitrine/kafka-client/group-member";
import * as protocol from "@vitrine/protocol/types";
import { vi } from "vitest";
import type { OneBroker } from "../../../connect/test/one-broker.ts";

const { ApiKey } = protocol;
const SESSION_MS = 600_000;
let connections = 0;

export class Connection {
  #isClosed = false;
  readonly #closeListeners: (() => void)[] = [];
  readonly #id = `connection-${++connections}`;
  readonly #node: OneBroker;
  readonly #clientId: string;
  readonly #software: string;

  constructor(node: OneBroker, clientId: string, software = "scripted") {
    this.#node = node;
    this.#clientId = clientId;
    this.#software = software;
  }

  send<Response>(apiKey: number, apiVersion: number, body: object): Promise<Response> {
    const from = {
      listener: "client",
      connectionId: this.#id,
      remote: "127.0.0.1:1",
      principal: ANONYMOUS,
      software: () => ({ name: this.#software, version: "1" }),
      isClosed: () => this.#isClosed,
      onClosed: (listener: () => void) => void this.#closeListeners.push(listener),
    } as const;
    const request = { apiKey, apiVersion, clientId: this.#clientId, body };
    return new Promise((resolve) => this.#node.broker.submit(request, from, (reply) => resolve(reply as Response)));
  }

  close(): void {
    this.#isClosed = true;
    for (const listener of this.#closeListeners) listener();
  }

  /** Returns without waiting for records. */
  fetch(topic: string, positions: ReadonlyMap<number, number>) {
    const partitions = Array.from(positions, ([partition, fetchOffset]) =>
      protocol.newFetchRequestFetchPartition({ partition, fetchOffset, partitionMaxBytes: 1_000_000 }),
    );
    const topics = [protocol.newFetchRequestFetchTopic({ topic, partitions })];
    const body = protocol.newFetchRequest({ topics, isolationLevel: 1, sessionEpoch: -1 });
    return this.send<protocol.FetchResponse>(ApiKey.Fetch, 11, body);
  }
}

export interface Member {
  readonly clientId: string;
  memberId: string;
  connection: Connection;
  assigned: readonly number[];
  /** The next offset to fetch, for the assigned partitions whose position it has looked up. */
  positions: Map<number, number>;
}

export interface ServiceOptions {
  readonly group: string;
  readonly topic: string;
  readonly partitionCount: number;
  readonly reset: "earliest" | "latest";
  /** Further subscriptions, which the consumers never read. */
  readonly otherTopics?: readonly string[];
  readonly software?: string;
  /** Sends further requests between the lookup of the coordinator and the join. */
  readonly beforeJoining?: (connection: Connection) => Promise<unknown>;
}

export class ScriptedService {
  members: Member[] = [];
  readonly options: ServiceOptions;
  readonly #node: OneBroker;
  #generation = 0;

  constructor(node: OneBroker, options: ServiceOptions) {
    this.options = options;
    this.#node = node;
  }

  get #admin(): Admin {
    return new Admin(this.#node.engine);
  }

  async start(clientId: string): Promise<Member> {
    const connection = new Connection(this.#node, clientId, this.options.software);
    const member: Member = { clientId, memberId: "", connection, assigned: [], positions: new Map() };
    const lookUp = protocol.newFindCoordinatorRequest({ key: this.options.group });
    await vi.waitUntil(async () => {
      const found = await connection.send<protocol.FindCoordinatorResponse>(ApiKey.FindCoordinator, 2, lookUp);
      return found.errorCode === 0 && (await this.#admin.findGroup(this.options.group)) !== undefined;
    }, 30_000);
    await this.options.beforeJoining?.(connection);
    // The new member joins first, so that the rebalance waits for the others.
    this.members.unshift(member);
    await this.rebalance();
    return member;
  }

  /** A consumer that is closed. */
  async leave(member: Member): Promise<void> {
    const body = protocol.newLeaveGroupRequest({ groupId: this.options.group, memberId: member.memberId });
    await member.connection.send(ApiKey.LeaveGroup, 2, body);
    await this.#remove(member);
  }

  /** A consumer that crashes, or is cut off for longer than its session. */
  async expire(member: Member): Promise<void> {
    await this.#joinAll(member);
    await vi.waitUntil(
      async () => (await this.#admin.describeGroup(this.options.group)).members.length < this.members.length,
      { timeout: 30_000, interval: 1 },
    );
    await this.#remove(member);
  }

  reconnect(member: Member): void {
    member.connection.close();
    member.connection = new Connection(this.#node, member.clientId, this.options.software);
  }

  /** As with an eager assignor, every member drops its positions. */
  async rebalance(): Promise<void> {
    if (this.members.length === 0) return;
    const { group: groupId, topic, partitionCount } = this.options;
    await this.#joinAll(null);
    const assignments = this.members.map((member, at) => {
      const isOwn = (partition: number) => (partition + this.#generation) % this.members.length === at;
      member.assigned = [...Array(partitionCount).keys()].filter(isOwn);
      member.positions = new Map();
      const partitions: TopicPartition[] = member.assigned.map((partition) => ({ topic, partition }));
      return { memberId: member.memberId, assignment: writeAssignment(partitions) };
    });
    const sync = ({ connection, memberId }: Member) => {
      const body = protocol.newSyncGroupRequest({ groupId, memberId, generationId: this.#generation, assignments });
      return connection.send<protocol.SyncGroupResponse>(ApiKey.SyncGroup, 2, body).then(check);
    };
    await Promise.all(this.members.map(sync));
  }

  /** Looks up the missing positions and fetches. Returns the range of offsets that it has received, by partition. */
  async poll(member: Member): Promise<{ partition: number; from: number; until: number }[]> {
    const { group, topic, reset } = this.options;
    const info = this.#node.engine.topic(topic)!;
    const list = async (partition: number, timestamp: number) => {
      const query = { partitions: [partition], timestamp, isolation: "committed", timeoutMs: 30_000 } as const;
      return (await this.#admin.listOffsets(info, query)).get(partition)!.offset;
    };
    const commits = await this.#admin.fetchOffsets(group);
    for (const partition of member.assigned) {
      const committed = commits.find((one) => one.topic === topic && one.partition === partition)?.offset;
      const known = member.positions.get(partition) ?? committed;
      const logStart = await list(partition, EARLIEST);
      // After a clear, the broker serves a deleted position from the log start.
      const position = known === undefined ? await list(partition, reset === "latest" ? LATEST : EARLIEST) : known;
      member.positions.set(partition, Math.max(position, logStart));
    }
    if (member.assigned.length === 0) return [];
    const response = await member.connection.fetch(topic, member.positions);
    return response.responses[0]!.partitions.map((row) => {
      check(row);
      const from = member.positions.get(row.partitionIndex)!;
      const until = Math.max(from, row.lastStableOffset);
      member.positions.set(row.partitionIndex, until);
      return { partition: row.partitionIndex, from, until };
    });
  }

  async commit({ connection, memberId }: Member, partitionIndex: number, committedOffset: number): Promise<void> {
    const { group: groupId, topic: name } = this.options;
    const partitions = [
      protocol.newOffsetCommitRequestOffsetCommitRequestPartition({ partitionIndex, committedOffset }),
    ];
    const topics = [protocol.newOffsetCommitRequestOffsetCommitRequestTopic({ name, partitions })];
    const body = protocol.newOffsetCommitRequest({
      groupId,
      memberId,
      generationIdOrMemberEpoch: this.#generation,
      topics,
    });
    const response = await connection.send<protocol.OffsetCommitResponse>(ApiKey.OffsetCommit, 6, body);
    check(response.topics[0]!.partitions[0]!);
  }

  async #remove(member: Member): Promise<void> {
    member.connection.close();
    this.members = this.members.filter((one) => one !== member);
    await this.rebalance();
  }

  /** Changed metadata starts a rebalance. The session of `doomed` ends a millisecond after its join. */
  async #joinAll(doomed: Member | null): Promise<void> {
    const { group: groupId, topic, otherTopics = [] } = this.options;
    const rack = `rack-${this.#generation}`;
    const metadata = writeSubscription({ topics: [topic, ...otherTopics], owned: [], generation: -1, rack }, "range");
    const joins = this.members.map(async (member) => {
      const body = protocol.newJoinGroupRequest({
        groupId,
        memberId: member.memberId,
        sessionTimeoutMs: member === doomed ? 1 : SESSION_MS,
        rebalanceTimeoutMs: SESSION_MS,
        protocolType: "consumer",
        protocols: [{ name: "scripted", metadata }],
      });
      const response = await member.connection.send<protocol.JoinGroupResponse>(ApiKey.JoinGroup, 3, body);
      check(response);
      [member.memberId, this.#generation] = [response.memberId, response.generationId];
    });
    await Promise.all(joins);
  }
}

function check({ errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== 0) throw new Error(`the broker responded with the error code ${errorCode}`);
}

/**
 * Polls and checks until the wait has seen the consumers fetch. It counts only fetches since its own beginning, and
 * errs on the late side by the time that its request takes.
 */
export async function whilePolling(poll: () => Promise<unknown>, check: () => Promise<string[]>): Promise<string[]> {
  const attempt = async () => {
    await poll();
    const reasons = await check();
    if (reasons.some((reason) => reason.includes("is not fetching"))) throw new Error(reasons.join());
    return reasons;
  };
  return vi.waitFor(attempt, { timeout: 30_000, interval: 1 });
}
