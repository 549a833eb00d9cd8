/** Copies the offsets of consumer groups without undoing what consumers have committed at the target. */
import { counted, errorMessageOf } from "@vitrine/core";
import { type GroupOffset, type Log, nameOf } from "./cluster.ts";
import { decideGroupOffset, isFromMove } from "./group-decision.ts";
import { type CopiedPartition, mapConcurrently, type MoveContext } from "./move-topic.ts";
import { formatGroupCheckpoints, groupKey, type GroupCheckpoint, parseGroupCheckpoints } from "./checkpoint-format.ts";
import { isCheckpointsGroup } from "./checkpoints.ts";
import { topicsUsedByQueues } from "./move-queues.ts";
import { isExpiredAt } from "./reconcile.ts";
import { isRedriveGroup, translateRedriveMetadata } from "./redrive-progress.ts";
import { translateOffset } from "./translate-offset.ts";

export class GroupMover {
  readonly #context: MoveContext;
  /** By partition name, then by group key. */
  readonly #checkpoints = new Map<string, Map<string, GroupCheckpoint>>();
  #topicsInUse: Promise<ReadonlySet<string>> | null = null;

  constructor(context: MoveContext) {
    this.#context = context;
  }

  /** Whether, at the target, a worker has taken a job of this topic, or a consumer has committed an offset for it. */
  async isInUse(to: Log): Promise<boolean> {
    this.#topicsInUse ??= this.#findTopicsInUse();
    return (await this.#topicsInUse).has(to.topic);
  }

  /** Returns a message for each group that would not resume at the same record. */
  async moveAll(partitions: readonly CopiedPartition[]): Promise<readonly string[]> {
    const { source, target, report } = this.#context;
    const copies = new Map(partitions.map((copy) => [nameOf(copy.to), copy]));
    if (copies.size === 0) return [];
    const stored = new Set(partitions.flatMap(({ to }) => [...this.#checkpointsOf(to).keys()]));
    const copiedEarlier =
      stored.size === 0 ? [] : (await target.groups()).filter((group) => stored.has(groupKey(group)));
    const groups = new Set(
      [...(await source.groups()), ...copiedEarlier].filter((group) => !isCheckpointsGroup(group)),
    );
    const differences: string[] = [];
    for (const group of [...groups].toSorted()) {
      const result = await this.#move(group, copies).catch((error: unknown) => {
        if (!source.isReachable() || !target.isReachable()) throw error;
        return { partitions: 0, ahead: 0, problems: [errorMessageOf(error)] };
      });
      const problem = result.problems.length === 0 ? null : result.problems.join("; ");
      if (result.partitions === 0 && problem === null) continue;
      if (problem !== null) differences.push(`group ${group}: ${problem}`);
      const aheadText =
        result.ahead === 0 ? "" : `; kept ${result.ahead} where the group is further ahead at the target`;
      const text = problem ?? `offsets of ${counted(result.partitions, "partition")}${aheadText}`;
      report("group", `group ${group}: ${text}`, {
        group,
        partitions: result.partitions,
        ahead: result.ahead,
        problem,
      });
    }
    // Also renews the checkpoints, which expire like any committed offset.
    await this.#writeCheckpoints(partitions.filter(({ to }) => this.#checkpointsOf(to).size > 0));
    return differences;
  }

  async #move(group: string, copies: ReadonlyMap<string, CopiedPartition>) {
    const { source, target } = this.#context;
    const key = groupKey(group);
    const rows = (await source.offsets(group)).filter((row) => copies.has(nameOf(row)));
    const problems: string[] = [];
    const translated = await mapConcurrently(rows, async (row) => {
      const copy = copies.get(nameOf(row))!;
      const start = copy.sourceStart;
      const mayLoseRecords = copy.hasExpiredRecords && row.offset >= start && (await isExpiredAt(copy, row.offset));
      const wanted = await translateOffset(copy, Math.max(start, row.offset));
      const metadata = isRedriveGroup(group) ? await translateRedriveMetadata(copy, row, wanted) : row.metadata;
      return { row: { ...row, metadata }, copy, mayLoseRecords, wanted };
    });
    const hasCheckpoint = [...copies.values()].some(({ to }) => this.#checkpointsOf(to).has(key));
    // Read last, so that consumers at the target have little time to commit before the move does.
    const current = byPartition(rows.length > 0 || hasCheckpoint ? await target.offsets(group) : []);
    const commits: GroupOffset[] = [];
    let ahead = 0;
    for (const { row, copy, wanted, mayLoseRecords } of translated) {
      const [name, checkpoints] = [nameOf(row), this.#checkpointsOf(copy.to)];
      const now = current.get(name);
      current.delete(name);
      const decision = decideGroupOffset(wanted, now?.offset, checkpoints.get(key));
      if (decision.kind === "rewound") {
        problems.push(
          `${name} was reset to offset ${now?.offset} at the target and is left there; to resume as at the source, ` +
            `set it to ${wanted}`,
        );
        continue;
      }
      const offset = decision.kind === "set" ? decision.checkpoint.offset : now!.offset;
      if (offset > wanted) ahead += 1;
      else if (mayLoseRecords)
        problems.push(
          `its next record in ${name} is past retention.ms, so the target may delete it unread; let the group catch ` +
            "up, or raise retention.ms at the source",
        );
      if (decision.checkpoint !== null) checkpoints.set(key, decision.checkpoint);
      if (decision.kind === "keep") continue;
      const hasOtherMetadata = decision.checkpoint.floor === 0 && now?.metadata !== row.metadata;
      if (now?.offset !== offset || hasOtherMetadata) commits.push({ ...row, offset });
    }
    for (const [name, { offset }] of current) {
      const copy = copies.get(name);
      const checkpoint = copy === undefined ? undefined : this.#checkpointsOf(copy.to).get(key);
      if (isFromMove(offset, checkpoint) && checkpoint.floor === 0)
        problems.push(`its offset for ${name} no longer exists at the source; delete it at the target too`);
    }
    if (commits.length > 0) await this.#commit(group, commits, copies);
    return { partitions: rows.length, ahead, problems };
  }

  /**
   * Writes the checkpoint before the commit. Afterwards, the checkpoint holds only the offset in effect, whether or not
   * the commit succeeded.
   */
  async #commit(group: string, commits: readonly GroupOffset[], copies: ReadonlyMap<string, CopiedPartition>) {
    const key = groupKey(group);
    const changed = commits.map((row) => copies.get(nameOf(row))!);
    let applies: "offset" | "previous" = "previous";
    try {
      await this.#writeCheckpoints(changed);
      await this.#context.target.commit(group, commits);
      applies = "offset";
    } finally {
      for (const checkpoints of changed.map(({ to }) => this.#checkpointsOf(to))) {
        const checkpoint = checkpoints.get(key)!;
        checkpoints.set(key, { offset: checkpoint[applies], previous: checkpoint[applies], floor: checkpoint.floor });
      }
    }
  }

  async #findTopicsInUse(): Promise<ReadonlySet<string>> {
    const { target } = this.#context;
    const topics = await topicsUsedByQueues(target);
    const ids = new Map<string, string>();
    for (const group of await target.groups())
      for (const row of isCheckpointsGroup(group) ? [] : await target.offsets(group)) {
        if (!ids.has(row.topic)) ids.set(row.topic, (await target.topic(row.topic))?.id ?? "");
        const stored = this.#context.checkpoints.get("groups", { ...row, topicId: ids.get(row.topic)! });
        const checkpoint = parseGroupCheckpoints(stored?.text ?? "").get(groupKey(group));
        if (!isFromMove(row.offset, checkpoint) || checkpoint.floor > 0) topics.add(row.topic);
      }
    return topics;
  }

  #checkpointsOf(to: Log): Map<string, GroupCheckpoint> {
    const checkpoints =
      this.#checkpoints.get(nameOf(to)) ??
      parseGroupCheckpoints(this.#context.checkpoints.get("groups", to)?.text ?? "");
    this.#checkpoints.set(nameOf(to), checkpoints);
    return checkpoints;
  }

  #writeCheckpoints(copies: readonly CopiedPartition[]): Promise<void> {
    const checkpoints = copies.map(({ from, to, map }) => {
      return { from, to, text: formatGroupCheckpoints(this.#checkpointsOf(to)), offset: map.end.copy };
    });
    return this.#context.checkpoints.write("groups", checkpoints);
  }
}

const byPartition = (rows: readonly GroupOffset[]) => new Map(rows.map((row) => [nameOf(row), row]));
