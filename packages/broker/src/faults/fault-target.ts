/** A Kafka request as fault rules see it: what they select it by, and which of its items an error fails (FI3). */
import { errorCode, type ErrorName, type FaultRule, type FaultSubject, injectedMessage } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import * as wire from "@vitrine/protocol/types";
import type { FetchSpec } from "@vitrine/replication";
import { versionOf } from "../handlers/request-version.ts";
import type { ApiRequest } from "../ports.ts";

const { ApiKey } = wire;

/** The errors about one item, such as a partition. Any other, such as NOT_COORDINATOR, concerns the whole request. */
const ITEM_ERROR = /TOPIC|LEADER|REPLICA|ELECTION|REASSIGNMENT|RECORD|RESOURCE|STORAGE|OFFSET_METADATA|UNSTABLE_OFFSET/;
/** These requests gained a top-level code for a few errors, and clients expect all others in the items. */
const TOP_LEVEL_ERRORS: ReadonlyMap<number, RegExp> = new Map([
  [ApiKey.Fetch, /FETCH_SESSION/],
  [ApiKey.Metadata, /REBOOTSTRAP_REQUIRED/],
  [ApiKey.AddPartitionsToTxn, /CLUSTER_AUTHORIZATION_FAILED/],
]);
/** Served even if every item fails: for the silence of acks=0, the list of brokers, and the session's epoch. */
const ALWAYS_SERVED: ReadonlySet<number> = new Set([ApiKey.Produce, ApiKey.Metadata, ApiKey.ShareAcknowledge]);
/** The first versions that know PRODUCER_FENCED. Kafka sends older clients INVALID_PRODUCER_EPOCH instead (KIP-588). */
const FENCED_SINCE: ReadonlyMap<number, number> = new Map([
  [ApiKey.InitProducerId, 4],
  [ApiKey.AddPartitionsToTxn, 2],
  [ApiKey.AddOffsetsToTxn, 2],
  [ApiKey.EndTxn, 2],
]);
const TRANSACTION_KEY_TYPE = 1;
const TOPIC_RESOURCE = 2;
const GROUP_RESOURCE = 32;
const LEAVING_EPOCH = -1;

export class FaultTarget {
  readonly #request: ApiRequest;
  readonly #items: wire.RequestItems;
  readonly #listed: ReturnType<wire.RequestItems["list"]>;

  constructor(request: ApiRequest, { topicsById }: Pick<MetadataImage, "topicsById">) {
    const { apiKey, body } = request;
    this.#request = request;
    this.#items = new wire.RequestItems(apiKey, versionOf(request), body, (id) => topicsById.get(id)?.name ?? id);
    this.#listed = this.#items.list().map((keys) => this.#withTypedKey(keys));
  }

