/**
 * For each Kafka request that fault rules cover: what they select it by, and where its response has the error (FI3).
 */
import {
  errorCode,
  type ErrorName,
  type FaultRule,
  type FaultSubject,
  injectedMessage,
  ZERO_UUID,
} from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import * as wire from "@vitrine/protocol/types";
import type { FetchSpec } from "@vitrine/replication";
import type { Request, Response } from "../authorization/rule.ts";
import { versionOf } from "../handlers/request-version.ts";
import type { ApiRequest } from "../ports.ts";
import { type Failure, PartitionList, type TopicNames, type TopicReference } from "./partition-lists.ts";

interface Target<Body, Result> {
  subject(request: Body, names: TopicNames): Pick<FaultSubject, "topics" | "groups" | "transactionalIds">;
  /** What is still served: the request without its selected parts, or null for nothing. */
  rest(request: Body, failure: Failure): Body | null;
  /** The response with the error. `served` is the response to the rest, or to the whole request. */
  fail(request: Body, failure: Failure, served: Result | null): Result;
}
type TargetOf<Name extends wire.ApiName> = Target<Request<Name>, Response<Name>>;
export type AnyTarget = Target<unknown, object>;

const TOPIC_ERRORS: ReadonlySet<ErrorName | null> = new Set<ErrorName>([
  "UNKNOWN_TOPIC_OR_PARTITION",
  "TOPIC_AUTHORIZATION_FAILED",
  "OFFSET_METADATA_TOO_LARGE",
  "UNSTABLE_OFFSET_COMMIT",
]);
/** The first versions that know PRODUCER_FENCED. Kafka sends older clients INVALID_PRODUCER_EPOCH instead (KIP-588). */
const FENCED_SINCE: ReadonlyMap<number, number> = new Map([
  [wire.ApiKey.InitProducerId, 4],
  [wire.ApiKey.AddPartitionsToTxn, 2],
  [wire.ApiKey.AddOffsetsToTxn, 2],
  [wire.ApiKey.EndTxn, 2],
]);
const TRANSACTION_KEY_TYPE = 1;
/** Some client versions treat null records as corruption. */
const NO_RECORDS = new Uint8Array(0);

export function topicNamesOf(request: ApiRequest, { topicsById }: MetadataImage): TopicNames {
  return {
    version: versionOf(request),
    nameOf: ({ name, topic, topicId = ZERO_UUID }) => name || topic || (topicsById.get(topicId)?.name ?? topicId),
  };
}

