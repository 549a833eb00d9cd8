/**
 * A mutable copy of an image. Each map is copied on its first write, and the touched entries are recorded for the
 * delta.
 */
import type { Acl, Action, ApiToken, NodeId, Offset, PartitionIndex, Uuid } from "@vitrine/core";
import { invariant, partitionKey } from "@vitrine/core";
import { AUTOMATIC_FEATURES } from "../features.ts";
import type {
  BrokerRegistration,
  ClientQuota,
  MetadataImage,
  QuotaEntity,
  ResourceKey,
  ResourceType,
  ScramCredential,
  TopicImage,
} from "./image.ts";
import { ACTIONS_MAX, DELETED_TOPICS_MAX, quotaKey, scramKey } from "./image.ts";
import { type PartitionImage, PartitionMap } from "./partition-map.ts";
import type { PartitionDiscards } from "../record-discards.ts";
import type { PartitionLosses } from "../record-losses.ts";

interface TopicDraft extends TopicImage {
  readonly partitions: PartitionMap;
}

/** The entries that records have written. Their values may still be unchanged. */
export interface Touched {
  readonly brokers: ReadonlySet<NodeId>;
  readonly partitions: ReadonlyMap<Uuid, ReadonlySet<PartitionIndex>>;
  readonly configs: ReadonlySet<ResourceKey>;
}

export class ImageDraft {
  readonly #base: MetadataImage;
  #brokers: Map<NodeId, BrokerRegistration> | null = null;
  #topicsById: Map<Uuid, TopicImage> | null = null;
  #topicsByName: Map<string, TopicImage> | null = null;
  #deletedTopics: Map<Uuid, string> | null = null;
  #deletionsSince: Offset | null = null;
  #configs: Map<ResourceKey, ReadonlyMap<string, string>> | null = null;
  #features: Map<string, number> | null = null;
  #clientQuotas: Map<string, ClientQuota> | null = null;
  #scramCredentials: Map<string, ScramCredential> | null = null;
  #acls: Map<Uuid, Acl> | null = null;
  #apiTokens: Map<string, ApiToken> | null = null;
  #losses: Map<string, PartitionLosses> | null = null;
  #discards: Map<string, PartitionDiscards> | null = null;
  #nextProducerId: number;
  #actions: Action[] | null = null;
  readonly #topicDrafts = new Map<Uuid, TopicDraft>();
  readonly #touchedBrokers = new Set<NodeId>();
  readonly #touchedPartitions = new Map<Uuid, Set<PartitionIndex>>();
  readonly #touchedConfigs = new Set<ResourceKey>();

  constructor(base: MetadataImage) {
    this.#base = base;
    this.#nextProducerId = base.nextProducerId;
  }

