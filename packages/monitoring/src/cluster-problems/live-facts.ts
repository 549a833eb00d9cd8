/** Reads the rules' input from the live state, without any request. */
import {
  clientErrorColumns,
  type ClientErrorFields,
  type ClusterInfo,
  compactionColumns,
  type HeldPartition,
  isLeftOver,
  type GroupMemberInfo,
  isRebalancing,
  groupColumns,
  nodeColumns,
  partitionColumns,
  topicColumns,
  topicOfCompaction,
  inMask,
  replicasOf,
} from "@vitrine/api";
import { clearedOffsetOf, isHiddenIn, isHiddenTopic, partitionKey, type UnexpectedExits } from "@vitrine/core";
import type { LiveCluster, TrackedGroup } from "@vitrine/monitoring/live-state";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { BrokerFacts } from "./rules/broker-facts.ts";
import { clientOf, CLIENTS } from "./rules/clients.ts";
import { BRIEF_MS } from "./rules/finding.ts";
import type { GroupFacts, Position, Readers, TopicRetention } from "./rules/group-facts.ts";
import type { GroupOwner } from "./rules/group-finding.ts";
import type { Needs, Obstacles } from "./rules/obstacles.ts";
import type { Copy } from "./rules/move-rules.ts";
import { mixedSubscriptions } from "./rules/shared-group-id.ts";
import { isMissingTopic } from "./rules/error-rules.ts";

export function brokerFacts(live: LiveCluster): Omit<BrokerFacts, "adding" | "gatewayCertificateExpiryMs"> {
  const { engine, tables } = live;
  const ages = live.ages();
  const nodes = tables.snapshot("nodes").map((row) => {
    const node = nodeColumns.fields(row);
    const isExpectedToReport = live.selfId === null && node.http_port > 0;
    const isSilent = isExpectedToReport && (node.rss === null || (ages.get(node.id) ?? 0) > BRIEF_MS);
    const { diskFault, fitness, cordoned = false } = engine.broker(node.id) ?? {};
    return { ...node, diskFault, fitness, isSilent, isDrained: cordoned && node.replicas === 0 };
  });
  const hasFencedLeader = nodes.some(({ state, leaders }) => state === "fenced" && leaders > 0);
  const degraded = tables
    .snapshot("topics", (row) => hasFencedLeader || topicColumns.get(row, "urp") + topicColumns.get(row, "offline") > 0)
    .flatMap((row) => engine.topic(topicColumns.get(row, "name")) ?? []);
  const damaged = tables.snapshot("damage").map(([key]) => topicOfCompaction(String(key)));
  return {
    nodes,
    degraded,
    hasQuorum: (tables.info("cluster").value as ClusterInfo | null)?.quorum.has !== false,
    isStarting: !engine.hasCaughtUp(),
    damage: new Map(damaged.map((topic) => [topic, live.damageOf(topic)])),
    compactionHolds: tables.snapshot("compactions").flatMap((row) =>
      compactionColumns.get(row, "held_for").map((id) => ({
        id,
        topic: compactionColumns.get(row, "topic"),
      })),
    ),
    setAside: new Set(
      (engine.losses?.list() ?? []).flatMap(({ topic, losses }) =>
        losses.flatMap(({ state, partition }) => (state === "offline" ? [partitionKey(topic, partition)] : [])),
      ),
    ),
  };
}

/**
 * The nodes' states and what ails the cluster, without counts or times. It changes a few times in a failover, however
 * many partitions move.
 */
export function healthOutline({ tables }: LiveCluster): string {
  const causes = (tables.info("cluster").value as ClusterInfo | null)?.verdict.causes ?? [];
  const states = tables
    .snapshot("nodes")
    .map((row) => `${nodeColumns.get(row, "id")} ${nodeColumns.get(row, "state")}`);
  const kinds = causes.map(({ kind, link }) => (kind === "catching-up" ? link : kind));
  return [...states, ...kinds].toSorted().join();
}

export function unexpectedExits({ tables, ownExits }: LiveCluster): UnexpectedExits[] {
  const reported = tables.snapshot("nodes").flatMap((row) => nodeColumns.get(row, "unexpected_exits") ?? []);
  return [...ownExits(), ...reported.map((json) => JSON.parse(json) as UnexpectedExits)];
}

