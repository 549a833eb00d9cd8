/**
 * Decides whether a group is ready or has caught up, by the rules of `SPEC.md`. Stable is too early for either: a
 * member without a committed offset looks up its position later, and only its fetch shows that it has done so.
 */
import { type GroupRun, HTTP_CLIENT_ID, mayHaveRecords } from "@vitrine/core";
import type { PartitionLag } from "@vitrine/api";
import type { Admin, GroupDescription } from "@vitrine/kafka-client";
import { endsOf, groupLag } from "../groups/group-lag.ts";
import type { GroupTimes } from "../groups/group-times.ts";
import { AcknowledgedEnds } from "./acknowledged-ends.ts";
import { missingTopic, subscriptions, unnoticedTopics, whyNoMember } from "./group-topics.ts";
import { type At, fetchPositions, nameOf, ownersOf } from "./fetch-positions.ts";
import type { KnownRuns } from "./known-runs.ts";

/** Polled during one wait. Each check returns what the group still lacks. `named` are the topics of the request. */
export class GroupWait {
  /** What the last check could not decide. */
  warnings: string[] = [];
  readonly #admin: Admin;
  readonly #times: GroupTimes;
  readonly #runs: KnownRuns;
  readonly #acknowledged = new AcknowledgedEnds();
  #assignment = "";
  /** Earlier fetches prove nothing, because a member may have dropped its positions in a rebalance. */
  #assignedMs = 0;

  constructor(admin: Admin, times: GroupTimes, runs: KnownRuns) {
    this.#admin = admin;
    this.#times = times;
    this.#runs = runs;
  }

