/**
 * Decides whether a group is ready or has caught up. Stable is too early for either: a member without a committed
 * offset looks up its position later, and only its fetch shows that it has done so.
 */
import { HTTP_CLIENT_ID, ownValue } from "@vitrine/core";
import type { PartitionLag } from "@vitrine/api";
import type { Admin, GroupDescription } from "@vitrine/kafka-client";
import { groupLag } from "./group-lag.ts";
import type { GroupTimes } from "./group-times.ts";

/** Polled during one wait. Each check returns what the group still lacks. */
export class GroupWait {
  readonly #admin: Admin;
  readonly #times: GroupTimes;
  #assignment = "";
  /** Earlier fetches prove nothing, because a member may have dropped its positions in a rebalance. */
  #assignedMs = 0;

  constructor(admin: Admin, times: GroupTimes) {
    this.#admin = admin;
    this.#times = times;
  }

  async whyNotReady(group: GroupDescription, topics = subscriptions(group)): Promise<string[]> {
    const unassigned = this.#whyUnassigned(group, topics);
    if (unassigned.length > 0) return unassigned;
    const { partitions } = await groupLag(this.#admin, group, this.#times, Date.now);
    // A hosted member resolves `latest` before it joins (GM41).
    const open = partitions.filter(
      (row) => topics.includes(row.topic) && !hasValidCommit(row) && row.client_id !== HTTP_CLIENT_ID,
    );
    const starts = await this.#startOffsets(group, open);
    const reasons = [...starts].flatMap(([at, start]) => (typeof start === "string" ? [`${at} ${start}`] : []));
    if (reasons.length > 0) return reasons;
    return assignmentOf(await this.#admin.describeGroup(group.group)) === this.#assignment ? [] : ["it is rebalancing"];
  }

  async whyNotCaughtUp(group: GroupDescription, topics = subscriptions(group)): Promise<string[]> {
    const existing = topics.filter((topic) => this.#admin.engine.topic(topic));
    const unassigned = this.#whyUnassigned(group, existing);
    const { partitions } = await groupLag(this.#admin, group, this.#times, Date.now);
    // A consumer that has finished and left has caught up too.
    const hasRead = partitions.length > 0 && existing.every((topic) => partitions.some((row) => row.topic === topic));
    if (unassigned.length > 0 && (group.members.length > 0 || !hasRead)) return unassigned;
    // A `latest` consumer never commits the records before its start.
    const uncommitted = partitions.filter((row) => row.committed === null && row.lag !== 0 && row.member_id !== null);
    const starts = await this.#startOffsets(group, uncommitted);
    const startOf = (_group: string, at: At) => {
      const start = starts.get(nameOf(at));
      return typeof start === "number" ? start : null;
    };
    const rows =
      starts.size === 0
        ? partitions
        : (await groupLag(this.#admin, group, this.#times, Date.now, { startOffsetOf: startOf })).partitions;
    return rows.flatMap(({ lag, end, committed, ...at }) => {
      if (!this.#admin.engine.topic(at.topic) || (topics.length > 0 && !topics.includes(at.topic))) return [];
      if (lag === null || end === null) return [`the leader of ${nameOf(at)} does not respond`];
      if (lag === 0 || this.#times.hasOnlyAborted({ ...at, offset: end - lag }, { logStart: null, end })) return [];
      return [`${nameOf(at)} has a lag of ${lag} (committed offset ${committed ?? "none"}, end offset ${end})`];
    });
  }

  #whyUnassigned(group: GroupDescription, topics: readonly string[]): string[] {
    const assignment = assignmentOf(group);
    if (assignment !== this.#assignment) [this.#assignment, this.#assignedMs] = [assignment, performance.now()];
    if (group.members.length === 0) return ["start its consumer"];
    if (group.state !== "Stable") return ["it is rebalancing"];
    if (subscriptions(group).length === 0) return ["it subscribes to no topic"];
    return topics.flatMap((topic) => {
      const partitions = this.#admin.engine.topic(topic)?.partitions;
      if (!partitions) return [`topic ${topic} does not exist; create it before the consumer starts`];
      const unowned = partitions.filter(({ partition }) => ownersOf(group, { topic, partition }).length === 0);
      return unowned.map(({ partition }) => `${topic}-${partition} is assigned to no member`);
    });
  }

  /**
   * Where each partition's owner began to fetch, or why that is unknown. A fetch names no group, and default client
   * ids are equal, so the owners with the same client id and host in all other groups must be fetching too.
   */
  async #startOffsets(group: GroupDescription, rows: readonly PartitionLag[]): Promise<Map<string, number | string>> {
    const starts = new Map<string, number | string>(rows.map((row) => [nameOf(row), "has no reachable leader"]));
    if (rows.length === 0) return starts;
    const listed = (await this.#admin.listGroups()).groups;
    const others = await this.#admin.describeGroups(
      listed.filter((one) => one.group !== group.group && one.state !== "Empty" && one.type !== "share"),
    );
    for (const [topic, ofTopic] of Map.groupBy(rows, (row) => row.topic)) {
      const owners = new Map(
        ofTopic.flatMap((row) => ownersOf(group, row).map((one) => [row.partition, one] as const)),
      );
      const info = this.#admin.engine.topic(topic);
      const found = info ? await this.#admin.fetchStarts(info, owners, performance.now() - this.#assignedMs) : [];
      for (const { partition, offsets } of found) {
        const [at, { clientId, host }] = [{ topic, partition }, owners.get(partition)!];
        // A rebalancing group reports no assignment, but its members may still fetch.
        const twins = others.filter((other) =>
          (other.state === "Stable" ? ownersOf(other, at) : other.members).some(
            (member) => member.clientId === clientId && member.host === host,
          ),
        );
        const shared = twins[0] ? `, in this group or in ${twins[0].group}; give each its own client.id` : "";
        const reason = offsets ? `client ${clientId} is not fetching it${shared}` : UNREPORTED;
        const isFetched = offsets !== null && offsets.length > twins.length;
        starts.set(nameOf(at), isFetched ? Math.min(...offsets) : `has no valid committed offset, and ${reason}`);
      }
    }
    return starts;
  }
}

type At = Pick<PartitionLag, "topic" | "partition">;
const UNREPORTED = "its broker does not report fetches; commit offsets before the consumer starts";
const nameOf = ({ topic, partition }: At) => `${topic}-${partition}`;
const assignmentOf = ({ state, members }: GroupDescription) => JSON.stringify([state, members]);
const hasValidCommit = ({ committed, lost, end }: PartitionLag) =>
  committed !== null && lost === 0 && committed <= (end ?? -1);
const ownersOf = ({ members }: GroupDescription, { topic, partition }: At) =>
  members.filter(({ assigned }) => ownValue(assigned, topic)?.includes(partition));

/** A subscription by pattern shows only in the assignment. */
function subscriptions({ members }: GroupDescription): string[] {
  return [...new Set(members.flatMap(({ topics, assigned }) => [...topics, ...Object.keys(assigned)]))];
}