export function copies({ tables, engine }: LiveCluster): Copy[] {
  return tables
    .snapshot("partitions", (row) => partitionColumns.get(row, "adding") > 0)
    .flatMap((row) => {
      const { topic, adding, hw, positions_epoch: reported } = partitionColumns.fields(row);
      const added = replicasOf(row).filter(({ inIsr }, index) => reported >= 0 && !inIsr && inMask(adding, index));
      return added.map(({ node, lag }) => ({ node, lag: lag ?? hw, isInternal: isHiddenIn(engine, topic) }));
    });
}

export function heldPartitions({ tables }: LiveCluster): HeldPartition[] {
  return tables
    .snapshot("partitions", (row) => partitionColumns.get(row, "lso") < partitionColumns.get(row, "hw"))
    .map((row) => partitionColumns.fields(row))
    .filter(({ epoch, positions_epoch: reported }) => reported >= Math.max(0, epoch));
}

/** Omits topics that have been created since, and those that a group waits for, because its problem says more. */
export function currentErrors({ engine, groups, tables }: LiveCluster): ClientErrorFields[] {
  const errors = tables
    .snapshot("client_errors", (row) => clientErrorColumns.get(row, "repeats") > 0)
    .map((row) => clientErrorColumns.fields(row));
  if (!errors.some(isMissingTopic)) return errors;
  const subscribed = new Set([...groups.groups()].flatMap(({ members }) => members.flatMap(({ topics }) => topics)));
  const isOmitted = (topic: string) => engine.topic(topic) || subscribed.has(topic) || isHiddenTopic(topic, new Set());
  return errors.filter((error) => !isMissingTopic(error) || !isOmitted(error.resource));
}

interface GroupSources extends Pick<GroupFacts, "expiryOf"> {
  readonly obstacles: Obstacles;
  readonly owners: ReadonlyMap<string, GroupOwner>;
}

/** The lookup runs every second for each partition with a lag, so what depends on the members is computed once. */
function obstacleLookup(
  obstacles: Obstacles,
  group: string,
  members: TrackedGroup["members"],
  ofOwner: Needs = { roles: ["consumer"], partitions: [], clientIds: [] },
): NonNullable<GroupFacts["obstacleAt"]> {
  // The members do not show the client ids of an application's producers, which therefore stay unknown.
  const clientIds = ofOwner.clientIds
    ? [...new Set([...ofOwner.clientIds, ...members.map((one) => one.client_id)])]
    : [];
  return (topic, partition, options) => {
    const at = partition === undefined ? { topic } : { topic, partition };
    return obstacles.of({ roles: ofOwner.roles, group, clientIds, partitions: [at, ...ofOwner.partitions] }, options);
  };
}

