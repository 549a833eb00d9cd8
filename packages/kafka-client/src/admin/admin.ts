/**
 * The admin client. It keeps no state, so one can be created for every request. Methods retry for up to ten seconds and
 * then throw a `KafkaError`. Those marked "best effort" send one request per broker and omit what got no response.
 */
import type { Acl, AclFilter, ClientIdentity, NodeId, TopicPartition, Uuid } from "@vitrine/core";
import type { TopicDiscards, TopicInfo, TopicLosses } from "@vitrine/kafka-client/engine";
import type { ProducerFilter } from "@vitrine/protocol/types";
import { anyBroker, awaitMetadata, type ChangeOptions } from "../requests/admin-call.ts";
import { fail, failureOf } from "../failure.ts";
import { listOffsets, type OffsetsQuery } from "../read/list-offsets.ts";
import { type LeaderQuery, offsetsOfLeader } from "../read/offsets-of-leader.ts";
import * as acls from "./acls.ts";
import { apiVersions } from "./api-versions.ts";
import * as clients from "./clients.ts";
import * as configs from "./configs.ts";
import { GroupAdmin } from "./group-admin.ts";
import * as groups from "./groups.ts";
import * as logs from "./logs.ts";
import * as losses from "./losses.ts";
import * as replicas from "./replicas.ts";
import * as topics from "./topics.ts";
import * as transactions from "./transactions.ts";

type Validation = Pick<ChangeOptions, "validateOnly">;

export class Admin extends GroupAdmin {
  /**
   * Waits up to five seconds until the metadata, or that of the named topics, shows a change. Returns whether it does.
   */
  awaitMetadata(isVisible: () => boolean, names: readonly string[] | null = null) {
    return awaitMetadata(this.engine, isVisible, names);
  }

  /** Call it before planning a change from metadata, which may lack a change made through another process. */
  async reloadMetadata(names: readonly string[] | null = null): Promise<void> {
    const { engine } = this;
    if (!(await engine.reloadMetadata(names))) {
      const message = engine.outage()?.reason ?? "the cluster's current metadata did not arrive in time; retry shortly";
      fail(failureOf("BROKER_NOT_AVAILABLE", message, { retriable: true }));
    }
    // This broker describes configs, users and ACLs.
    const source = anyBroker(engine);
    if (source !== null && source !== "self" && source.node !== engine.controllerId())
      await engine.membership?.awaitBroker(source.node);
  }

  /** Waits briefly until every broker has the committed changes. On Apache Kafka, only `topic` can be checked. */
  async awaitPropagation(topic?: topics.ExpectedTopic): Promise<void> {
    const { engine } = this;
    if (!engine.extensions.has("applied-metadata")) return topic && topics.awaitOnAllBrokers(engine, topic);
    await engine.reloadMetadata(null);
    const brokers = engine.brokers().filter(({ fenced }) => !fenced);
    await Promise.all(brokers.map(async ({ id }) => engine.membership?.awaitBroker(id)));
  }

  /** Where metadata is cached, waits briefly until every broker lists a change, so that no refresh can undo it. */
  async awaitCachedTopic(topic: topics.ExpectedTopic): Promise<void> {
    if (this.engine.cache !== null) await topics.awaitOnAllBrokers(this.engine, topic);
  }

  /** Includes brokers that are down. Before Kafka 4.0, only the replicas of all topics reveal those. */
  async brokerCount(): Promise<number> {
    await this.engine.loadTopics(null);
    return this.engine.brokers().filter(({ cordoned }) => !cordoned).length;
  }

  /** One request to one broker. `usable` is the newest version of an API that `protocol` defines too. */
  apiVersions(node: NodeId, timeoutMs: number) {
    return apiVersions(this.engine, node, timeoutMs);
  }

  /** The eligible leader replicas (KIP-966) by partition. Empty if the brokers are too old to report them. */
  eligibleLeaders(topic: string) {
    return topics.eligibleLeaders(this.engine, topic);
  }

  /**
   * A broker's current error code for the topic, bypassing the cached metadata. "NONE" means that it exists. With
   * `allowAutoCreation`, a broker with `auto.create.topics.enable` starts to create a missing topic.
   */
  topicError(name: string, { allowAutoCreation = false } = {}) {
    return topics.topicError(this.engine, name, allowAutoCreation);
  }

  /** Waits up to five seconds for every partition to have a leader. False if the topic already exists. */
  createTopic(spec: topics.TopicSpec, options: Validation = {}) {
    return topics.createTopic(this.engine, spec, options);
  }

  /** Like `createTopic`, but a topic in the metadata counts as existing if the controller cannot be asked. */
  createTopicIfMissing(spec: topics.TopicSpec, options: Validation = {}) {
    return topics.createTopicIfMissing(this.engine, spec, options);
  }

  /** Returns the topic, and creates it if necessary. An existing topic is not compared with `spec`. */
  ensureTopic(spec: topics.TopicSpec) {
    return topics.ensureTopic(this.engine, spec);
  }

