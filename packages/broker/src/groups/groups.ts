/**
 * The groups that this broker coordinates, which are those in the `__consumer_offsets` partitions it leads. Also
 * exposes them to the live views.
 */
import { unreachable, type ErrorName, type NodeId, type PartitionIndex, type Uuid } from "@vitrine/core";
import {
  GroupCoordinator,
  groupPartition,
  type Command,
  type CommandType,
  type CompileTopicRegex,
  type CoordinatedGroup as CoordinatedGroupState,
  type Decision,
  type DeletedTopic,
  type GroupEvent,
  type GroupLogEntry,
  type ReplyOf,
} from "@vitrine/group-coordinator";
import type { MetadataDelta, MetadataImage } from "@vitrine/metadata";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { CoordinatedPartition } from "../coordinators/coordinated-partition.ts";
import { CoordinatorTopic } from "../coordinators/coordinator-topic.ts";
import { Coordinators } from "../coordinators/coordinators.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { GROUP_LOG, OFFSETS_TOPIC } from "./group-log.ts";
import { GroupSurroundings } from "./group-surroundings.ts";

export type GroupPartition = CoordinatedPartition<GroupLogEntry, Decision, GroupCoordinator>;

/** A group that this node coordinates, for the views. */
export interface CoordinatedGroup extends CoordinatedGroupState {
  /** The group's partition of `__consumer_offsets`. */
  readonly coordinatorPartition: PartitionIndex;
  /** That partition's leader epoch. If two nodes describe a group, the one with the higher epoch is current. */
  readonly coordinatorEpoch: number;
}

/** The groups as the live views see them, without share groups. Empty on nodes without the broker role. */
export interface GroupObserver {
  /**
   * Ids of this node's groups whose membership, state or offsets changed since the last call, including removed groups.
   */
  takeChanged(): ReadonlySet<string>;
  /** null if this node does not coordinate the group or it does not exist. */
  describe(groupId: string): CoordinatedGroup | null;
  ids(): Iterable<string>;
  /**
   * The `__consumer_offsets` partitions whose groups this node coordinates, with their leader epochs. Partitions that
   * are still loading are excluded.
   */
  loaded(): Iterable<{ readonly partition: PartitionIndex; readonly epoch: number }>;
  /** Calls the listener inside the turn with every event of this node's groups. Returns an unsubscribe function. */
  onEvent(listener: (event: GroupNotice) => void): () => void;
}

export type GroupNotice =
  | GroupEvent
  /** This node has started or stopped coordinating the groups of a partition. */
  | {
      readonly type: "loaded" | "unloaded";
      readonly coordinatorPartition: PartitionIndex;
      readonly coordinatorEpoch: number;
      readonly groupIds: readonly string[];
    };

type Ask<T extends CommandType> = Omit<Extract<Command, { readonly type: T }>, "token"> & { readonly type: T };

/** The other commands accept an empty group id, as Kafka does for old clients. */
const NEEDS_GROUP_ID: ReadonlySet<CommandType> = new Set<CommandType>([
  "joinGroup",
  "syncGroup",
  "heartbeat",
  "leaveGroup",
  "deleteOffsets",
  "consumerGroupHeartbeat",
  "alterShareOffsets",
  "deleteShareOffsets",
]);

export class Groups implements GroupObserver {
  readonly topic: CoordinatorTopic;
  readonly host: Coordinators<GroupLogEntry, Decision, GroupCoordinator>;
  /** Called after each decision of a coordinator whose share partitions may have unwritten dead letters. */
  onArchiving: () => void = () => {};
  readonly #runtime: Runtime;
  readonly #image: () => MetadataImage;
  readonly #surroundings: GroupSurroundings;
  /** Deleted topics whose offsets remain to be removed, because the coordinator is loading or cannot write. */
  readonly #forgotten = new Map<GroupPartition, DeletedTopic[]>();
  readonly #changed = new Set<string>();
  readonly #listeners = new Set<(event: GroupNotice) => void>();

