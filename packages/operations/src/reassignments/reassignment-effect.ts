/**
 * Computes a plan's effect on each broker, the bytes to copy and the risks, as a pure function of the plan and the
 * replica sizes.
 */
import type { BrokerShare, PlannedPartition, ReassignmentEffect, ReassignmentRisk } from "@vitrine/api";
import { countedWithInternal, isHiddenTopic, partitionKey } from "@vitrine/core";
import type { PlanBroker, PlanPartition } from "./plan-replicas.ts";
import { BrokerLoad, type PlacedPartition } from "./broker-load.ts";
import { sizeOf } from "./disk-room.ts";
import type { BrokerSizes } from "./replica-sizes.ts";

export interface EffectInput {
  readonly brokers: readonly PlanBroker[];
  /** The current state of every partition. */
  readonly partitions: readonly (PlanPartition & { readonly leader: number; readonly minIsr?: number })[];
  /** The target replicas of the partitions that change, by `partitionKey`. */
  readonly after: ReadonlyMap<string, readonly number[]>;
  readonly sizes: ReadonlyMap<number, BrokerSizes>;
  /** Partitions that are already being reassigned, by `partitionKey`. */
  readonly inProgress: ReadonlySet<string>;
}

export function effectOf(input: EffectInput): { partitions: PlannedPartition[]; effect: ReassignmentEffect } {
  const { partitions, after, sizes } = input;
  const topics = new Set(partitions.map(({ topic }) => topic));
  const hidden = new Set(topics.keys().filter((topic) => isHiddenTopic(topic, topics)));
  const internal = partitions.filter(({ topic }) => hidden.has(topic));
  const changes = partitions.flatMap((partition): Change[] => {
    const key = partitionKey(partition.topic, partition.partition);
    const replicas = after.get(key);
    if (replicas === undefined) return [];
    const sizeBytes = sizeOf(partition, sizes);
    const added = replicas.filter((id) => !partition.replicas.includes(id));
    return [{ key, partition, replicas, sizeBytes, added, isInternal: hidden.has(partition.topic) }];
  });
  const bytes = changes.reduce((sum, { sizeBytes, added }) => sum + (sizeBytes ?? 0) * added.length, 0);
  const copies = changes.reduce((sum, { added }) => sum + added.length, 0);
  const brokers = sharesOf(input, changes, internal);
  const movingInternal = internal.filter((at) => input.inProgress.has(partitionKey(at.topic, at.partition)));
  return {
    partitions: changes.map(({ partition, replicas, sizeBytes, added }) => ({
      topic: partition.topic,
      partition: partition.partition,
      replicas: [...replicas],
      before: [...partition.replicas],
      bytes: added.length === 0 ? 0 : sizeBytes === null ? null : sizeBytes * added.length,
    })),
    effect: {
      text: summaryOf(changes, input.inProgress.size, movingInternal.length),
      bytes,
      replicas: copies,
      brokers,
      risks: risksOf(input, changes),
    },
  };
}

interface Change {
  readonly key: string;
  readonly partition: EffectInput["partitions"][number];
  readonly replicas: readonly number[];
  /** Null if no broker with a replica responds. */
  readonly sizeBytes: number | null;
  readonly added: readonly number[];
  readonly isInternal: boolean;
}

function countOf(changes: readonly Change[], noun: string): string {
  return countedWithInternal(changes.length, changes.filter(({ isInternal }) => isInternal).length, noun);
}

function summaryOf(changes: readonly Change[], moving = 0, movingInternal = 0): string {
  if (moving > 0) {
    const rest = changes.length === 0 ? "Nothing else moves." : summaryOf(changes);
    return `The figures count ${countedWithInternal(moving, movingInternal, "move")} in progress as complete. ${rest}`;
  }
  if (changes.length === 0) return "Nothing moves: the partitions already have their target replicas.";
  const changed = `${countOf(changes, "partition")} ${changes.length === 1 ? "changes" : "change"}`;
  const copies = changes.flatMap((change) => change.added.map(() => change));
  if (copies.length === 0) return `${changed}, and nothing is copied.`;
  return `${changed}, and ${countOf(copies, "replica")} ${copies.length === 1 ? "is" : "are"} copied.`;
}

