/**
 * The state of the cluster at one offset of the metadata log. An image is immutable: `applyRecords` returns a new one
 * that shares the unchanged parts, so a reader may hold an image indefinitely.
 */
import {
  type Acl,
  type Action,
  type ApiToken,
  bracketed,
  type DiskFault,
  type HostFault,
  type NodeId,
  type Offset,
  type PartitionIndex,
  type Uuid,
} from "@vitrine/core";
import { isFit, Offset as offset, PEER_LISTENER } from "@vitrine/core";
import type { PartitionImage, PartitionMap } from "./partition-map.ts";
import type { PartitionDiscards } from "../record-discards.ts";
import type { PartitionLosses } from "../record-losses.ts";

/** One of a broker's listener endpoints. */
export interface Endpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Kafka's number: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

export interface FeatureRange {
  readonly min: number;
  readonly max: number;
}

export interface BrokerRegistration {
  readonly id: NodeId;
  /** Offset of the registration record; grows with each new incarnation. */
  readonly epoch: number;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly Endpoint[];
  readonly features: ReadonlyMap<string, FeatureRange>;
  readonly rack: string | null;
  /** A fenced broker leads no partition. It leaves every ISR, unless it is the last member and ELR is disabled. */
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  /** A broker with a disk fault leads a partition only if no healthy replica can (DH8). */
  readonly diskFault: DiskFault | null;
  /** The same holds for a broker that these faults make unfit (HF26). */
  readonly faults: readonly HostFault[];
  readonly logDirs: readonly Uuid[];
}

export interface TopicImage {
  readonly id: Uuid;
  readonly name: string;
  /** Ordered by partition index, from 0 without gaps. */
  readonly partitions: PartitionMap;
}

export type ResourceType = "topic" | "broker" | "group" | "client-metrics";

/** Key into `MetadataImage.configs`: `topic:orders`, `broker:1`; `broker:` holds the defaults of all brokers. */
export type ResourceKey = `${ResourceType}:${string}`;

/**
 * The subject of a quota: a user, a client id, both, or an address. Each is a name, or null for the default of its
 * type.
 */
export type QuotaEntity = ReadonlyMap<QuotaEntityType, string | null>;
export type QuotaEntityType = "user" | "client-id" | "ip";

export interface ClientQuota {
  readonly entity: QuotaEntity;
  /** By Kafka's key, `producer_byte_rate` and the like; never empty. */
  readonly values: ReadonlyMap<string, number>;
}

/** The stored form of a password (RFC 5802), which suffices to verify a proof but not to create one. */
export interface ScramCredential {
  readonly user: string;
  /** Kafka's number: 1 SCRAM-SHA-256, 2 SCRAM-SHA-512. */
  readonly mechanism: number;
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  readonly iterations: number;
}

export interface MetadataImage {
  /** The exclusive end of the applied records, which is the next record's offset. */
  readonly offset: Offset;
  /** Controller epoch of the last record applied. */
  readonly epoch: number;
  readonly clusterId: string;
  readonly brokers: ReadonlyMap<NodeId, BrokerRegistration>;
  readonly topicsById: ReadonlyMap<Uuid, TopicImage>;
  readonly topicsByName: ReadonlyMap<string, TopicImage>;
  /** The names of the last DELETED_TOPICS_MAX deleted topics by id, oldest first. */
  readonly deletedTopics: ReadonlyMap<Uuid, string>;
  /** Deletions and reassignments below this offset are unknown, because an earlier release's snapshot replaced them. */
  readonly deletionsSince: Offset;
  /** Only the dynamic settings. A resource without any has no entry. */
  readonly configs: ReadonlyMap<ResourceKey, ReadonlyMap<string, string>>;
  /** Finalized feature levels; level 0 has no entry, except for a disabled one of `AUTOMATIC_FEATURES`. */
  readonly features: ReadonlyMap<string, number>;
  /** By `quotaKey` of their entity. */
  readonly clientQuotas: ReadonlyMap<string, ClientQuota>;
  /** By `scramKey`. */
  readonly scramCredentials: ReadonlyMap<string, ScramCredential>;
  /** By the id of their record. The map is replaced only when an ACL changes. */
  readonly acls: ReadonlyMap<Uuid, Acl>;
  /** By id. */
  readonly apiTokens: ReadonlyMap<string, ApiToken>;
  /** The losses that are not dismissed, by `partitionKey` of the topic id. Replaced only when they change. */
  readonly losses: ReadonlyMap<string, PartitionLosses>;
  /** What former leaders have truncated, keyed and replaced like `losses`. */
  readonly discards: ReadonlyMap<string, PartitionDiscards>;
  /** The first unallocated producer id. */
  readonly nextProducerId: number;
  /** The audit log: at most ACTIONS_MAX entries, oldest first. */
  readonly actions: readonly Action[];
}

/** The number of audit log entries that are retained. */
export const ACTIONS_MAX = 1_000;

