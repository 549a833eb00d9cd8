/** The rules for requests about committed offsets. */
import { ZERO_UUID } from "@vitrine/core";
import {
  newOffsetCommitResponse,
  newOffsetDeleteResponse,
  newOffsetFetchResponse,
  newOffsetFetchResponseOffsetFetchResponseGroup as newGroup,
  newOffsetFetchResponseOffsetFetchResponsePartitions as newPartition,
  newTxnOffsetCommitResponse,
} from "@vitrine/protocol/types";
import {
  appendTo,
  checkTopic,
  GROUP_DENIED,
  type Request,
  type Rule,
  type RuleContext,
  split,
  TOPIC_DENIED,
  TRANSACTION_DENIED,
  withPartitionErrors,
} from "./rule.ts";

export const offsetCommit: Rule<"OffsetCommit"> = (request, context) => {
  if (!context.access.check("READ", "GROUP", request.groupId))
    return { rejection: newOffsetCommitResponse({ topics: withPartitionErrors(request.topics, GROUP_DENIED) }) };
  const [topics, denied] = split(request.topics, (topic) => checkTopic(context, "READ", topic));
  if (denied.length === 0) return null;
  const errors = withPartitionErrors(denied, TOPIC_DENIED);
  return { permitted: { ...request, topics }, amend: appendTo("topics", errors) };
};

export const txnOffsetCommit: Rule<"TxnOffsetCommit"> = (request, { access }) => {
  const reject = (code: number) => ({
    rejection: newTxnOffsetCommitResponse({ topics: withPartitionErrors(request.topics, code) }),
  });
  if (!access.check("WRITE", "TRANSACTIONAL_ID", request.transactionalId)) return reject(TRANSACTION_DENIED);
  if (!access.check("READ", "GROUP", request.groupId)) return reject(GROUP_DENIED);
  const [topics, denied] = split(request.topics, ({ name }) => access.check("READ", "TOPIC", name));
  if (denied.length === 0) return null;
  const errors = withPartitionErrors(denied, TOPIC_DENIED);
  return { permitted: { ...request, topics }, amend: appendTo("topics", errors) };
};

export const offsetDelete: Rule<"OffsetDelete"> = (request, { access }) => {
  if (!access.check("DELETE", "GROUP", request.groupId))
    return { rejection: newOffsetDeleteResponse({ errorCode: GROUP_DENIED }) };
  const [topics, denied] = split(request.topics, ({ name }) => access.check("READ", "TOPIC", name));
  const errors = withPartitionErrors(denied, TOPIC_DENIED);
  return {
    permitted: { ...request, topics },
    amend: (response) =>
      response.errorCode === 0 ? { ...response, topics: [...response.topics, ...errors] } : response,
  };
};

type FetchedTopics = NonNullable<Request<"OffsetFetch">["groups"][number]["topics"]>;

export const offsetFetch: Rule<"OffsetFetch"> = (request, context) => {
  const { access, version } = context;
  if (version < 8) return singleGroupFetch(request, context);
  const [allowed, denied] = split(request.groups, ({ groupId }) => access.check("DESCRIBE", "GROUP", groupId));
  const checked = allowed.map(({ topics }) => checkFetchedTopics(context, topics));
  const errors = denied.map(({ groupId }) => newGroup({ groupId, errorCode: GROUP_DENIED }));
  return {
    permitted: { ...request, groups: allowed.map((group, at) => ({ ...group, topics: checked[at]!.topics })) },
    // The handler keeps the order of the groups.
    amend: (response) => ({
      ...response,
      groups: [...response.groups.map((group, at) => checked[at]!.amend(group)), ...errors],
    }),
  };
};

const singleGroupFetch: Rule<"OffsetFetch"> = (request, context) => {
  const requested = request.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null;
  if (!context.access.check("DESCRIBE", "GROUP", request.groupId)) {
    const fields =
      context.version < 2 ? { topics: fetchErrors(requested ?? [], GROUP_DENIED) } : { errorCode: GROUP_DENIED };
    return { rejection: newOffsetFetchResponse(fields) };
  }
  const { topics, amend } = checkFetchedTopics(context, requested);
  return { permitted: { ...request, topics }, amend };
};

/** A named topic that is denied gets an error. In a request for all topics (null), it is hidden. */
function checkFetchedTopics(context: RuleContext, requested: FetchedTopics | null) {
  const [allowed, denied] = split(requested ?? [], (topic) => checkTopic(context, "DESCRIBE", topic));
  // The handler falls back on the name of a topic whose id it does not know.
  const topics = allowed.map((topic) => (topic.topicId === ZERO_UUID ? topic : { ...topic, name: "" }));
  const amend = <Group extends { readonly errorCode: number; readonly topics: readonly { readonly name: string }[] }>(
    group: Group,
  ): Group => {
    if (group.errorCode !== 0) return group;
    if (requested !== null) return { ...group, topics: [...group.topics, ...fetchErrors(denied, TOPIC_DENIED)] };
    return { ...group, topics: group.topics.filter(({ name }) => context.access.allows("DESCRIBE", "TOPIC", name)) };
  };
  return { topics: requested && topics, amend };
}

function fetchErrors(topics: FetchedTopics, errorCode: number) {
  return topics.map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((partitionIndex) =>
      newPartition({ partitionIndex, committedOffset: -1, metadata: "", errorCode }),
    ),
  }));
}
