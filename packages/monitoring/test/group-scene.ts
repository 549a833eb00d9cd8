import type { ClusterProblem } from "@vitrine/api";
import type { Position } from "../src/cluster-problems/rules/group-facts.ts";
import type { GroupOwner } from "../src/cluster-problems/rules/group-finding.ts";
import { GroupRules } from "../src/cluster-problems/rules/group-rules.ts";
import { ProblemTracker } from "../src/cluster-problems/rules/problem-tracker.ts";
import { TransactionRules } from "../src/cluster-problems/rules/transaction-rules.ts";

/** One group on one partition, evaluated every second. */
export class Scene {
  readonly rules = new GroupRules();
  readonly transactions = new TransactionRules();
  readonly tracker = new ProblemTracker();
  readonly owners = new Map<string, GroupOwner>();
  readonly topic = {
    name: "orders",
    topicId: "t",
    canLoseRecords: true,
    retentionMs: Infinity,
    retentionBytes: Infinity,
  };
  /** Each offset's timestamp; undefined for a marker. */
  readonly log: (number | undefined)[] = [];
  readonly raised: string[] = [];
  /** A second partition of the same member. */
  other: { committed: number; end: number } | null = null;
  missingTopics: string[] = [];
  leftOverTopics: string[] = [];
  topics = ["orders"];
  generation = 0;
  id = "billing";
  nowMs = 0;
  members = 1;
  isRebalancing = false;
  committed = 0;
  commitMs = 0;
  logStart = 0;
  cleared = 0;
  isReadable = true;
  heldAt: number | null = null;

  get problems(): ClusterProblem[] {
    return this.tracker.list(undefined).problems;
  }

  /** Each second appends `produce` records. Every `commitEveryS` seconds, the group commits up to `step` more. */
  run(seconds: number, { produce = 10, commitEveryS = 0, step = Infinity } = {}): string[] {
    for (let second = 1; second <= seconds; second++) {
      this.nowMs += 1_000;
      if (second % commitEveryS === 0) {
        this.committed = Math.min(this.log.length, Math.max(this.committed, this.logStart) + step);
        this.commitMs = this.nowMs;
      }
      this.log.push(...Array.from({ length: produce }, () => this.nowMs));
      this.#evaluate();
    }
    return this.problems.map(({ kind }) => kind);
  }

  dismiss(): void {
    this.tracker.find(this.problems[0]!.id, undefined)!.dismiss!();
  }

  #evaluate(): void {
    const { id, topic, committed, commitMs, logStart, members, isRebalancing, nowMs, log } = this;
    const [end, lastStable] = [log.length, this.heldAt ?? log.length];
    const member = members > 0 && !isRebalancing ? "m" : null;
    const at: Position = {
      topic,
      partition: 0,
      committed,
      commitMs,
      logStart,
      cleared: this.cleared,
      end,
      lastStable,
      sizeBytes: end - logStart,
      member,
    };
    const positions = this.other ? [at, { ...at, ...this.other, partition: 1, lastStable: this.other.end }] : [at];
    const group = {
      id,
      atMs: nowMs,
      members,
      isRebalancing,
      hasCoordinator: true,
      positions,
      missingTopics: this.missingTopics,
      readers: new Map(this.leftOverTopics.map((name) => [name, "none"] as const)),
      expiryOf: () => undefined,
      membership: { generation: this.generation, members: [], topics: this.topics },
      unstarted: () => [],
    };
    const held = lastStable < end ? [{ topic: topic.name, p: 0, lso: lastStable, hw: end }] : [];
    const findings = [
      ...this.transactions.findings(held, nowMs),
      ...this.rules.findings([group], this.owners, nowMs, this.transactions),
    ];
    for (const { event } of this.tracker.update(findings, nowMs))
      if (event.change === "raised") this.raised.push(event.kind);
    for (const hold of this.transactions.unidentified()) hold.transactionalId = "tx";
    for (const wait of this.isReadable ? this.rules.unread(nowMs) : []) {
      let offset = Math.max(committed, logStart);
      while (offset < end && log[offset] === undefined) offset++;
      wait.next = { offset, timestampMs: log[offset] };
    }
  }
}

export function caughtUp(changes: Partial<Scene> = {}): Scene {
  const scene = Object.assign(new Scene(), changes);
  scene.run(20, { commitEveryS: 5 });
  scene.run(5, { produce: 0, commitEveryS: 5 });
  return scene;
}