  get touched(): Touched {
    return { brokers: this.#touchedBrokers, partitions: this.#touchedPartitions, configs: this.#touchedConfigs };
  }

  finish(position: Pick<MetadataImage, "offset" | "epoch">): MetadataImage {
    return {
      offset: position.offset,
      epoch: position.epoch,
      clusterId: this.#base.clusterId,
      brokers: this.#brokers ?? this.#base.brokers,
      topicsById: this.#topicsById ?? this.#base.topicsById,
      topicsByName: this.#topicsByName ?? this.#base.topicsByName,
      deletedTopics: this.#deletedTopics ?? this.#base.deletedTopics,
      deletionsSince: this.#deletionsSince ?? this.#base.deletionsSince,
      configs: this.#configs ?? this.#base.configs,
      features: this.#features ?? this.#base.features,
      clientQuotas: this.#clientQuotas ?? this.#base.clientQuotas,
      scramCredentials: this.#scramCredentials ?? this.#base.scramCredentials,
      acls: this.#acls ?? this.#base.acls,
      apiTokens: this.#apiTokens ?? this.#base.apiTokens,
      losses: this.#losses ?? this.#base.losses,
      discards: this.#discards ?? this.#base.discards,
      nextProducerId: this.#nextProducerId,
      actions: this.#actions ?? this.#base.actions,
    };
  }

  broker(id: NodeId): BrokerRegistration | undefined {
    return (this.#brokers ?? this.#base.brokers).get(id);
  }

  setBroker(broker: BrokerRegistration): void {
    this.#touchedBrokers.add(broker.id);
    this.#brokers ??= new Map(this.#base.brokers);
    this.#brokers.set(broker.id, broker);
  }

  removeBroker(id: NodeId): void {
    this.#touchedBrokers.add(id);
    this.#brokers ??= new Map(this.#base.brokers);
    this.#brokers.delete(id);
  }

  addTopic(id: Uuid, name: string): void {
    invariant(!this.#topics().has(id), `topic id ${id} already exists`);
    invariant(!(this.#topicsByName ?? this.#base.topicsByName).has(name), `topic ${name} already exists`);
    this.#touch(id);
    this.#putTopic({ id, name, partitions: new PartitionMap() });
  }

  removeTopic(id: Uuid): void {
    const topic = this.#topics().get(id);
    invariant(topic, `cannot remove unknown topic id ${id}`);
    const touched = this.#touch(id);
    for (const partition of topic.partitions.keys()) touched.add(partition);
    this.#topicDrafts.delete(id);
    this.#topicsById ??= new Map(this.#base.topicsById);
    this.#topicsByName ??= new Map(this.#base.topicsByName);
    this.#topicsById.delete(id);
    this.#topicsByName.delete(topic.name);
    this.setConfigs("topic", topic.name, null);
    this.removeLosses(id);
    this.removeDiscards(id);
    const deleted = (this.#deletedTopics ??= new Map(this.#base.deletedTopics));
    deleted.set(id, topic.name);
    if (deleted.size > DELETED_TOPICS_MAX) deleted.delete(deleted.keys().next().value!);
  }

  setDeletions(since: Offset, topics: Iterable<readonly [Uuid, string]>): void {
    this.#deletionsSince = since;
    this.#deletedTopics = new Map(topics);
  }

  topicByName(name: string): TopicImage | undefined {
    return (this.#topicsByName ?? this.#base.topicsByName).get(name);
  }

  partition(topicId: Uuid, partition: PartitionIndex): PartitionImage | undefined {
    return this.#topics().get(topicId)?.partitions.get(partition);
  }

  /** The caller may update each partition during the iteration. */
  *ledBy(leader: NodeId): Iterable<readonly [Uuid, PartitionIndex, PartitionImage]> {
    for (const topic of this.#topics().values())
      for (const [index, partition] of topic.partitions)
        if (partition.leader === leader) yield [topic.id, index, partition];
  }

  setPartition(topicId: Uuid, index: PartitionIndex, partition: PartitionImage): void {
    this.#touch(topicId).add(index);
    this.#topicDraft(topicId).partitions.set(index, partition);
  }

  setConfig(type: ResourceType, resourceName: string, name: string, value: string | null): void {
    const key: ResourceKey = `${type}:${resourceName}`;
    const configs = new Map((this.#configs ?? this.#base.configs).get(key));
    if (value === null) configs.delete(name);
    else configs.set(name, value);
    this.setConfigs(type, resourceName, configs.size === 0 ? null : configs);
  }

  setConfigs(type: ResourceType, resourceName: string, configs: ReadonlyMap<string, string> | null): void {
    const key: ResourceKey = `${type}:${resourceName}`;
    if (configs === null && !(this.#configs ?? this.#base.configs).has(key)) return;
    this.#touchedConfigs.add(key);
    this.#configs ??= new Map(this.#base.configs);
    if (configs === null) this.#configs.delete(key);
    else this.#configs.set(key, configs);
  }

  setFeature(name: string, level: number): void {
    this.#features ??= new Map(this.#base.features);
    if (level === 0 && !AUTOMATIC_FEATURES.has(name)) this.#features.delete(name);
    else this.#features.set(name, level);
  }

  /** null removes the value. An entity without values is removed too. */
  setClientQuota(entity: QuotaEntity, key: string, value: number | null): void {
    this.#clientQuotas ??= new Map(this.#base.clientQuotas);
    const at = quotaKey(entity);
    const values = new Map(this.#clientQuotas.get(at)?.values);
    if (value === null) values.delete(key);
    else values.set(key, value);
    if (values.size === 0) this.#clientQuotas.delete(at);
    else this.#clientQuotas.set(at, { entity, values });
  }

  setScramCredential(credential: ScramCredential): void {
    this.#scramCredentials ??= new Map(this.#base.scramCredentials);
    this.#scramCredentials.set(scramKey(credential.user, credential.mechanism), credential);
  }

  removeScramCredential(user: string, mechanism: number): void {
    this.#scramCredentials ??= new Map(this.#base.scramCredentials);
    this.#scramCredentials.delete(scramKey(user, mechanism));
  }

  hasAcl(id: Uuid): boolean {
    return (this.#acls ?? this.#base.acls).has(id);
  }

  /** null removes the ACL. */
  setAcl(id: Uuid, acl: Acl | null): void {
    this.#acls ??= new Map(this.#base.acls);
    if (acl === null) this.#acls.delete(id);
    else this.#acls.set(id, acl);
  }

  /** null removes the token. */
  setApiToken(id: string, token: ApiToken | null): void {
    this.#apiTokens ??= new Map(this.#base.apiTokens);
    if (token === null) this.#apiTokens.delete(id);
    else this.#apiTokens.set(id, token);
  }

  setLosses(entry: PartitionLosses): void {
    this.#losses ??= new Map(this.#base.losses);
    this.#losses.set(partitionKey(entry.topicId, entry.partition), entry);
  }

  removeLosses(topicId: Uuid): void {
    for (const [key, entry] of this.#losses ?? this.#base.losses)
      if (entry.topicId === topicId) (this.#losses ??= new Map(this.#base.losses)).delete(key);
  }

  setDiscards(entry: PartitionDiscards): void {
    this.#discards ??= new Map(this.#base.discards);
    const key = partitionKey(entry.topicId, entry.partition);
    if (entry.discards.length === 0) this.#discards.delete(key);
    else this.#discards.set(key, entry);
  }

  removeDiscards(topicId: Uuid): void {
    for (const entry of (this.#discards ?? this.#base.discards).values())
      if (entry.topicId === topicId) this.setDiscards({ ...entry, discards: [] });
  }

  setNextProducerId(next: number): void {
    this.#nextProducerId = next;
  }

  addAction(action: Action): void {
    this.#actions ??= [...this.#base.actions];
    this.#actions.push(action);
    if (this.#actions.length <= ACTIONS_MAX) return;
    // Any user can add entries by creating API tokens, and must not be able to erase the log that way (M85).
    const own = this.#actions.filter(({ by }) => by.principal === action.by.principal);
    this.#actions.splice(own.length > ACTIONS_MAX / 2 ? this.#actions.indexOf(own[0]!) : 0, 1);
  }

  #topics(): ReadonlyMap<Uuid, TopicImage> {
    return this.#topicsById ?? this.#base.topicsById;
  }

  #touch(topicId: Uuid): Set<PartitionIndex> {
    return this.#touchedPartitions.getOrInsertComputed(topicId, () => new Set());
  }

  #topicDraft(id: Uuid): TopicDraft {
    const known = this.#topicDrafts.get(id);
    if (known) return known;
    const topic = this.#topics().get(id);
    invariant(topic, `cannot change the partitions of unknown topic id ${id}`);
    return this.#putTopic({ id, name: topic.name, partitions: new PartitionMap(topic.partitions) });
  }

  #putTopic(topic: TopicDraft): TopicDraft {
    this.#topicDrafts.set(topic.id, topic);
    this.#topicsById ??= new Map(this.#base.topicsById);
    this.#topicsByName ??= new Map(this.#base.topicsByName);
    this.#topicsById.set(topic.id, topic);
    this.#topicsByName.set(topic.name, topic);
    return topic;
  }
}