export function failureOf(rule: FaultRule, request: ApiRequest, image: MetadataImage): Failure {
  const names = topicNamesOf(request, image);
  const isTooOld = rule.error === "PRODUCER_FENCED" && names.version < (FENCED_SINCE.get(request.apiKey) ?? 0);
  return {
    ...names,
    errorCode: errorCode(isTooOld ? "INVALID_PRODUCER_EPOCH" : (rule.error ?? "NONE")),
    errorMessage: injectedMessage(rule),
    isAboutTopic: TOPIC_ERRORS.has(rule.error),
    selectsPartition: (topic, partition) =>
      (rule.topic === null || rule.topic === names.nameOf(topic)) && (rule.partition ?? partition) === partition,
    selectsKey: (key) => (rule.group ?? rule.transactionalId ?? key) === key,
  };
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

type Indexed = TopicReference & { readonly partitions: readonly { readonly partitionIndex: number }[] };
const byIndex = <Topic extends Indexed>() =>
  new PartitionList<Topic, "partitions">(
    "partitions",
    (partition) => (partition as Indexed["partitions"][number]).partitionIndex,
  );

const produced = new PartitionList<wire.ProduceRequest["topicData"][number], "partitionData">(
  "partitionData",
  ({ index }) => index,
);
const acknowledged = new PartitionList<wire.ProduceResponse["responses"][number], "partitionResponses">(
  "partitionResponses",
  ({ index }) => index,
);

const produce: TargetOf<"Produce"> = {
  subject: ({ topicData, transactionalId }, names) => ({
    topics: produced.named(topicData, names),
    transactionalIds: transactionalId === null ? [] : [transactionalId],
  }),
  // Never null, because only the handler knows that acks=0 has no response.
  rest: (request, { selectsPartition }) => ({
    ...request,
    topicData: produced.without(request.topicData, selectsPartition),
  }),
  fail({ topicData }, failure, served) {
    const { errorCode, errorMessage } = failure;
    const errors = produced.references(topicData, failure.selectsPartition).map(({ partitions, ...topic }) => ({
      ...topic,
      partitionResponses: partitions.map((index) =>
        wire.newProduceResponsePartitionProduceResponse({ index, baseOffset: -1, errorCode, errorMessage }),
      ),
    }));
    const response = served ?? wire.newProduceResponse();
    return { ...response, responses: acknowledged.withErrors(response.responses, errors, failure) };
  },
};

const fetched = new PartitionList<wire.FetchRequest["topics"][number], "partitions">(
  "partitions",
  ({ partition }) => partition,
);

const fetch: TargetOf<"Fetch"> = {
  subject: ({ topics }, names) => ({ topics: fetched.named(topics, names) }),
  rest: (request) => request,
  fail({ topics }, failure, served) {
    const error = { errorCode: failure.errorCode, highWatermark: -1, abortedTransactions: null, records: NO_RECORDS };
    const errors = fetched.references(topics, failure.selectsPartition).map(({ name, topicId, partitions }) => ({
      topic: name,
      topicId,
      partitions: partitions.map((partitionIndex) => wire.newFetchResponsePartitionData({ partitionIndex, ...error })),
    }));
    const list = byIndex<wire.FetchResponse["responses"][number]>();
    return { ...served!, responses: list.withErrors(served!.responses, errors, failure) };
  },
};

const listOffsets: TargetOf<"ListOffsets"> = {
  subject: ({ topics }, names) => ({ topics: byIndex().named(topics, names) }),
  rest: (request) => request,
  fail: (_request, failure, served) => ({
    ...served!,
    topics: replacePartitions(served!.topics, failure, { errorCode: failure.errorCode, offset: -1, timestamp: -1 }),
  }),
};

const wantsAllTopics = ({ topics }: Request<"Metadata">, version: number) =>
  topics === null || (version === 0 && topics.length === 0);

const metadata: TargetOf<"Metadata"> = {
  subject: (request, names) => ({
    topics: wantsAllTopics(request, names.version)
      ? null
      : request.topics!.map((topic) => ({ name: names.nameOf(topic), partitions: null })),
  }),
  // The handler would create the selected topics.
  rest: (request, { selectsPartition }) => ({
    ...request,
    topics: request.topics?.filter((topic) => !selectsPartition(topic, null)) ?? null,
  }),
  fail(request, failure, served) {
    const { errorCode, selectsPartition, version } = failure;
    const requested = wantsAllTopics(request, version) ? served!.topics : request.topics!;
    const errors = requested
      .filter((topic) => selectsPartition(topic, null))
      .map((topic) =>
        wire.newMetadataResponseMetadataResponseTopic({
          name: failure.nameOf(topic),
          topicId: topic.topicId,
          errorCode,
        }),
      );
    return { ...served!, topics: [...served!.topics.filter((topic) => !selectsPartition(topic, null)), ...errors] };
  },
};

/** OffsetCommit and TxnOffsetCommit have no top-level error, so a group's error is repeated for every partition. */
function commit<Name extends "OffsetCommit" | "TxnOffsetCommit">(): TargetOf<Name> {
  const selectsOf = (failure: Failure) => (failure.isAboutTopic ? failure.selectsPartition : () => true);
  const target: Target<Request<"OffsetCommit"> & { transactionalId?: string }, Response<"OffsetCommit">> = {
    subject: ({ groupId, topics, transactionalId }, names) => ({
      groups: [groupId],
      topics: byIndex().named(topics, names),
      transactionalIds: transactionalId === undefined ? [] : [transactionalId],
    }),
    rest(request, failure) {
      const topics = byIndex<(typeof request.topics)[number]>().without(request.topics, selectsOf(failure));
      return topics.length === 0 ? null : { ...request, topics };
    },
    fail({ topics }, failure, served) {
      const errors = byIndex()
        .references(topics, selectsOf(failure))
        .map(({ partitions, ...topic }) => ({
          ...topic,
          partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode: failure.errorCode })),
        }));
      const list = byIndex<Response<"OffsetCommit">["topics"][number]>();
      return wire.newOffsetCommitResponse({ topics: list.withErrors(served?.topics ?? [], errors, failure) });
    },
  };
  return target as unknown as TargetOf<Name>;
}

const offsetFetch: TargetOf<"OffsetFetch"> = {
  subject(request, names) {
    const groups = names.version < 8 ? [request] : request.groups;
    const topicsOf = (group: (typeof groups)[number]) =>
      group.topics!.map((topic) => ({ name: names.nameOf(topic), partitions: topic.partitionIndexes }));
    return {
      groups: groups.map(({ groupId }) => groupId),
      topics: groups.some(({ topics }) => topics === null) ? null : groups.flatMap(topicsOf),
    };
  },
  rest: (request) => request,
  fail(_request, failure, served) {
    const { errorCode, isAboutTopic, version } = failure;
    // Version 1 has no top-level error.
    const selection = isAboutTopic ? failure : { selectsPartition: () => true };
    const failGroup = <Group extends { readonly topics: readonly Indexed[] }>(group: Group): Group =>
      isAboutTopic || version < 2
        ? { ...group, topics: replacePartitions(group.topics, selection, { errorCode, committedOffset: -1 }) }
        : { ...group, errorCode, topics: [] };
    if (version < 8) return failGroup(served!);
    const groups = served!.groups.map((group) => (failure.selectsKey(group.groupId) ? failGroup(group) : group));
    return { ...served!, groups };
  },
};