export const DELETED_TOPICS_MAX = 10_000;

/** The resource that a key identifies. */
export function resourceOf(key: ResourceKey): { readonly resourceType: ResourceType; readonly resourceName: string } {
  const at = key.indexOf(":");
  return { resourceType: key.slice(0, at) as ResourceType, resourceName: key.slice(at + 1) };
}

/** The image before the first record. */
export function emptyImage(clusterId: string): MetadataImage {
  return {
    offset: offset(0),
    epoch: 0,
    clusterId,
    brokers: new Map(),
    topicsById: new Map(),
    topicsByName: new Map(),
    deletedTopics: new Map(),
    deletionsSince: offset(0),
    configs: new Map(),
    features: new Map(),
    clientQuotas: new Map(),
    scramCredentials: new Map(),
    acls: new Map(),
    apiTokens: new Map(),
    losses: new Map(),
    discards: new Map(),
    nextProducerId: 0,
    actions: [],
  };
}

export function partitionOf(
  image: MetadataImage,
  topicId: Uuid,
  partition: PartitionIndex,
): PartitionImage | undefined {
  return image.topicsById.get(topicId)?.partitions.get(partition);
}

/** A key for an entity that does not depend on the order of its components. */
export function quotaKey(entity: QuotaEntity): string {
  const part = (type: QuotaEntityType) => (entity.has(type) ? [type, entity.get(type) ?? null] : []);
  return JSON.stringify([part("user"), part("client-id"), part("ip")]);
}

/** The key of a SCRAM credential in the image. */
export function scramKey(user: string, mechanism: number): string {
  return `${mechanism}:${user}`;
}

/** Whether the user has a password, for either mechanism. */
export function hasScramCredential({ scramCredentials }: MetadataImage, user: string): boolean {
  return scramCredentials.has(scramKey(user, 1)) || scramCredentials.has(scramKey(user, 2));
}

/** The dynamic settings of a resource. */
export function configOf(image: MetadataImage, type: ResourceType, name: string): ReadonlyMap<string, string> {
  return image.configs.get(`${type}:${name}`) ?? NOTHING_SET;
}

const NOTHING_SET: ReadonlyMap<string, string> = new Map();

/** The broker's endpoint for a listener such as CLIENT, PEER or HTTP, if it has one. */
export function endpointOf(broker: BrokerRegistration, listener: string): Endpoint | undefined {
  return broker.endpoints.find((endpoint) => endpoint.name === listener);
}

/** The host and port at which other nodes connect to the broker, for messages. */
export function peerAddressOf(broker: BrokerRegistration): string {
  const { host = "", port = 0 } = endpointOf(broker, PEER_LISTENER) ?? {};
  return `${bracketed(host)}:${port}`;
}

/** Whether the broker may lead partitions and be in an ISR. */
export function isActive(image: MetadataImage, id: NodeId): boolean {
  const broker = image.brokers.get(id);
  return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
}

/** Whether the broker is active and fit, and has no recorded disk fault. */
export function isHealthy(image: MetadataImage, id: NodeId): boolean {
  const broker = image.brokers.get(id);
  return isActive(image, id) && broker?.diskFault === null && isFit(broker.faults);
}

/** Whether the other brokers can take the leaderships and the clients of one that has these faults (HF25, HF27). */
export function isReplaceable(image: MetadataImage, faults: readonly HostFault[]): boolean {
  const active = [...image.brokers.keys()].filter((id) => isActive(image, id));
  const healthyCount = active.filter((id) => isHealthy(image, id)).length;
  const isOnlyInstallation = isFit(faults.filter(({ reason }) => reason !== "installation"));
  return isOnlyInstallation ? 2 * healthyCount >= Math.max(1, active.length) : healthyCount > 0;
}

export const CORDONED_DIRS = "cordoned.log.dirs";

/** Whether the broker accepts no new replicas (KIP-1066). */
export function isCordoned(image: MetadataImage, id: NodeId): boolean {
  return configOf(image, "broker", String(id)).get(CORDONED_DIRS) === "*";
}

/** The brokers that were drained and unregistered (M171). */
export function removedBrokers({ configs, brokers }: MetadataImage): NodeId[] {
  return configs
    .entries()
    .filter(([key, values]) => values.has(CORDONED_DIRS) && /^broker:\d+$/.test(key))
    .map(([key]) => Number(key.slice("broker:".length)))
    .filter((id) => !brokers.has(id))
    .toArray();
}

/** The registered brokers that accept new replicas. */
export function uncordonedBrokers(image: MetadataImage): BrokerRegistration[] {
  return [...image.brokers.values()].filter(({ id }) => !isCordoned(image, id));
}

/** Whether eligible leader replicas (KIP-966) are on in this cluster. */
export function elrEnabled(image: MetadataImage): boolean {
  return (image.features.get("eligible.leader.replicas.version") ?? 0) >= 1;
}