/** `defaults` has the brokers' values of the topic configs. */
export function* groupFacts(
  live: LiveCluster,
  groups: Iterable<TrackedGroup>,
  defaults: ReadonlyMap<string, string>,
  { expiryOf, obstacles, owners: groupOwners }: GroupSources,
  nowMs: number,
): Generator<GroupFacts> {
  const { engine, tables } = live;
  const retentions = new Map<string, TopicRetention>();
  const partitionsOf = (topic: string) => engine.topic(topic)?.partitions.map(({ partition }) => partition) ?? [];
  for (const { id, fields, members, commits, polledMs } of groups) {
    const owners = new Map<string, Map<number, string | null>>();
    for (const [name, ofTopic] of commits) owners.set(name, new Map(ofTopic.keys().map((at) => [at, null])));
    for (const { member_id: member, assigned } of members)
      for (const [name, partitions] of Object.entries(assigned))
        for (const at of partitions) owners.set(name, (owners.get(name) ?? new Map<number, string>()).set(at, member));
    // An HTTP member commits its start offset, unless that is the log start.
    const isHttp = members.every((member) => clientOf(member) === CLIENTS.http);
    const positions: Position[] = [];
    let isIncomplete = false;
    for (const [name, ofTopic] of owners) {
      const info = engine.topic(name);
      if (info === undefined) continue;
      const topic = retentions.getOrInsertComputed(name, () => retentionOf(info, defaults));
      for (const [partition, member] of ofTopic) {
        const row = tables.get("partitions", partitionKey(name, partition));
        const isReported = row !== undefined && partitionColumns.get(row, "positions_epoch") >= 0;
        isIncomplete ||= !isReported && partition < info.partitions.length;
        if (!isReported) continue;
        const [commit, end] = [commits.get(name)?.get(partition), partitionColumns.get(row, "hw")];
        const fetch = member && commit?.offset !== end ? live.fetches.of(id, { topic: name, partition, member }) : null;
        const logStart = partitionColumns.get(row, "log_start");
        const committed = commit?.offset ?? fetch?.start ?? (isHttp ? logStart : -1);
        // Services divide their work by the partitions of an internal topic, and commit nothing there.
        if (committed < 0 || (!commit && isHiddenTopic(name, new Set()))) continue;
        positions.push({
          // Without a commit, it is unknown which of the deleted records it has processed.
          topic: commit ? topic : { ...topic, canLoseRecords: false },
          partition,
          committed,
          commitMs: commit?.commitMs ?? null,
          logStart,
          cleared: clearedOffsetOf(info.config, info.topicId, partition),
          lastStable: partitionColumns.get(row, "lso"),
          end,
          sizeBytes: partitionColumns.get(row, "size"),
          member,
          isFetching: fetch?.isFetching,
        });
      }
    }
    const row = tables.get("groups", id);
    const subscribed = [...new Set(members.flatMap(({ topics }) => topics))];
    const isAssignedByClient = fields.type === "classic" && fields.state === "Stable";
    yield {
      id,
      // A cache also omits the topics that the gateway may not describe.
      missingTopics: engine.cache !== null ? [] : subscribed.filter((name) => engine.topic(name) === undefined),
      membership: {
        generation: fields.generation,
        topics: members.length > 0 ? subscribed : fields.last_topics,
        members: members.map((member) => ({
          id: member.member_id,
          client: clientOf(member),
          isAssigned: Object.values(member.assigned).some((partitions) => partitions.length > 0),
          sessionTimeoutMs: member.session_timeout_ms,
          rebalanceTimeoutMs: member.rebalance_timeout_ms,
        })),
      },
      unstarted: (topic) => partitionsWithRecords(live, topic).filter((at) => !commits.get(topic)?.has(at.partition)),
      readers: new Map(commits.keys().map((name) => [name, readersOf(members, name)])),
      mixed: isAssignedByClient ? mixedSubscriptions(members, partitionsOf) : undefined,
      expiryOf,
      obstacleAt: obstacleLookup(obstacles, id, members, groupOwners.get(id)?.needs),
      positions,
      isIncomplete,
      atMs: polledMs ?? nowMs,
      members: members.length,
      isRebalancing: isRebalancing(fields.state),
      hasCoordinator: row === undefined || groupColumns.get(row, "coordinator") >= 0,
    };
  }
}

function readersOf(members: readonly GroupMemberInfo[], topic: string): Readers {
  if (isLeftOver(members, topic)) return "none";
  const readers = members.filter(({ topics, assigned }) => Object.hasOwn(assigned, topic) || topics.includes(topic));
  if (readers.length === 0) return "unknown";
  // A member whose subscription is not known yet is no evidence of a difference.
  return members.some((member) => isLeftOver([member], topic)) ? readers.map(({ member_id: id }) => id) : "all";
}

function partitionsWithRecords({ engine, tables }: LiveCluster, topic: string) {
  return (engine.topic(topic)?.partitions ?? []).flatMap(({ partition }) => {
    const row = tables.get("partitions", partitionKey(topic, partition));
    if (row === undefined) return [];
    const { log_start: logStart, lso: end } = partitionColumns.fields(row);
    return end > logStart ? { partition, logStart, end } : [];
  });
}

function retentionOf({ name, topicId, config }: TopicInfo, defaults: ReadonlyMap<string, string>): TopicRetention {
  const setting = (key: string) => config.get(key) ?? defaults.get(key);
  const limit = (key: string) => (Number(setting(key)) >= 0 ? Number(setting(key)) : Infinity);
  return {
    name,
    topicId,
    // Streams applications delete the records of repartition topics as soon as they have committed them.
    canLoseRecords: setting("cleanup.policy") !== "compact" && !name.endsWith("-repartition"),
    retentionMs: limit("retention.ms"),
    retentionBytes: limit("retention.bytes"),
  };
}