  /** Makes one attempt to create a topic with the cluster's defaults. True if it exists; false if a retry may help. */
  autoCreateTopic(name: string, timeoutMs: number, configs: Readonly<Record<string, string>> = {}) {
    return topics.autoCreateTopic(this.engine, name, timeoutMs, configs);
  }

  /** Increases the partition count to `count`. */
  createPartitions(topic: string, count: number, options: ChangeOptions = {}) {
    return topics.createPartitions(this.engine, topic, count, options);
  }

  /** False if the topic did not exist, and no attempt can have deleted it. */
  deleteTopic(name: string, options: topics.DeleteTopicOptions = {}) {
    return topics.deleteTopic(this.engine, name, options);
  }

  deleteTopicsById(topicIds: readonly Uuid[], options: topics.DeleteTopicOptions = {}) {
    return topics.deleteTopicsById(this.engine, topicIds, options);
  }

  describeConfigs(resource: configs.ConfigResource, options: configs.DescribeConfigsOptions = {}) {
    return configs.describeConfigs(this.engine, resource, options);
  }

  /** The configs of many groups in one request, by group id. Omits the groups that the caller may not describe. */
  describeGroupConfigs(groupIds: readonly string[], names: readonly string[]) {
    return configs.describeGroupConfigs(this.engine, groupIds, names);
  }

  /** These configs of any one broker, by name. Best effort. */
  brokerConfigs(names: readonly string[]) {
    return configs.brokerConfigs(this.engine, names);
  }

  listConfigResources(types: readonly configs.ConfigResource["type"][]) {
    return configs.listConfigResources(this.engine, types);
  }

  /** Changes several resources in one request to the controller, without waiting for the metadata. */
  alterConfigs(alterations: readonly configs.ConfigAlteration[], options: Validation = {}) {
    return configs.alterConfigs(this.engine, alterations, options);
  }

  /** Waits up to five seconds for the metadata to show the changes. */
  alterTopicConfigs(topic: string, changes: configs.ConfigChanges, options: Validation = {}) {
    return configs.alterTopicConfigs(this.engine, topic, changes, options);
  }

  /** On an attached cluster, sends one request to the broker, and returns false if it did not respond. */
  alterBrokerConfigs(node: NodeId, changes: configs.ConfigChanges, errorPrefix: string) {
    return configs.alterBrokerConfigs(this.engine, node, changes, errorPrefix);
  }

  /** Sets the given configs and removes all other overrides of these resources. */
  replaceConfigs(replacements: readonly configs.ConfigReplacement[]) {
    return configs.replaceConfigs(this.engine, replacements);
  }

  /** The offset or the error of each requested partition, by number. Never retries. */
  listOffsets(topic: TopicInfo, query: OffsetsQuery) {
    return listOffsets(this.engine, topic, query);
  }

  /** The same for partitions of any topics that one broker leads, by `partitionKey`. */
  listLeaderOffsets(query: LeaderQuery) {
    return offsetsOfLeader(this.engine, query);
  }

  /** Deletes the records below `offset`, which may be `LATEST`. Returns the new log start offset. */
  deleteRecords(partition: TopicPartition, offset: number, options: logs.DeleteRecordsOptions = {}) {
    return logs.deleteRecords(this.engine, partition, offset, options);
  }

  deleteRecordsOfAll(ends: readonly logs.PartitionEnd[]) {
    return logs.deleteRecordsOfAll(this.engine, ends);
  }

  /**
   * Vitrine only. Gives up damaged offsets that have no good copy; with `force`, even if a stopped replica may have
   * one.
   */
  acceptLoss(partition: TopicPartition, { force }: { readonly force: boolean }) {
    return logs.acceptLoss(this.engine, partition, force);
  }

  /**
   * Vitrine only. Elects the most complete replica of a partition that a set-aside file keeps offline; with `force`,
   * even if a replica's broker is down. Returns the losses that the controller reports within five seconds.
   */
  acceptOfflineLoss(partition: TopicPartition, { force }: { readonly force: boolean }) {
    return losses.acceptOfflineLoss(this.engine, partition, force);
  }

  /** Vitrine only. The caller must have been authorized. Waits up to five seconds for the metadata to show it. */
  dismissLosses(of: TopicLosses) {
    return losses.dismissLosses(this.engine, of);
  }

  /** Vitrine only: like `dismissLosses`, for the records that former leaders have truncated. */
  dismissDiscards(of: TopicDiscards) {
    return losses.dismissDiscards(this.engine, of);
  }

  /** Where one leader epoch per partition ends, according to the leader `node`. Best effort. */
  epochEnds(node: NodeId, topic: string, epochs: ReadonlyMap<number, number>) {
    return logs.epochEnds(this.engine, node, topic, epochs);
  }

  /** With null for `partitions`, all replicas are listed. Returns null if the broker did not respond. */
  describeLogDirs(node: NodeId, partitions: readonly TopicPartition[] | null, timeoutMs: number) {
    return logs.describeLogDirs(this.engine, node, partitions, timeoutMs);
  }