  constructor(
    runtime: Runtime,
    channel: ControllerChannel,
    image: () => MetadataImage,
    compileTopicRegex: CompileTopicRegex | null,
  ) {
    this.#runtime = runtime;
    this.#image = image;
    const { settings, random } = runtime;
    this.topic = new CoordinatorTopic(runtime, channel, image, {
      name: OFFSETS_TOPIC,
      partitionCount: settings.offsetsTopicPartitions,
      replicationFactor: settings.offsetsTopicReplicationFactor,
      configs: { "compression.type": "producer", "segment.bytes": String(settings.offsetsTopicSegmentBytes) },
      tenants: "groups",
    });
    this.#surroundings = new GroupSurroundings(runtime, image);
    const around = { cluster: this.#surroundings, ...(compileTopicRegex && { compileTopicRegex }) };
    const newMachine = () => new GroupCoordinator({ settings: settings.groups, random, ...around });
    this.host = new Coordinators(
      runtime,
      { ...GROUP_LOG, newMachine },
      {
        onDecided: ({ machine }, { events, messages }) => {
          if (machine.mayHaveArchivingRecords) this.onArchiving();
          for (const event of events) this.#tell(event);
          for (const message of messages) runtime.logger("info", message);
        },
        onActive: (at) => this.#onActive(at),
        onCommitted: (at) => this.#forget(at),
        onStop: (at, stop) => this.#onStop(at, stop),
      },
    );
  }

  /** Submits a command to the group's coordinator on this broker. Exactly one of the callbacks is called, once. */
  ask<T extends CommandType>(
    groupId: string,
    command: Ask<T>,
    onReply: (reply: ReplyOf<T>) => void,
    onRefused: (error: ErrorName) => void,
  ): void {
    const at = groupId === "" && NEEDS_GROUP_ID.has(command.type) ? "INVALID_GROUP_ID" : this.locate(groupId);
    if (typeof at === "string") onRefused(at);
    else this.askAt<T>(at, command, onReply);
  }

  /** Submits a command to the coordinator of one partition. */
  askAt<T extends CommandType>(at: GroupPartition, command: Ask<T>, onReply: (reply: ReplyOf<T>) => void): void {
    at.submit(
      (machine, token, moment) => machine.decide({ ...command, token } as never, moment),
      (body) => onReply(body as ReplyOf<T>),
    );
  }

  /** Returns the group's active coordinator on this broker, or the error for the client. */
  locate(groupId: string): GroupPartition | ErrorName {
    return this.host.locate(this.partitionOf(groupId));
  }

  /** The group's partition of `__consumer_offsets`; null until that topic exists. */
  partitionOf(groupId: string): PartitionIndex | null {
    const { partitionCount } = this.topic;
    return partitionCount === null ? null : groupPartition(groupId, partitionCount);
  }

  /** The topics for which a share group has state; none if its coordinator is not here. */
  shareTopicIds(groupId: string): readonly Uuid[] {
    const at = this.locate(groupId);
    return typeof at === "string" ? [] : at.machine.shareTopicIds(groupId);
  }

  /** The broker that coordinates a group: -1 if its partition has no leader, and null while there is no such topic. */
  coordinatorOf(groupId: string): NodeId | null {
    const index = this.partitionOf(groupId);
    return index === null ? null : (this.#image().topicsByName.get(OFFSETS_TOPIC)?.partitions.get(index)?.leader ?? -1);
  }

  applyDelta(delta: MetadataDelta): void {
    this.#surroundings.applyDelta(delta);
    const { topicsDeleted } = delta;
    if (topicsDeleted.length > 0 || hasGrownTopic(delta))
      for (const at of this.host.active) at.act((machine, moment) => machine.syncShareTopics(moment));
    if (topicsDeleted.length === 0) return;
    const topics = topicsDeleted.flatMap(({ id, name }) => (delta.after.deletedTopics.has(id) ? [{ id, name }] : []));
    for (const at of this.host.all) this.#forgetTopics(at, topics);
  }

  #forgetTopics(at: GroupPartition, topics: readonly DeletedTopic[]): void {
    if (topics.length === 0) return;
    this.#forgotten.set(at, [...(this.#forgotten.get(at) ?? []), ...topics]);
    this.#forget(at);
  }

  /** Removes the offsets of deleted topics, unless the coordinator cannot write yet. */
  #forget(at: GroupPartition): void {
    const topics = this.#forgotten.get(at);
    if (!topics || !at.isActive || at.writeError !== null) return;
    this.#forgotten.delete(at);
    at.act((machine, moment) => machine.forgetTopics(topics, moment));
  }