  subject(broker: number): FaultSubject {
    const { apiKey, clientId } = this.#request;
    const { levels } = this.#items;
    const innermost = this.#listed.filter(({ depth, topic }) => depth === levels.length - 1 && topic !== undefined);
    const topics = Array.from(
      Map.groupBy(innermost, ({ topic }) => topic!),
      ([name, all]) => ({ name, partitions: "partition" in all[0]! ? all.map(({ partition }) => partition!) : null }),
    );
    const listsTopics = levels.some(({ request }) => "topic" in request.keys || "topicId" in request.keys);
    const needsTopic = listsTopics && (levels[0]!.fail === null || TOP_LEVEL_ERRORS.has(apiKey));
    return {
      request: wire.apiName(apiKey),
      via: "kafka",
      clientId,
      broker,
      groups: this.#listed.flatMap(({ group }) => group ?? []),
      transactionalIds: this.#listed.flatMap(({ transactionalId }) => transactionalId ?? []),
      ...((needsTopic || topics.length > 0) && { topics }),
      ...(listsTopics && this.#listed.some(({ wantsAll }) => wantsAll) && { topics: null }),
    };
  }

  /** What is still served: the request without the items that fail, or null for nothing. */
  rest(rule: FaultRule): object | null {
    const { apiKey, body } = this.#request;
    const failure = this.#failureOf(rule);
    const rest = this.#items.without(failure);
    if (rest !== null || failure.depth === 0 || !ALWAYS_SERVED.has(apiKey)) return rest;
    return { ...(body as object), [this.#items.levels[1]!.request.lists[0]!]: [] };
  }

  /** `served` is the response to the rest, or to the whole request. "close": no field can carry the error. */
  fail(rule: FaultRule, served: object | null): object | "close" {
    const failure = this.#failureOf(rule);
    return this.#items.levels[failure.depth]!.fail === null ? "close" : this.#items.respond(failure, served);
  }

  /** The requests that remove the selected members from their groups. LeaveGroup serves both consumer protocols. */
  evictions(rule: FaultRule): ApiRequest[] {
    const { apiKey, clientId } = this.#request;
    return this.#listed.flatMap(({ group: groupId, memberId, topic }): ApiRequest[] => {
      if (!groupId || !memberId || topic !== undefined || (rule.group ?? groupId) !== groupId) return [];
      if (wire.apiName(apiKey).startsWith("Share")) {
        const body = wire.newShareGroupHeartbeatRequest({ groupId, memberId, memberEpoch: LEAVING_EPOCH });
        return [{ apiKey: ApiKey.ShareGroupHeartbeat, apiVersion: 1, clientId, body }];
      }
      const members = [{ memberId, groupInstanceId: null, reason: injectedMessage(rule) }];
      const body = wire.newLeaveGroupRequest({ groupId, members });
      return [{ apiKey: ApiKey.LeaveGroup, apiVersion: 5, clientId, body }];
    });
  }

  #failureOf(rule: FaultRule): wire.ItemFailure {
    const { apiKey } = this.#request;
    const isTooOld = rule.error === "PRODUCER_FENCED" && versionOf(this.#request) < (FENCED_SINCE.get(apiKey) ?? 0);
    const name = isTooOld ? "INVALID_PRODUCER_EPOCH" : rule.error!;
    const error = { errorCode: errorCode(name), errorMessage: injectedMessage(rule) };
    const isAtomic = apiKey === ApiKey.AddPartitionsToTxn;
    const others = isAtomic ? { ...error, errorCode: errorCode("OPERATION_NOT_ATTEMPTED") } : null;
    const depth = this.#depthOf(name);
    const errorOf = (item: wire.ItemKeys) => {
      const keys = this.#withTypedKey(item);
      const has = (key: keyof FaultRule & keyof wire.ItemKeys) => rule[key] === null || rule[key] === keys[key];
      // A coordinator's error fails every partition of its group or transaction.
      const failsAllTopics = (isAtomic || "group" in item) && !ITEM_ERROR.test(name);
      const hasOwner = isAtomic || (has("group") && has("transactionalId"));
      const isSelected = hasOwner && (failsAllTopics || (has("topic") && has("partition")));
      return depth === 0 || isSelected ? error : others;
    };
    return { depth, errorOf };
  }

  #depthOf(error: ErrorName): number {
    const { apiKey } = this.#request;
    // Only serving it would show which partitions an election for all of them has.
    if (apiKey === ApiKey.ElectLeaders && this.#listed[0]!.wantsAll) return 0;
    const depths = this.#items.levels.flatMap(({ fail }, depth) => (fail === null ? [] : depth));
    const hasItems = this.#listed.some(({ depth, wantsAll }) => wantsAll || depth === depths.at(-1));
    const isWhole = TOP_LEVEL_ERRORS.get(apiKey)?.test(error) ?? !(hasItems && ITEM_ERROR.test(error));
    return depths.at(isWhole ? 0 : -1)!;
  }

  /** FindCoordinator and the configuration requests name a topic, group or transactional id by a type and a key. */
  #withTypedKey<Keys extends wire.ItemKeys>(keys: Keys): Keys {
    const { key, keyType, resourceType } = keys;
    if (key === undefined || this.#request.apiKey === ApiKey.CreateAcls) return keys;
    if (keyType === TRANSACTION_KEY_TYPE) return { ...keys, transactionalId: key };
    if (resourceType === TOPIC_RESOURCE) return { ...keys, topic: key };
    const isGroup = this.#request.apiKey === ApiKey.FindCoordinator || resourceType === GROUP_RESOURCE;
    return isGroup ? { ...keys, group: key } : keys;
  }
}

/** An incremental fetch lists only the partitions that have changed, but it reads all those of its session. */
export function withSessionPartitions(request: ApiRequest, session: readonly FetchSpec[] | null): ApiRequest {
  if (session === null) return request;
  const byTopic = Map.groupBy(session, ({ topicName, topicId }) => topicName || topicId);
  const topics = Array.from(byTopic.values(), (partitions) => ({
    topic: partitions[0]!.topicName,
    topicId: partitions[0]!.topicId,
    partitions: partitions.map(({ partitionIndex }) =>
      wire.newFetchRequestFetchPartition({ partition: partitionIndex }),
    ),
  }));
  return { ...request, body: { ...(request.body as wire.FetchRequest), topics } };
}