function loadChange(partitions: readonly PlanPartition[], after: EffectInput["after"]) {
  const before = new BrokerLoad(partitions);
  const afterwards = new BrokerLoad(
    partitions.map((partition): PlacedPartition => {
      const replicas = after.get(partitionKey(partition.topic, partition.partition));
      return replicas === undefined ? partition : { ...partition, replicas };
    }),
  );
  return (id: number) => ({
    replicas_before: before.replicasOn(id),
    replicas_after: afterwards.replicasOn(id),
    preferred_before: before.preferredOn(id),
    preferred_after: afterwards.preferredOn(id),
  });
}

function sharesOf(input: EffectInput, changes: readonly Change[], internal: readonly PlanPartition[]): BrokerShare[] {
  const { brokers, partitions, after, sizes } = input;
  const [loadOf, internalLoadOf] = [loadChange(partitions, after), loadChange(internal, after)];
  const bytesMoved = new Map<number, number>();
  const add = (id: number, bytes: number) => bytesMoved.set(id, (bytesMoved.get(id) ?? 0) + bytes);
  for (const { key, partition, replicas, sizeBytes, added } of changes) {
    for (const id of added) add(id, sizeBytes ?? 0);
    for (const id of partition.replicas) if (!replicas.includes(id)) add(id, -(sizes.get(id)?.replicas.get(key) ?? 0));
  }
  return brokers.map(({ id, rack, active }) => {
    const known = sizes.get(id);
    const held = known === undefined ? null : [...known.replicas.values()].reduce((sum, size) => sum + size, 0);
    return {
      broker: id,
      rack,
      active,
      ...loadOf(id),
      ...(internal.length > 0 && { internal: internalLoadOf(id) }),
      bytes_before: held,
      bytes_after: held === null ? null : Math.max(0, held + (bytesMoved.get(id) ?? 0)),
      bytes_free: known?.freeBytes ?? null,
    };
  });
}

function risksOf({ brokers, inProgress }: EffectInput, changes: readonly Change[]): ReassignmentRisk[] {
  const risks: ReassignmentRisk[] = [];
  const racks = new Map(brokers.map(({ id, rack }) => [id, rack]));
  const rackCount = new Set(racks.values()).size;
  const inactive = new Set(brokers.filter(({ active }) => !active).map(({ id }) => id));
  const count = (kind: ReassignmentRisk["kind"], text: string, holds: (change: Change) => boolean) => {
    const found = changes.filter(holds);
    if (found.length > 0) risks.push({ kind, text: `${countOf(found, "partition")} ${text}` });
  };
  const shrinks = ({ replicas, partition }: Change) =>
    replicas.length > 1 && replicas.length < partition.replicas.length;
  const hasNoSpare = changes.some((one) => shrinks(one) && one.replicas.length <= (one.partition.minIsr ?? 1));
  const consequence = hasNoSpare ? " One stopped broker can then fail writes with acks=all." : "";
  count("fewer-replicas", `will have fewer replicas and tolerate fewer broker failures.${consequence}`, shrinks);
  count(
    "single-copy",
    "will have a single replica: a disk failure would lose the data.",
    ({ replicas, partition }) => replicas.length === 1 && partition.replicas.length > 1,
  );
  count(
    "one-rack",
    "will be in one rack only.",
    ({ replicas }) => rackCount > 1 && replicas.length > 1 && new Set(replicas.map((id) => racks.get(id))).size === 1,
  );
  count(
    "out-of-sync",
    "with an out-of-sync replica: redundancy is reduced during the move.",
    ({ partition }) => partition.isr.length < partition.replicas.length,
  );
  count("offline-target", "will wait for a broker that is currently offline.", ({ added }) =>
    added.some((id) => inactive.has(id)),
  );
  count(
    "size-unknown",
    "of unknown size: no broker with a replica is responding.",
    ({ sizeBytes, added }) => sizeBytes === null && added.length > 0,
  );
  count("under-way", "already being reassigned: the new target replaces the old one.", ({ key }) =>
    inProgress.has(key),
  );
  return risks;
}
