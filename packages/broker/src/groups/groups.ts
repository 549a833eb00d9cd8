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
} from "@vitrine/coordinators/group";
import type { MetadataDelta, MetadataImage } from "@vitrine/metadata";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { CoordinatedPartition } from "../coordinators/coordinated-partition.ts";
import { CoordinatorTopic } from "../coordinators/coordinator-topic.ts";
import { Coordinators } from "../coordinators/coordinators.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { GROUP_LOG, OFFSETS_TOPIC } from "./group-log.ts";
import { GroupRuns } from "./group-runs.ts";
import { GroupClusterView } from "./group-cluster-view.ts";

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

type CommandInput<T extends CommandType> = Omit<Extract<Command, { readonly type: T }>, "token"> & { readonly type: T };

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
  readonly runs = new GroupRuns();
  /** Called after each decision of a coordinator whose share partitions may have unwritten dead letters. */
  onArchiving: () => void = () => {};
  readonly #runtime: Runtime;
  readonly #image: () => MetadataImage;
  readonly #cluster: GroupClusterView;
  /** Deleted topics whose offsets remain to be removed, because the coordinator is loading or cannot write. */
  readonly #deletedTopics = new Map<GroupPartition, DeletedTopic[]>();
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
      label: "groups",
    });
    this.#cluster = new GroupClusterView(runtime, image);
    const dependencies = { cluster: this.#cluster, ...(compileTopicRegex && { compileTopicRegex }) };
    const newMachine = () => new GroupCoordinator({ settings: settings.groups, random, ...dependencies });
    this.host = new Coordinators(
      runtime,
      { ...GROUP_LOG, newMachine },
      {
        onDecided: ({ machine }, { events, messages }) => {
          if (machine.mayHaveArchivingRecords) this.onArchiving();
          for (const event of events) this.#emit(event);
          for (const message of messages) runtime.logger("info", message);
        },
        onActive: (coordinator) => this.#onActive(coordinator),
        onCommitted: (coordinator) => this.#deleteQueuedOffsets(coordinator),
        onStop: (coordinator, stop) => this.#onStop(coordinator, stop),
      },
    );
  }

  /** Submits a command to the group's coordinator on this broker. Exactly one of the callbacks is called, once. */
  submit<T extends CommandType>(
    groupId: string,
    command: CommandInput<T>,
    onReply: (reply: ReplyOf<T>) => void,
    onError: (error: ErrorName) => void,
  ): void {
    const coordinator = groupId === "" && NEEDS_GROUP_ID.has(command.type) ? "INVALID_GROUP_ID" : this.locate(groupId);
    if (typeof coordinator === "string") onError(coordinator);
    else this.submitTo<T>(coordinator, command, onReply);
  }

  /** Submits a command to the coordinator of one partition. */
  submitTo<T extends CommandType>(
    coordinator: GroupPartition,
    command: CommandInput<T>,
    onReply: (reply: ReplyOf<T>) => void,
  ): void {
    coordinator.submit(
      (machine, token, context) => machine.decide({ ...command, token } as never, context),
      (body) => onReply(body as ReplyOf<T>),
    );
  }

  /** Call after a member has asked to leave. */
  endRunIfEmpty(groupId: string): void {
    if (this.describe(groupId)?.members.length === 0) this.runs.end(groupId, this.#runtime.clock.wallMs());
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
    const coordinator = this.locate(groupId);
    return typeof coordinator === "string" ? [] : coordinator.machine.shareTopicIds(groupId);
  }

  /** The broker that coordinates a group: -1 if its partition has no leader, and null while there is no such topic. */
  coordinatorOf(groupId: string): NodeId | null {
    const index = this.partitionOf(groupId);
    return index === null ? null : (this.#image().topicsByName.get(OFFSETS_TOPIC)?.partitions.get(index)?.leader ?? -1);
  }

  applyDelta(delta: MetadataDelta): void {
    this.#cluster.applyDelta(delta);
    const { topicsDeleted } = delta;
    if (topicsDeleted.length > 0 || hasGrownTopic(delta))
      for (const coordinator of this.host.active)
        coordinator.execute((machine, context) => machine.syncShareTopics(context));
    if (topicsDeleted.length === 0) return;
    const topics = topicsDeleted.flatMap(({ id, name }) => (delta.after.deletedTopics.has(id) ? [{ id, name }] : []));
    for (const coordinator of this.host.all) this.#queueOffsetDeletion(coordinator, topics);
  }

  #queueOffsetDeletion(coordinator: GroupPartition, topics: readonly DeletedTopic[]): void {
    if (topics.length === 0) return;
    this.#deletedTopics.set(coordinator, [...(this.#deletedTopics.get(coordinator) ?? []), ...topics]);
    this.#deleteQueuedOffsets(coordinator);
  }

  /** Removes the offsets of deleted topics, unless the coordinator cannot write yet. */
  #deleteQueuedOffsets(coordinator: GroupPartition): void {
    const topics = this.#deletedTopics.get(coordinator);
    if (!topics || !coordinator.isActive || coordinator.writeError !== null) return;
    this.#deletedTopics.delete(coordinator);
    coordinator.execute((machine, context) => machine.deleteOffsetsOfTopics(topics, context));
  }

  takeChanged(): ReadonlySet<string> {
    const changed = new Set(this.#changed);
    this.#changed.clear();
    for (const { machine } of this.host.all) for (const id of machine.takeChanged()) changed.add(id);
    return changed;
  }

  describe(groupId: string): CoordinatedGroup | null {
    const coordinator = this.locate(groupId);
    if (typeof coordinator === "string") return null;
    const group = coordinator.machine.describe(groupId);
    return (
      group && {
        ...group,
        coordinatorPartition: coordinator.partition.index,
        coordinatorEpoch: coordinator.leaderEpoch,
      }
    );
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

  #onActive(coordinator: GroupPartition): void {
    const { partition, leaderEpoch, machine } = coordinator;
    const groupIds = [...machine.ids()];
    for (const id of groupIds) this.runs.inherit(id, machine.describe(id)?.members.length !== 0);
    this.#emit({ type: "loaded", coordinatorPartition: partition.index, coordinatorEpoch: leaderEpoch, groupIds });
    // Topics that were deleted while the partition had no coordinator. A topic that is merely unknown stays (DG5).
    const { topicsByName, deletedTopics } = this.#image();
    const unknown = new Set([...machine.topics()].filter((name) => !topicsByName.has(name)));
    if (unknown.size === 0) return;
    const deleted = [...deletedTopics].flatMap(([id, name]) => (unknown.has(name) ? [{ id, name }] : []));
    this.#queueOffsetDeletion(coordinator, deleted);
  }

  #onStop(coordinator: GroupPartition, stop: () => void): void {
    const { partition, leaderEpoch, machine } = coordinator;
    const groupIds = coordinator.isActive ? [...machine.ids()] : null;
    stop();
    this.#deletedTopics.delete(coordinator);
    for (const id of machine.takeChanged()) this.#changed.add(id);
    if (groupIds)
      this.#emit({ type: "unloaded", coordinatorPartition: partition.index, coordinatorEpoch: leaderEpoch, groupIds });
  }

  #emit(event: GroupNotice): void {
    if (event.type === "groupDeleted") this.runs.forget(event.groupId);
    if (event.type === "unloaded") for (const id of event.groupIds) this.runs.forget(id);
    const message = logMessageOf(event);
    if (message) this.#runtime.logger("info", message);
    for (const listener of this.#listeners) this.#runtime.errors.run("news", "a group listener", () => listener(event));
  }
}

function hasGrownTopic({ partitions, before }: MetadataDelta): boolean {
  return partitions.some((partition) => !partition.before && before.topicsById.has(partition.topicId));
}

function logMessageOf(event: GroupNotice): string | null {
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
