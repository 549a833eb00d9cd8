/**
 * A Kafka request as fault rules see it: what they select it by, and which of its items an error fails (FI3).
 *
 * A request is a tree of levels, and its response has an error code at some of them. For example, in OffsetFetch v5:
 *
 *   whole request   group "billing"        has a code: the outermost, which takes NOT_COORDINATOR
 *     topic         "orders", "stock"      has none
 *       partition   0 and 1 of each        has a code: the innermost, which takes UNSTABLE_OFFSET_COMMIT
 *
 * A rule for the topic "orders" with the first error fails the request, and nothing is served. With the second it fails
 * two partitions: `rest` is the request for "stock" alone, and `fail` adds the errors to its response.
 */
import { errorCode, type ErrorName, type FaultRule, type FaultSubject, injectedMessage } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import * as wire from "@vitrine/protocol/types";
import type { FetchSpec } from "@vitrine/replication";
import { versionOf } from "../handlers/request-version.ts";
import type { ApiRequest } from "../ports.ts";
import { ITEM_ERRORS, TOP_LEVEL_ERRORS } from "./error-scopes.ts";

const { ApiKey } = wire;

/** The depth of the outermost level. */
const WHOLE_REQUEST = 0;
/**
 * Served even if every item fails, with this list of topics empty: for the silence of acks=0, the list of brokers, and
 * the session's epoch.
 */
const ALWAYS_SERVED: ReadonlyMap<number, string> = new Map([
  [ApiKey.Produce, "topicData" satisfies keyof wire.ProduceRequest],
  [ApiKey.Metadata, "topics" satisfies keyof wire.MetadataRequest],
  [ApiKey.ShareAcknowledge, "topics" satisfies keyof wire.ShareAcknowledgeRequest],
]);
/** The requests of a share group's member, which leaves with a heartbeat instead of LeaveGroup. */
const SHARE_MEMBER_REQUESTS: ReadonlySet<number> = new Set([
  ApiKey.ShareGroupHeartbeat,
  ApiKey.ShareFetch,
  ApiKey.ShareAcknowledge,
]);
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

/** The depths of the levels that matter to a rule. */
interface Levels {
  /** Where the request names its smallest items, such as partitions. */
  readonly innermost: number;
  /** The outermost and the innermost level whose response has an error code; null if none has. */
  readonly codes: { readonly outermost: number; readonly innermost: number } | null;
  readonly listsTopics: boolean;
}

function namedLevels({ levels }: wire.RequestItems): Levels {
  const outermost = levels.findIndex(({ fail }) => fail !== null);
  return {
    innermost: levels.length - 1,
    codes: outermost < 0 ? null : { outermost, innermost: levels.findLastIndex(({ fail }) => fail !== null) },
    listsTopics: levels.some(({ request }) => "topic" in request.keys || "topicId" in request.keys),
  };
}

export class FaultTarget {
  readonly #request: ApiRequest;
  readonly #items: wire.RequestItems;
  readonly #levels: Levels;
  /** The request itself, and every item at every level. */
  readonly #listed: ReturnType<wire.RequestItems["list"]>;

  constructor(request: ApiRequest, { topicsById }: Pick<MetadataImage, "topicsById">) {
    const { apiKey, body } = request;
    this.#request = request;
    this.#items = new wire.RequestItems(apiKey, versionOf(request), body, (id) => topicsById.get(id)?.name ?? id);
    this.#levels = namedLevels(this.#items);
    this.#listed = this.#items.list().map((keys) => this.#withTypedKey(keys));
  }

  subject(broker: number): FaultSubject {
    const { apiKey, clientId } = this.#request;
    const { innermost, codes, listsTopics } = this.#levels;
    const items = this.#listed.filter(({ depth, topic }) => depth === innermost && topic !== undefined);
    const topics = Array.from(
      Map.groupBy(items, ({ topic }) => topic!),
      ([name, all]) => ({ name, partitions: "partition" in all[0]! ? all.map(({ partition }) => partition!) : null }),
    );
    // Such a response can carry an error only in a topic, so a rule must know when the request names none.
    const needsTopic = listsTopics && (codes?.outermost !== WHOLE_REQUEST || TOP_LEVEL_ERRORS.has(apiKey));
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
    const topicList = ALWAYS_SERVED.get(apiKey);
    if (rest !== null || failure.depth === WHOLE_REQUEST || topicList === undefined) return rest;
    return { ...(body as object), [topicList]: [] };
  }

  /** `served` is the response to the rest, or to the whole request. "close": no field can carry the error. */
  fail(rule: FaultRule, served: object | null): object | "close" {
    const { codes } = this.#levels;
    const failure = this.#failureOf(rule);
    return codes === null || failure.depth < codes.outermost ? "close" : this.#items.respond(failure, served);
  }

  /** The requests that remove the selected members from their groups. LeaveGroup serves both consumer protocols. */
  evictions(rule: FaultRule): ApiRequest[] {
    const { apiKey, clientId } = this.#request;
    return this.#listed.flatMap(({ group: groupId, memberId, topic }): ApiRequest[] => {
      if (!groupId || !memberId || topic !== undefined || (rule.group ?? groupId) !== groupId) return [];
      if (SHARE_MEMBER_REQUESTS.has(apiKey)) {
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
    const depth = this.#depthOf(name);
    // AddPartitionsToTxn adds all of its partitions or none.
    const isAtomic = apiKey === ApiKey.AddPartitionsToTxn;
    const others = isAtomic ? { ...error, errorCode: errorCode("OPERATION_NOT_ATTEMPTED") } : null;
    const isSelected = (item: wire.ItemKeys) => {
      const keys = this.#withTypedKey(item);
      const has = (key: keyof FaultRule & keyof wire.ItemKeys) => rule[key] === null || rule[key] === keys[key];
      // A coordinator's error fails every partition of its group or transaction.
      const failsAllTopics = (isAtomic || "group" in item) && !ITEM_ERRORS.has(name);
      const hasOwner = isAtomic || (has("group") && has("transactionalId"));
      return hasOwner && (failsAllTopics || (has("topic") && has("partition")));
    };
    return { depth, errorOf: (item) => (depth === WHOLE_REQUEST || isSelected(item) ? error : others) };
  }

  /** The level whose items get the error. */
  #depthOf(error: ErrorName): number {
    const { apiKey } = this.#request;
    const { codes } = this.#levels;
    const wantsAll = this.#listed.some((item) => item.wantsAll);
    // Only serving it would show which partitions an election for all of them has.
    if (codes === null || (apiKey === ApiKey.ElectLeaders && wantsAll)) return WHOLE_REQUEST;
    const topLevelErrors = TOP_LEVEL_ERRORS.get(apiKey);
    if (topLevelErrors) return topLevelErrors.includes(error) ? codes.outermost : codes.innermost;
    const hasItems = wantsAll || this.#listed.some(({ depth }) => depth === codes.innermost);
    return hasItems && ITEM_ERRORS.has(error) ? codes.innermost : codes.outermost;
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