const findCoordinator: TargetOf<"FindCoordinator"> = {
  subject({ key, keyType, coordinatorKeys }, { version }) {
    const keys = version < 4 ? [key] : coordinatorKeys;
    return keyType === TRANSACTION_KEY_TYPE ? { transactionalIds: keys } : { groups: keys };
  },
  rest: (request) => request,
  fail(_request, { errorCode, errorMessage, selectsKey, version }, served) {
    const error = { errorCode, errorMessage, nodeId: -1, host: "", port: -1 };
    if (version < 4) return { ...served!, ...error };
    const coordinators = served!.coordinators.map((one) => (selectsKey(one.key) ? { ...one, ...error } : one));
    return { ...served!, coordinators };
  },
};

const added = new PartitionList<Request<"AddPartitionsToTxn">["v3AndBelowTopics"][number], "partitions">(
  "partitions",
  (index) => index,
);

function transactionsOf(request: Request<"AddPartitionsToTxn">, version: number) {
  const { v3AndBelowTransactionalId: transactionalId, v3AndBelowTopics: topics } = request;
  return version < 4 ? [{ transactionalId, topics }] : request.transactions;
}

/** The request is atomic, so the other partitions are not attempted. */
const addPartitionsToTxn: TargetOf<"AddPartitionsToTxn"> = {
  subject(request, names) {
    const transactions = transactionsOf(request, names.version);
    return {
      transactionalIds: transactions.map(({ transactionalId }) => transactionalId),
      topics: transactions.flatMap(({ topics }) => added.named(topics, names)),
    };
  },
  rest: () => null,
  fail(request, failure) {
    const codeOf = (name: string, partition: number) =>
      !failure.isAboutTopic || failure.selectsPartition({ name }, partition)
        ? failure.errorCode
        : errorCode("OPERATION_NOT_ATTEMPTED");
    const results = transactionsOf(request, failure.version).map(({ transactionalId, topics }) => ({
      transactionalId,
      topicResults: topics.map(({ name, partitions }) => ({
        name,
        resultsByPartition: partitions.map((index) => ({
          partitionIndex: index,
          partitionErrorCode: codeOf(name, index),
        })),
      })),
    }));
    return wire.newAddPartitionsToTxnResponse(
      failure.version < 4 ? { resultsByTopicV3AndBelow: results[0]!.topicResults } : { resultsByTransaction: results },
    );
  },
};

/** For a request whose response has one error, at its top level. */
function failsWhole<
  Body extends { readonly groupId?: string | null; readonly transactionalId?: string | null },
  Result,
>(respond: (error: Pick<Failure, "errorCode" | "errorMessage">, request: Body) => Result): Target<Body, Result> {
  const listOf = (name: string | null = null) => (name === null ? [] : [name]);
  return {
    subject: ({ groupId, transactionalId }) => ({ groups: listOf(groupId), transactionalIds: listOf(transactionalId) }),
    rest: () => null,
    fail: (request, { errorCode, errorMessage }) => respond({ errorCode, errorMessage }, request),
  };
}

function replacePartitions<Topic extends Indexed>(
  topics: readonly Topic[],
  { selectsPartition }: Pick<Failure, "selectsPartition">,
  error: object,
): Topic[] {
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((one) =>
      selectsPartition(topic, one.partitionIndex) ? { ...one, ...error } : one,
    ),
  }));
}

const TARGETS: { readonly [Name in wire.ApiName]?: TargetOf<Name> } = {
  Produce: produce,
  Fetch: fetch,
  ListOffsets: listOffsets,
  Metadata: metadata,
  OffsetCommit: commit(),
  OffsetFetch: offsetFetch,
  FindCoordinator: findCoordinator,
  JoinGroup: failsWhole(({ errorCode }, { memberId }) => wire.newJoinGroupResponse({ errorCode, memberId })),
  SyncGroup: failsWhole((error) => wire.newSyncGroupResponse(error)),
  Heartbeat: failsWhole((error) => wire.newHeartbeatResponse(error)),
  LeaveGroup: failsWhole((error) => wire.newLeaveGroupResponse(error)),
  ConsumerGroupHeartbeat: failsWhole((error) => wire.newConsumerGroupHeartbeatResponse(error)),
  InitProducerId: failsWhole(({ errorCode }) => wire.newInitProducerIdResponse({ errorCode, producerEpoch: -1 })),
  AddPartitionsToTxn: addPartitionsToTxn,
  AddOffsetsToTxn: failsWhole((error) => wire.newAddOffsetsToTxnResponse(error)),
  TxnOffsetCommit: commit(),
  EndTxn: failsWhole((error) => wire.newEndTxnResponse(error)),
  ShareGroupHeartbeat: failsWhole((error) => wire.newShareGroupHeartbeatResponse(error)),
  ShareFetch: failsWhole((error) => wire.newShareFetchResponse(error)),
  ShareAcknowledge: failsWhole((error) => wire.newShareAcknowledgeResponse(error)),
};

export const FAULT_TARGETS: ReadonlyMap<number, AnyTarget> = new Map(
  Object.entries(TARGETS).map(([name, target]) => [wire.ApiKey[name as wire.ApiName], target as AnyTarget]),
);