  takeChanged(): ReadonlySet<string> {
    const changed = new Set(this.#changed);
    this.#changed.clear();
    for (const { machine } of this.host.all) for (const id of machine.takeChanged()) changed.add(id);
    return changed;
  }

  describe(groupId: string): CoordinatedGroup | null {
    const at = this.locate(groupId);
    if (typeof at === "string") return null;
    const group = at.machine.describe(groupId);
    return group && { ...group, coordinatorPartition: at.partition.index, coordinatorEpoch: at.leaderEpoch };
  }

  *ids(): Iterable<string> {
    for (const { machine } of this.host.active) yield* machine.ids();
  }

  *loaded(): Iterable<{ readonly partition: PartitionIndex; readonly epoch: number }> {
    for (const { partition, leaderEpoch } of this.host.active) yield { partition: partition.index, epoch: leaderEpoch };
  }

  onEvent(listener: (event: GroupNotice) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #onActive(at: GroupPartition): void {
    const { partition, leaderEpoch, machine } = at;
    const groupIds = [...machine.ids()];
    this.#tell({ type: "loaded", coordinatorPartition: partition.index, coordinatorEpoch: leaderEpoch, groupIds });
    // Topics that were deleted while the partition had no coordinator. A topic that is merely unknown stays (DG5).
    const { topicsByName, deletedTopics } = this.#image();
    const unknown = new Set([...machine.topics()].filter((name) => !topicsByName.has(name)));
    if (unknown.size === 0) return;
    const deleted = [...deletedTopics].flatMap(([id, name]) => (unknown.has(name) ? [{ id, name }] : []));
    this.#forgetTopics(at, deleted);
  }

  #onStop(at: GroupPartition, stop: () => void): void {
    const { partition, leaderEpoch, machine } = at;
    const groupIds = at.isActive ? [...machine.ids()] : null;
    stop();
    this.#forgotten.delete(at);
    for (const id of machine.takeChanged()) this.#changed.add(id);
    if (groupIds)
      this.#tell({ type: "unloaded", coordinatorPartition: partition.index, coordinatorEpoch: leaderEpoch, groupIds });
  }

  #tell(event: GroupNotice): void {
    const sentence = sentenceOf(event);
    if (sentence) this.#runtime.logger("info", sentence);
    for (const listener of this.#listeners) this.#runtime.errors.run("news", "a group listener", () => listener(event));
  }
}

function hasGrownTopic({ partitions, before }: MetadataDelta): boolean {
  return partitions.some((partition) => !partition.before && before.topicsById.has(partition.topicId));
}

function sentenceOf(event: GroupNotice): string | null {
  switch (event.type) {
    case "stateChanged":
      return `group ${event.groupId}: ${event.from} to ${event.to}, generation ${event.generation}, ${event.memberCount} members (${event.reason})`;
    case "memberJoined":
      return `group ${event.groupId}: member ${event.memberId} of client ${event.clientId} joined (${event.reason})`;
    case "memberLeft":
      return `group ${event.groupId}: member ${event.memberId} was removed (${event.reason})`;
    case "groupDeleted":
      return `group ${event.groupId} was deleted: ${event.reason}`;
    case "loaded":
    case "unloaded":
      return null;
    default:
      return unreachable(event);
  }
}
