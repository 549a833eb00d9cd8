/**
 * A test coordinator with a log. After every step, a second coordinator replays the log and must reach the same state.
 */
import { errorFromCode, invariant, Offset, seededRandom, ZERO_UUID, type ErrorName, type Uuid } from "@vitrine/core";
import {
  newHeartbeatRequest,
  newJoinGroupRequest,
  newOffsetCommitRequest,
  newOffsetCommitRequestOffsetCommitRequestPartition as newCommit,
  newOffsetDeleteRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup as newRequestGroup,
  newSyncGroupRequest,
  type HeartbeatResponse,
  type JoinGroupRequest,
  type JoinGroupResponse,
  type LeaveGroupRequestMemberIdentity,
  type LeaveGroupResponse,
  type OffsetCommitResponse,
  type OffsetDeleteResponse,
  type SyncGroupRequest,
  type SyncGroupResponse,
} from "@vitrine/protocol/types";
import type {
  CommandResponse,
  DecisionContext,
  Client,
  Command,
  CommandType,
  Decision,
  DeletedTopic,
  GroupEvent,
  ReplyOf,
  Token,
} from "../../src/group/coordinator-types.ts";
import { GroupCoordinator, type GroupCoordinatorOptions } from "../../src/group/coordinator.ts";
import type { CoordinatedGroup } from "../../src/group/group-view.ts";
import type { GroupLogEntry } from "../../src/group/log-entry.ts";
import { DEFAULT_GROUP_SETTINGS, type GroupCoordinatorSettings } from "../../src/group/settings.ts";
import { LogReplay } from "./log-replay.ts";

export const WALL_MS = 1_700_000_000_000;
export const bytes = (text: string) => new TextEncoder().encode(text);
export const text = (data: Uint8Array) => new TextDecoder().decode(data);
export const errorOf = ({ errorCode }: { readonly errorCode: number }): ErrorName => errorFromCode(errorCode).name;

/** ConsumerProtocolSubscription, version 0. */
export function subscription(...topics: string[]): Uint8Array {
  const parts: number[] = [0, 0, 0, 0, 0, topics.length];
  for (const topic of topics) parts.push(0, topic.length, ...bytes(topic));
  return Uint8Array.from([...parts, 255, 255, 255, 255]);
}

export class TestGroup {
  settings: GroupCoordinatorSettings;
  readonly groupId = "g";
  readonly log: GroupLogEntry[] = [];
  readonly responses: CommandResponse[] = [];
  readonly events: GroupEvent[] = [];
  coordinator: GroupCoordinator;
  nowMs = 0;
  /** The wall clock's skew, because coordinators' clocks differ. */
  clockBehindMs = 0;
  writeError: ErrorName | null = null;
  /** Whether the high watermark follows the log at once. */
  commitsAtOnce = true;
  readonly #replay = new LogReplay();
  #highWatermark = 0;
  #lastToken = 0;
  /** The tokens of pending requests. */
  readonly open = new Set<Token>();

  readonly #dependencies: Pick<GroupCoordinatorOptions, "cluster" | "compileTopicRegex">;

  constructor(
    settings: Partial<GroupCoordinatorSettings> = {},
    dependencies: Pick<GroupCoordinatorOptions, "cluster" | "compileTopicRegex"> = {},
  ) {
    this.#dependencies = dependencies;
    this.settings = { ...DEFAULT_GROUP_SETTINGS, ...settings };
    this.coordinator = this.#newCoordinator();
    this.#take(this.coordinator.start(this.#context()));
  }