  /** Empty if the group will receive each record that is written from now on (GR4). */
  async whyNotReady(group: GroupDescription, named?: readonly string[]): Promise<string[]> {
    this.#begin(group);
    if (group.members.length === 0) return whyNoMember(this.#admin, group.group, named);
    const topics = named ?? subscriptions(this.#admin, group);
    const unassigned = this.#whyUnassigned(group, topics);
    if (unassigned.length > 0) return unassigned;
    const { partitions } = await groupLag(this.#admin, group, this.#times, Date.now);
    // A hosted member resolves `latest` before it joins (GM41).
    const open = partitions.filter(
      (row) => topics.includes(row.topic) && !hasValidCommit(row) && row.client_id !== HTTP_CLIENT_ID,
    );
    const positions = await this.#positions(group, await this.#runOf(group), open);
    const reasons = [...positions].flatMap(([at, { whyNot }]) => (whyNot === undefined ? [] : [`${at} ${whyNot}`]));
    if (named === undefined) reasons.push(...(await this.#whyUnnoticed(group, topics, async () => true)));
    return reasons.length > 0 ? reasons : this.#whyChanged(group);
  }

  /** Empty if the group has committed every record that it owes (GR5). */
  async whyNotCaughtUp(group: GroupDescription, named?: readonly string[]): Promise<string[]> {
    this.#begin(group);
    const { engine } = this.#admin;
    const run = await this.#runOf(group);
    const hasMembers = group.members.length > 0;
    const wanted = named ?? (hasMembers ? subscriptions(this.#admin, group) : []);
    const topics = wanted.filter((topic) => engine.topic(topic));
    for (const topic of named ?? []) if (!engine.topic(topic)) this.warnings.push(`topic ${topic} does not exist`);
    const unassigned = hasMembers ? this.#whyUnassigned(group, topics) : [];
    if (unassigned.length > 0) return unassigned;

    const all = (await groupLag(this.#admin, group, this.#times, Date.now)).partitions;
    const rows = all.filter(({ topic }) => engine.topic(topic) && (wanted.length === 0 || topics.includes(topic)));
    if (!hasMembers) {
      // A consumer that has finished and left has caught up too, but only in the topics that it has read.
      const isUnread = (topic: string) => !all.some((row) => row.topic === topic);
      if (all.length === 0 || topics.some(isUnread)) return whyNoMember(this.#admin, group.group, named);
      for (const topic of named ? [] : this.#runs.topics(group.group, run).filter(isUnread))
        if (await this.#hasRecords(topic)) return [`it has committed nothing in ${topic}; start its consumer`];
    }
    const reasons = await this.#whyBehind(group, run, rows);
    if (reasons.length > 0) return reasons;
    if (named === undefined && hasMembers)
      reasons.push(...(await this.#whyUnnoticed(group, topics, (topic) => this.#hasRecords(topic))));
    return [...reasons, ...(await this.#whyUnreplicated(rows))];
  }

  #begin(group: GroupDescription): void {
    this.warnings = [];
    const assignment = assignmentOf(group);
    if (assignment !== this.#assignment) [this.#assignment, this.#assignedMs] = [assignment, performance.now()];
  }

  async #whyChanged({ group }: GroupDescription): Promise<string[]> {
    return assignmentOf(await this.#admin.describeGroup(group)) === this.#assignment ? [] : ["it is rebalancing"];
  }

  async #runOf({ group, coordinator }: GroupDescription): Promise<GroupRun | null> {
    const run = (await this.#admin.groupEvidence(coordinator, group, []))?.run ?? null;
    this.#runs.topics(group, run);
    return run;
  }

  #whyUnassigned(group: GroupDescription, topics: readonly string[]): string[] {
    if (group.state !== "Stable") return ["it is rebalancing"];
    if (subscriptions(this.#admin, group).length === 0) return ["it subscribes to no topic"];
    return topics.flatMap((topic) => {
      const partitions = this.#admin.engine.topic(topic)?.partitions;
      if (!partitions) return [missingTopic(topic)];
      const unowned = partitions.filter(({ partition }) => ownersOf(group, { topic, partition }).length === 0);
      return unowned.map(({ partition }) => `${topic}-${partition} is assigned to no member`);
    });
  }

  async #whyBehind(group: GroupDescription, run: GroupRun | null, rows: readonly PartitionLag[]): Promise<string[]> {
    // A `latest` consumer never commits the records before its start.
    const uncommitted = rows.filter((row) => row.committed === null && row.lag !== 0 && row.member_id !== null);
    const positions = await this.#positions(group, run, uncommitted);
    const startOf = (at: At) => {
      const position = positions.get(nameOf(at));
      return position?.whyNot === undefined ? position?.start : undefined;
    };
    const facts = { startOffsetOf: (_group: string, at: At) => startOf(at) ?? null };
    const names = new Set(rows.map(nameOf));
    const counted =
      positions.size === 0 ? rows : (await groupLag(this.#admin, group, this.#times, Date.now, facts)).partitions;
    return counted.flatMap(({ lag, end, committed, ...at }) => {
      if (!names.has(nameOf(at))) return [];
      if (lag === null || end === null) return [`the leader of ${nameOf(at)} does not respond`];
      // The consumer resets such an offset, and may be handling records from the log start.
      if (committed !== null && committed > end)
        return [`${nameOf(at)} has the committed offset ${committed}, which is beyond its end offset ${end}`];
      if (lag === 0 || this.#times.hasOnlyAborted({ ...at, offset: end - lag }, { logStart: null, end })) return [];
      const reason = `${nameOf(at)} has a lag of ${lag} (committed offset ${committed ?? "none"}, end offset ${end})`;
      const position = positions.get(nameOf(at));
      if (position === undefined) return [reason];
      if (position.whyNot !== undefined) return [`${reason}; it ${position.whyNot}`];
      if (position.start === null) return [`${reason}, ${UNKNOWN_START}`];
      const shared = `, counted from the earliest start in this group and in ${position.twin}; give each its own client.id`;
      return [position.twin === undefined ? reason : reason + shared];
    });
  }

  async #whyUnreplicated(rows: readonly PartitionLag[]): Promise<string[]> {
    const { engine } = this.#admin;
    const reasons = Array.from(
      Map.groupBy(rows, (row) => row.topic),
      async ([name, ofTopic]) => {
        const topic = engine.topic(name);
        const ends = topic ? await this.#acknowledged.of(engine, topic) : [];
        const behind = ofTopic.filter(({ partition, end }) => (end ?? 0) < (ends[partition] ?? 0));
        return behind.map((at) => `${nameOf(at)} has records that are not yet replicated`);
      },
    );
    return (await Promise.all(reasons)).flat();
  }

  async #whyUnnoticed(
    group: GroupDescription,
    topics: readonly string[],
    matters: (topic: string) => Promise<boolean>,
  ): Promise<string[]> {
    if (group.type !== "classic") return [];
    const reasons: string[] = [];
    for (const { topic, message, isAwaited } of await unnoticedTopics(this.#admin, group, topics))
      if (await matters(topic)) (isAwaited ? reasons : this.warnings).push(message);
    return reasons;
  }

  async #positions(group: GroupDescription, run: GroupRun | null, rows: readonly PartitionLag[]) {
    const positions = await fetchPositions(this.#admin, this.#runs, { group, run, rows, assignedMs: this.#assignedMs });
    for (const [at, position] of positions)
      if (position.whyNot === undefined && position.skipped > 0)
        this.warnings.push(
          `the group skipped ${position.skipped} offsets of ${at} that were written while it had no member, because it ` +
            "had no commit there; use auto.offset.reset=earliest to receive them",
        );
    return positions;
  }

  async #hasRecords(topic: string): Promise<boolean> {
    const partitions = new Set(this.#admin.engine.topic(topic)?.partitions.keys());
    const ends = (await endsOf(this.#admin, new Map([[topic, partitions]]))).get(topic);
    return [...(ends?.values() ?? [])].some(mayHaveRecords);
  }
}

const UNKNOWN_START =
  "counted from the log start because a broker change hid where the group began; for a latest consumer, wait until " +
  "it is ready before that change";
const assignmentOf = ({ state, members }: GroupDescription) => JSON.stringify([state, members]);
const hasValidCommit = ({ committed, lost, end }: PartitionLag) =>
  committed !== null && lost === 0 && committed <= (end ?? -1);