  /** What retention would delete at once after these changes. Best effort; Apache Kafka reports nothing. */
  previewRetention(topic: TopicInfo, changes: configs.ConfigChanges) {
    return logs.previewRetention(this.engine, topic, changes);
  }

  /** Where the owners' fetching connections, and their group, began to fetch. Both are null from Apache Kafka. */
  fetchStarts(topic: TopicInfo, query: logs.FetchStartsQuery) {
    return logs.fetchStarts(this.engine, topic, query);
  }

  /** What one Vitrine broker remembers about a group's consumers. Null from Apache Kafka, or without a response. */
  groupEvidence(node: NodeId, group: string, members: readonly ClientIdentity[]) {
    return groups.groupEvidence(this.engine, node, group, members);
  }

  /** The offset ranges that may contain a key, from the key index of Vitrine's brokers. Never retries. */
  locateKey(topic: TopicInfo, queries: readonly logs.KeyQuery[]) {
    return logs.locateKey(this.engine, topic, queries);
  }

  /** By partition, the keys' records in each of the first ranges. The other ranges, possibly all, need a fetch. */
  readKeys(topic: TopicInfo, reads: ReadonlyMap<number, logs.KeyRead>) {
    return logs.readKeys(this.engine, topic, reads);
  }

  /** Makes the first replica the leader. Fails if elections are needed and none is possible. */
  electPreferredLeaders(of: Iterable<TopicInfo>, options: replicas.ElectionOptions = {}) {
    return replicas.electPreferredLeaders(this.engine, of, options);
  }

  /** The reassignments in progress, ordered by topic. */
  listReassignments() {
    return replicas.listReassignments(this.engine);
  }

  /** Starts or cancels reassignments, without waiting for them to complete. */
  alterReassignments(targets: readonly replicas.ReassignmentTarget[]) {
    return replicas.alterReassignments(this.engine, targets);
  }

  /** Waits up to five seconds for the metadata to show it. */
  unregisterBroker(id: NodeId) {
    return replicas.unregisterBroker(this.engine, id);
  }

  /** Null if no controller responded, or the one that did is no longer the leader. */
  describeQuorum(timeoutMs: number) {
    return replicas.describeQuorum(this.engine, timeoutMs);
  }

  /** Best effort: the transactional ids of the brokers in `unavailable` are missing. */
  listTransactions(filters: transactions.TransactionFilters = {}, timeoutMs?: number) {
    return transactions.listTransactions(this.engine, filters, timeoutMs);
  }

  /** Best effort, in any order. */
  describeTransactions(listed: readonly transactions.ListedTransaction[]) {
    return transactions.describeTransactions(this.engine, listed);
  }

  describeTransaction(transactionalId: string) {
    return transactions.describeTransaction(this.engine, transactionalId);
  }

  /** The coordinator of each transactional id. Best effort. */
  findTransactionCoordinators(transactionalIds: readonly string[]) {
    return transactions.findTransactionCoordinators(this.engine, transactionalIds);
  }

  /** Raises the producer epoch of a transactional id, which aborts its open transaction. */
  fenceProducer(transactionalId: string, transactionTimeoutMs: number) {
    return transactions.fenceProducer(this.engine, transactionalId, transactionTimeoutMs);
  }

  /** The producers that each partition's leader knows, by `partitionKey`. Best effort. */
  describeProducers(partitions: readonly TopicPartition[], timeoutMs: number, filter?: ProducerFilter) {
    return transactions.describeProducers(this.engine, partitions, timeoutMs, filter);
  }

  /** Writes an abort marker to one partition, bypassing the coordinator. Only for hanging transactions. */
  abortTransaction(partition: TopicPartition, producer: transactions.ProducerState) {
    return transactions.abortTransaction(this.engine, partition, producer);
  }

  listClientQuotas() {
    return clients.listClientQuotas(this.engine);
  }

  alterClientQuotas(alterations: readonly clients.QuotaAlteration[]) {
    return clients.alterClientQuotas(this.engine, alterations);
  }

  deleteClientQuotas(quotas: readonly clients.ClientQuota[]) {
    return clients.deleteClientQuotas(this.engine, quotas);
  }

  describeAcls(filter: AclFilter = {}) {
    return acls.describeAcls(this.engine, filter);
  }

  createAcls(created: readonly Acl[]) {
    return acls.createAcls(this.engine, created);
  }

  /** Returns the deleted ACLs. */
  deleteAcls(filters: readonly AclFilter[]) {
    return acls.deleteAcls(this.engine, filters);
  }

  /** Sets passwords. A request can change one mechanism per user. */
  upsertScramCredentials(upsertions: readonly clients.ScramUpsertion[]) {
    return clients.upsertScramCredentials(this.engine, upsertions);
  }

  listScramCredentials() {
    return clients.listScramCredentials(this.engine);
  }

  deleteScramCredentials(credentials: readonly clients.ScramCredential[]) {
    return clients.deleteScramCredentials(this.engine, credentials);
  }
}