  /** Lets time pass, deadline by deadline. */
  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (
      let next = this.coordinator.nextDeadlineMs();
      next !== null && next <= endMs;
      next = this.coordinator.nextDeadlineMs()
    ) {
      this.nowMs = Math.max(this.nowMs, next);
      this.#take(this.coordinator.tick(this.#context()));
    }
    this.nowMs = endMs;
  }

  /** The high watermark reaches the end of the log. */
  commitAll(): void {
    while (this.#highWatermark < this.log.length) {
      this.#highWatermark = this.log.length;
      this.#take(this.coordinator.advance(Offset(this.#highWatermark), this.#context()), false);
    }
  }

  /** Replaces the coordinator with one that replays the committed records. */
  failOver(): void {
    this.#take(this.coordinator.stop("NOT_COORDINATOR", this.#context()));
    this.log.length = this.#highWatermark;
    this.coordinator = this.#newCoordinator();
    for (const record of this.log) this.coordinator.replay(record);
    this.#take(this.coordinator.start(this.#context()));
  }

  forget(...topics: DeletedTopic[]): void {
    this.#take(this.coordinator.deleteOffsetsOfTopics(topics, this.#context()));
  }

  /** Changes the settings of future coordinators. */
  limit(settings: Partial<GroupCoordinatorSettings>): void {
    this.settings = { ...this.settings, ...settings };
  }

  send<T extends CommandType>(command: Omit<Extract<Command, { type: T }>, "token"> & { readonly type: T }): Token {
    const token = ++this.#lastToken;
    this.open.add(token);
    this.#take(this.coordinator.decide({ ...command, token } as never, this.#context()));
    return token;
  }

  /** The response, or null while the request is pending. */
  responseTo<Body>(token: Token): Body | null {
    const found = this.responses.filter((response) => response.token === token);
    invariant(found.length <= 1, `request ${token} was answered ${found.length} times`);
    return (found[0]?.body as Body | undefined) ?? null;
  }

  call<T extends CommandType>(
    command: Omit<Extract<Command, { type: T }>, "token"> & { readonly type: T },
  ): ReplyOf<T> {
    const reply = this.responseTo<ReplyOf<T>>(this.send<T>(command));
    invariant(reply, `${command.type} is parked`);
    return reply;
  }

  join(memberId: string, fields: Partial<JoinGroupRequest> = {}, client: Partial<Client> = {}): Token {
    const request = newJoinGroupRequest({
      groupId: this.groupId,
      memberId,
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: subscription("t") }],
      ...fields,
    });
    return this.send<"joinGroup">({
      type: "joinGroup",
      request,
      client: { clientId: "c", clientHost: "/h", apiVersion: 9, ...client },
    });
  }

  joined(token: Token): JoinGroupResponse | null {
    return this.responseTo<JoinGroupResponse>(token);
  }

  /** Obtains a member id and joins with it. */
  newMember(fields: Partial<JoinGroupRequest> = {}): { memberId: string; token: Token } {
    const { memberId } = this.joined(this.join("", fields))!;
    return { memberId, token: this.join(memberId, fields) };
  }

  sync(
    memberId: string,
    generationId: number,
    assignments: Record<string, string> = {},
    fields: Partial<SyncGroupRequest> = {},
  ): Token {
    const request = newSyncGroupRequest({
      groupId: this.groupId,
      memberId,
      generationId,
      protocolType: "consumer",
      protocolName: "range",
      assignments: Object.entries(assignments).map(([id, assignment]) => ({
        memberId: id,
        assignment: bytes(assignment),
      })),
      ...fields,
    });
    return this.send<"syncGroup">({ type: "syncGroup", request });
  }

  synced(token: Token): SyncGroupResponse | null {
    return this.responseTo<SyncGroupResponse>(token);
  }

  heartbeat(memberId: string, generationId: number, groupInstanceId: string | null = null): ErrorName {
    const request = newHeartbeatRequest({ groupId: this.groupId, memberId, generationId, groupInstanceId });
    return errorOf(this.call<"heartbeat">({ type: "heartbeat", request }) as HeartbeatResponse);
  }

  leave(...members: Partial<LeaveGroupRequestMemberIdentity>[]): Token {
    const leaving = members.map((member) => ({ memberId: "", groupInstanceId: null, reason: null, ...member }));
    return this.send<"leaveGroup">({ type: "leaveGroup", groupId: this.groupId, members: leaving });
  }

  left(token: Token): LeaveGroupResponse | null {
    return this.responseTo<LeaveGroupResponse>(token);
  }

  sendCommit(
    offset: number,
    by: { memberId?: string; generation?: number; groupInstanceId?: string | null } = {},
    fields: {
      topic?: string;
      metadata?: string | null;
      retentionMs?: number;
      apiVersion?: number;
      topicId?: Uuid;
    } = {},
  ): Token {
    const partitions = [
      newCommit({
        partitionIndex: 0,
        committedOffset: offset,
        committedLeaderEpoch: 3,
        committedMetadata: fields.metadata ?? "",
      }),
    ];
    const request = newOffsetCommitRequest({
      groupId: this.groupId,
      memberId: by.memberId ?? "",
      generationIdOrMemberEpoch: by.generation ?? -1,
      groupInstanceId: by.groupInstanceId ?? null,
      retentionTimeMs: fields.retentionMs ?? -1,
      topics: [{ name: fields.topic ?? "t", topicId: fields.topicId ?? ZERO_UUID, partitions }],
    });
    const client = { clientId: "c", clientHost: "/h", apiVersion: fields.apiVersion ?? 9 };
    return this.send<"commitOffsets">({ type: "commitOffsets", request, client });
  }

  committed(token: Token): ErrorName | null {
    const reply = this.responseTo<OffsetCommitResponse>(token);
    return reply && errorOf(reply.topics[0]!.partitions[0]!);
  }

  commit(...args: Parameters<TestGroup["sendCommit"]>): ErrorName {
    const error = this.committed(this.sendCommit(...args));
    invariant(error, "the commit is parked");
    return error;
  }

  sendFetch(topic = "t", requireStable = false): Token {
    const group = newRequestGroup({
      groupId: this.groupId,
      topics: [{ name: topic, topicId: ZERO_UUID, partitionIndexes: [0] }],
    });
    return this.send<"fetchOffsets">({ type: "fetchOffsets", group, requireStable });
  }

  fetched(token: Token): number | null {
    const reply = this.responseTo<ReplyOf<"fetchOffsets">>(token);
    return reply && reply.topics[0]!.partitions[0]!.committedOffset;
  }

  fetch(topic = "t"): number {
    return this.fetched(this.sendFetch(topic))!;
  }

  deleteOffsets(topic: string): ErrorName {
    const request = newOffsetDeleteRequest({
      groupId: this.groupId,
      topics: [{ name: topic, partitions: [{ partitionIndex: 0 }] }],
    });
    const reply = this.call<"deleteOffsets">({ type: "deleteOffsets", request }) as OffsetDeleteResponse;
    return reply.errorCode !== 0 ? errorOf(reply) : errorOf(reply.topics[0]!.partitions[0]!);
  }

  deleteGroup(): Token {
    return this.send<"deleteGroups">({ type: "deleteGroups", groupIds: [this.groupId] });
  }

  get group(): CoordinatedGroup {
    const group = this.coordinator.describe(this.groupId);
    invariant(group, "there is no such group");
    return group;
  }

  /** State, generation and number of members in one line: `Stable 2 (3)`. */
  get line(): string {
    const group = this.coordinator.describe(this.groupId);
    return group ? `${group.state} ${group.generation} (${group.members.length})` : "none";
  }

  /** A stable group with this many members. The ids are in join order, and the first is the leader. */
  static stable(
    count: number,
    settings: Partial<GroupCoordinatorSettings> = {},
    fields: Partial<JoinGroupRequest> = {},
  ): { test: TestGroup; ids: string[] } {
    const test = new TestGroup(settings);
    const ids: string[] = [];
    for (let i = 0; i < count; i++) ids.push(test.newMember(fields).memberId);
    test.pass(test.settings.initialRebalanceDelayMs * 2);
    test.syncAll(ids);
    invariant(test.line === `Stable 1 (${count})`, `not stable but ${test.line}`);
    return { test, ids };
  }

  /** Sends SyncGroup for every member, the leader last. */
  syncAll(ids: readonly string[]): void {
    const { leaderId, generation } = this.group;
    const assignments = Object.fromEntries(ids.map((id, at) => [id, `part ${at}`]));
    for (const id of ids) if (id !== leaderId) this.sync(id, generation);
    this.sync(leaderId!, generation, assignments);
  }

  #newCoordinator(): GroupCoordinator {
    return new GroupCoordinator({ settings: this.settings, random: seededRandom(7), ...this.#dependencies });
  }

  #context(): DecisionContext {
    return {
      nowMs: this.nowMs,
      wallMs: WALL_MS + this.nowMs - this.clockBehindMs,
      nextOffset: Offset(this.log.length),
      writeError: this.writeError,
    };
  }

  #take({ records, responses, events }: Decision, mayCommit = true): void {
    invariant(this.writeError === null || records.length === 0, "an unwritable partition was written to");
    this.log.push(...records);
    this.events.push(...events);
    for (const response of responses) {
      invariant(this.open.delete(response.token), `request ${response.token} was answered twice, or never asked`);
      this.responses.push(response);
    }
    if (mayCommit && this.commitsAtOnce) this.commitAll();
    invariant(this.#replay.matches(this.log, this.coordinator), "the replayed state differs from the live state");
  }
}
