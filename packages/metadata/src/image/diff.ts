/**
 * Compares two images. After records were applied it compares only the entries that they touched; after a snapshot it
 * compares everything.
 */
import { ownValue, type NodeId, type PartitionIndex, type Uuid } from "@vitrine/core";
import { FIRST_ADMIN_RESOURCE } from "../first-admin.ts";
import { USER_STATES_RESOURCE } from "../user-states.ts";
import type { BrokerDelta, ConfigDelta, MetadataDelta, PartitionDelta } from "./delta.ts";
import type { Touched } from "./image-draft.ts";
import { type MetadataImage, type ResourceKey, resourceOf, type TopicImage } from "./image.ts";

/** Compares two arbitrary images, as needed after loading a snapshot. */
export function diffImages(before: MetadataImage, after: MetadataImage): MetadataDelta {
  const partitions = new Map<Uuid, Set<PartitionIndex>>();
  for (const topics of [before.topicsById, after.topicsById])
    for (const topic of topics.values()) {
      // Images of the same log share their unchanged topics.
      if (before.topicsById.get(topic.id) === after.topicsById.get(topic.id)) continue;
      const indexes = partitions.get(topic.id) ?? new Set<PartitionIndex>();
      for (const index of topic.partitions.keys()) indexes.add(index);
      partitions.set(topic.id, indexes);
    }
  return deltaOf(before, after, {
    brokers: new Set<NodeId>([...before.brokers.keys(), ...after.brokers.keys()]),
    partitions,
    configs: new Set<ResourceKey>([...before.configs.keys(), ...after.configs.keys()]),
  });
}

/** Compares only the touched entries. */
export function deltaOf(before: MetadataImage, after: MetadataImage, touched: Touched): MetadataDelta {
  const topicsCreated: TopicImage[] = [];
  const topicsDeleted: TopicImage[] = [];
  const partitions: PartitionDelta[] = [];
  for (const [id, indexes] of touched.partitions) {
    const old = before.topicsById.get(id);
    const now = after.topicsById.get(id);
    if (old && !now) topicsDeleted.push(old);
    if (now && !old) topicsCreated.push(now);
    const topicName = (now ?? old)?.name;
    if (topicName === undefined) continue; // The topic was created and deleted again.
    for (const partition of indexes) {
      const was = old?.partitions.get(partition) ?? null;
      const is = now?.partitions.get(partition) ?? null;
      if (!same(was, is)) partitions.push({ topicId: id, topicName, partition, before: was, after: is });
    }
  }
  const brokers: BrokerDelta[] = [];
  for (const id of touched.brokers) {
    const delta = { id, before: before.brokers.get(id) ?? null, after: after.brokers.get(id) ?? null };
    if (!same(delta.before, delta.after)) brokers.push(delta);
  }
  return {
    before,
    after,
    topicsCreated,
    topicsDeleted,
    partitions,
    brokers,
    configs: [...touched.configs].flatMap((key) => configDeltas(before, after, key)),
    featuresChanged: !same(before.features, after.features),
    clientQuotasChanged: !same(before.clientQuotas, after.clientQuotas),
  };
}

function configDeltas(before: MetadataImage, after: MetadataImage, key: ResourceKey): ConfigDelta[] {
  if (key === `broker:${FIRST_ADMIN_RESOURCE}` || key === `broker:${USER_STATES_RESOURCE}`) return [];
  if (before.configs.get(key) === after.configs.get(key)) return [];
  const old = before.configs.get(key) ?? new Map<string, string>();
  const now = after.configs.get(key) ?? new Map<string, string>();
  const { resourceType, resourceName } = resourceOf(key);
  const deltas: ConfigDelta[] = [];
  for (const name of new Set([...old.keys(), ...now.keys()])) {
    const was = old.get(name) ?? null;
    const is = now.get(name) ?? null;
    if (was !== is) deltas.push({ resourceType, resourceName, name, before: was, after: is });
  }
  return deltas;
}

/** Deep equality for image data. It runs for every changed partition, so it avoids allocations. */
function same(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (!isObject(a) || !isObject(b)) return false;
  if (a instanceof Map && b instanceof Map) {
    if (a.size !== b.size) return false;
    for (const [key, value] of a) if (!b.has(key) || !same(value, b.get(key))) return false;
    return true;
  }
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false;
    for (let at = 0; at < a.length; at++) if (!same(a[at], b[at])) return false;
    return true;
  }
  const names = Object.keys(a);
  if (names.length !== Object.keys(b).length) return false;
  for (const name of names) if (!Object.hasOwn(b, name) || !same(ownValue(a, name), ownValue(b, name))) return false;
  return true;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

/** Whether two images hold the same cluster, whatever their positions. */
export function sameCluster(a: MetadataImage, b: MetadataImage): boolean {
  return same({ ...a, offset: 0, epoch: 0 }, { ...b, offset: 0, epoch: 0 });
}
