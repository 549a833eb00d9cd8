/** Finds out what Kafka lets one user do, with requests that need no permission to describe ACLs. */
import { ACL_OPERATION_CODES, errorCode, type ErrorName, type NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type ApiKeyNumber,
  newDescribeClusterRequest,
  newDescribeGroupsRequest,
  newDescribeTransactionsRequest,
  newListGroupsRequest,
  newListTransactionsRequest,
  newMetadataRequest,
  newMetadataRequestMetadataRequestTopic,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { type Access, HIDDEN, type NamedType, UNREPORTED } from "./kafka-access.ts";

export interface AccessReader {
  /** The cluster and every resource that Kafka lists for the user; null if no broker responds. */
  list(): Promise<Access | null>;
  /** The authorized operations on resources that may not exist. A name is omitted if the response is inconclusive. */
  probe(type: NamedType, names: readonly string[]): Promise<ReadonlyMap<string, number>>;
}

type Entry = readonly [name: string, operations: number];

const REQUEST_MS = 5_000;
/** Shorter, because a broker that does not respond delays the whole round. Its groups are then probed by name. */
const LISTING_MS = 2_000;
const DESCRIBE = 1 << ACL_OPERATION_CODES.DESCRIBE;

const codes = (...names: ErrorName[]): ReadonlySet<number> => new Set(names.map(errorCode));
const DENIALS = codes(
  "TOPIC_AUTHORIZATION_FAILED",
  "GROUP_AUTHORIZATION_FAILED",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
);
/** Brokers check DESCRIBE first, so these prove it, even from a broker that is not the coordinator. */
const AFTER_AUTHORIZATION = codes(
  "NONE",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "LEADER_NOT_AVAILABLE",
  "GROUP_ID_NOT_FOUND",
  "TRANSACTIONAL_ID_NOT_FOUND",
  "NOT_COORDINATOR",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
);

export class KafkaAccessReader implements AccessReader {
  readonly #engine: Engine;
  #lastResponder: NodeId | null = null;

  /** `engine` is authenticated as the user. */
  constructor(engine: Engine) {
    this.#engine = engine;
  }

  async list(): Promise<Access | null> {
    const brokers = this.#brokers();
    const [topics, cluster, groups, transactions] = await Promise.all([
      this.#topics(null),
      this.#cluster(),
      Promise.all(brokers.map((node) => this.#groupsOf(node))),
      Promise.all(brokers.map((node) => this.#transactionsOf(node))),
    ]);
    if (topics === null || cluster === null) return null;
    return {
      cluster,
      TOPIC: new Map(topics),
      GROUP: new Map(groups.flat()),
      TRANSACTIONAL_ID: new Map(transactions.flat()),
    };
  }

  async probe(type: NamedType, names: readonly string[]): Promise<ReadonlyMap<string, number>> {
    if (type === "TOPIC") return new Map(await this.#topics(names));
    if (type === "GROUP") return new Map(await this.#groups(names, this.#brokers()));
    const request = newDescribeTransactionsRequest({ transactionalIds: [...names] });
    const response = await this.#send(ApiKey.DescribeTransactions, request, this.#brokers());
    return new Map(response?.transactionStates.flatMap((one) => entryOf(one.transactionalId, one.errorCode)));
  }

  async #topics(names: readonly string[] | null): Promise<Entry[] | null> {
    const request = newMetadataRequest({
      topics: names?.map((name) => newMetadataRequestMetadataRequestTopic({ name })) ?? null,
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    });
    const response = await this.#send(ApiKey.Metadata, request, this.#brokers());
    return response?.topics.flatMap((one) => entryOf(one.name, one.errorCode, one.topicAuthorizedOperations)) ?? null;
  }

  /** Brokers before Kafka 2.8 have no DescribeCluster, and report the operations in Metadata. */
  async #cluster(): Promise<number | null> {
    const requested = { includeClusterAuthorizedOperations: true };
    const metadata = newMetadataRequest({ topics: [], allowAutoTopicCreation: false, ...requested });
    const response =
      (await this.#send(ApiKey.DescribeCluster, newDescribeClusterRequest(requested), this.#brokers())) ??
      (await this.#send(ApiKey.Metadata, metadata, this.#brokers()));
    // These guard cached state that Kafka does not check again, so unreported operations count as denied.
    return response && response.clusterAuthorizedOperations & ~UNREPORTED;
  }

  /** With DESCRIBE on the cluster, ListGroups also returns groups that the user may not describe. */
  async #groupsOf(node: NodeId): Promise<Entry[]> {
    const listed = await this.#send(ApiKey.ListGroups, newListGroupsRequest(), [node], LISTING_MS);
    const names = listed?.groups.map(({ groupId }) => groupId) ?? [];
    return names.length === 0 ? [] : this.#groups(names, [node]);
  }

  async #groups(names: readonly string[], brokers: readonly NodeId[]): Promise<Entry[]> {
    const request = newDescribeGroupsRequest({ groups: [...names], includeAuthorizedOperations: true });
    const response = await this.#send(ApiKey.DescribeGroups, request, brokers);
    return response?.groups.flatMap((one) => entryOf(one.groupId, one.errorCode, one.authorizedOperations)) ?? [];
  }

  async #transactionsOf(node: NodeId): Promise<Entry[]> {
    const listed = await this.#send(ApiKey.ListTransactions, newListTransactionsRequest(), [node], LISTING_MS);
    return listed?.transactionStates.flatMap(({ transactionalId }) => entryOf(transactionalId, 0)) ?? [];
  }

  /** The live brokers, starting with the most recent one to respond. */
  #brokers(): NodeId[] {
    const live = this.#engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [id]));
    return live.toSorted((a, b) => Number(b === this.#lastResponder) - Number(a === this.#lastResponder));
  }

  async #send<K extends ApiKeyNumber>(
    apiKey: K,
    body: RequestOf<K>,
    brokers: readonly NodeId[],
    timeoutMs = REQUEST_MS,
  ): Promise<ResponseOf<K> | null> {
    for (const node of brokers) {
      const result = await this.#engine.call(apiKey, body, { to: { node }, timeoutMs });
      if (!result.ok) continue;
      this.#lastResponder = node;
      return result.body;
    }
    return null;
  }
}

function entryOf(name: string | null, error: number, reported = UNREPORTED): Entry[] {
  if (name === null) return [];
  if (DENIALS.has(error)) return [[name, HIDDEN]];
  return AFTER_AUTHORIZATION.has(error) ? [[name, (reported || UNREPORTED) | DESCRIBE]] : [];
}
