/** DeleteTopics and CreatePartitions. */
import { type NodeId, type Rejection, SCHEMAS_DELETION_MESSAGE, ZERO_UUID } from "@vitrine/core";
import {
  type CreatePartitionsRequestCreatePartitionsTopic,
  type DeleteTopicsRequestDeleteTopicState,
  type DeleteTopicsResponseDeletableTopicResult,
  FORCE_DELETION_TAG,
  tagData,
} from "@vitrine/protocol/types";
import type { Command, ReplyOf } from "../controller-types.ts";
import type { MetadataImage, TopicImage } from "../image/image.ts";
import { placeReplicas } from "../partitions/placement.ts";
import { type MetadataRecord, removeTopicRecord } from "../image/records.ts";
import { repeated } from "../repeated.ts";
import { checkAssignment, newPartitionRecord, placementBrokers } from "./assignments.ts";
import { NEW_PARTITIONS_MAX } from "./create-topics.ts";
import { type Control, Draft, errorFields, OVER_QUOTA, reject } from "./draft.ts";
import { emptiesCluster, mayHoldSchemas } from "./schemas-topic.ts";

export function deleteTopics(
  control: Control,
  draft: Draft,
  { request, spend }: Command<"deleteTopics">,
): ReplyOf<"deleteTopics"> {
  // Each request version has only one of the two lists. In-process callers fill both, to suit any version.
  const named = request.topicNames.map((name): DeleteTopicsRequestDeleteTopicState => ({ name, topicId: ZERO_UUID }));
  const states = request.topics.length > 0 ? request.topics : named;
  const targets = states.map((state) => findTopic(draft.image, state));
  const duplicates = repeated(targets);
  const names = new Set(
    targets.flatMap((target) => ("error" in target || duplicates.has(target) ? [] : [target.name])),
  );
  const isForced = tagData(request, FORCE_DELETION_TAG) !== null;
  const check = (target: TopicImage | Rejection): Rejection | null => {
    if (!control.settings.deleteTopicEnable)
      return reject("TOPIC_DELETION_DISABLED", "Topic deletion is disabled by delete.topic.enable.");
    if ("error" in target) return target;
    if (duplicates.has(target))
      return reject("INVALID_REQUEST", `Topic ${target.name} is named more than once in the request.`);
    if (!isForced && mayHoldSchemas(control, draft.image, target.name) && !emptiesCluster(draft.image, names))
      return reject("POLICY_VIOLATION", SCHEMAS_DELETION_MESSAGE);
    return spend?.(target.partitions.size) === false ? OVER_QUOTA : null;
  };
  const responses = states.map((state, at): DeleteTopicsResponseDeletableTopicResult => {
    const target = targets[at] ?? reject("INVALID_REQUEST", "You may not specify both topic name and topic id.");
    const rejection = check(target);
    if (!rejection && !("error" in target)) draft.add([removeTopicRecord({ topicId: target.id })]);
    return {
      name: "error" in target ? state.name : target.name,
      topicId: "error" in target ? state.topicId : target.id,
      ...errorFields(rejection),
    };
  });
  return { throttleTimeMs: 0, responses };
}

function findTopic(image: MetadataImage, state: DeleteTopicsRequestDeleteTopicState): TopicImage | Rejection {
  const { name, topicId } = state;
  if (name !== null && topicId !== ZERO_UUID)
    return reject("INVALID_REQUEST", "You may not specify both topic name and topic id.");
  if (name !== null)
    return image.topicsByName.get(name) ?? reject("UNKNOWN_TOPIC_OR_PARTITION", `Topic ${name} does not exist.`);
  if (topicId === ZERO_UUID) return reject("INVALID_REQUEST", "Neither topic name nor id were specified.");
  return image.topicsById.get(topicId) ?? reject("UNKNOWN_TOPIC_ID", `No topic has the id ${topicId}.`);
}

/** CreatePartitions. Each topic succeeds or fails independently. */
export function createPartitions(
  control: Control,
  draft: Draft,
  { request, spend }: Command<"createPartitions">,
): ReplyOf<"createPartitions"> {
  const target = request.validateOnly ? new Draft(draft.image, draft.at, draft.image.epoch) : draft;
  const duplicates = repeated(request.topics.map(({ name }) => name));
  const grown = request.topics
    .filter(({ name }) => !duplicates.has(name))
    .map((topic) => ({
      name: topic.name,
      ...errorFields(growTopic(control, target, topic, request.validateOnly ? undefined : spend)),
    }));
  const rejected = [...duplicates].map((name) => ({
    name,
    ...errorFields(reject("INVALID_REQUEST", "Duplicate topic name.")),
  }));
  return { throttleTimeMs: 0, results: [...grown, ...rejected] };
}

function growTopic(
  control: Control,
  draft: Draft,
  requested: CreatePartitionsRequestCreatePartitionsTopic,
  spend: ((partitions: number) => boolean) | undefined,
): Rejection | null {
  const topic = draft.image.topicsByName.get(requested.name);
  if (!topic) return reject("UNKNOWN_TOPIC_OR_PARTITION", `Topic ${requested.name} does not exist.`);
  const present = topic.partitions.size;
  if (requested.count === present) return reject("INVALID_PARTITIONS", `Topic already has ${present} partition(s).`);
  if (requested.count < present)
    return reject(
      "INVALID_PARTITIONS",
      `The topic ${topic.name} currently has ${present} partition(s); ${requested.count} would not be an increase.`,
    );
  if (requested.count - present > NEW_PARTITIONS_MAX)
    return reject("INVALID_PARTITIONS", `At most ${NEW_PARTITIONS_MAX} partitions can be added at a time.`);
  const assigned = assignNew(control, draft.image, topic, requested);
  if ("error" in assigned) return assigned;
  const records: MetadataRecord[] = [];
  const intended = topic.partitions.get(0)?.intendedReplication;
  for (const [at, replicas] of assigned.entries()) {
    const addedMs = at === 0 ? draft.at.wallMs : undefined;
    const record = newPartitionRecord(draft.image, topic.id, present + at, replicas, intended, addedMs);
    if (!record)
      return reject(
        "INVALID_REPLICA_ASSIGNMENT",
        `All brokers specified in the assignment for partition ${present + at} are fenced or in controlled shutdown.`,
      );
    records.push(record);
  }
  if (spend?.(records.length) === false) return OVER_QUOTA;
  draft.add(records);
  return null;
}

function assignNew(
  control: Control,
  image: MetadataImage,
  topic: TopicImage,
  requested: CreatePartitionsRequestCreatePartitionsTopic,
): readonly (readonly NodeId[])[] | Rejection {
  const partitions = requested.count - topic.partitions.size;
  const first = topic.partitions.get(0);
  // During a reassignment, the replicas being removed do not count toward the replication factor.
  const replicationFactor = first
    ? first.replicas.length - first.removingReplicas.length
    : control.settings.defaultReplicationFactor;
  if (requested.assignments === null) {
    const placed = placeReplicas(placementBrokers(image), { partitions, replicationFactor }, control.random);
    if (placed.ok) return placed.assignments;
    return reject(
      "INVALID_REPLICATION_FACTOR",
      `Unable to replicate the partition ${replicationFactor} time(s): ${placed.message}`,
    );
  }
  if (requested.assignments.length !== partitions)
    return reject(
      "INVALID_REPLICA_ASSIGNMENT",
      `Attempted to add ${partitions} additional partition(s), but ${requested.assignments.length} assignment(s) were specified.`,
    );
  for (const { brokerIds } of requested.assignments) {
    const rejection = checkAssignment(image, brokerIds, replicationFactor);
    if (rejection) return rejection;
  }
  return requested.assignments.map((assignment) => assignment.brokerIds);
}
