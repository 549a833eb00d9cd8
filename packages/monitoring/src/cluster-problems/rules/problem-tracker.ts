/** Raises and clears findings, and groups them under their causes for each viewer (PB1 to PB5). */
import type {
  ClusterProblem,
  ProblemEvent,
  ProblemKind,
  ProblemList,
  ProblemSeverity,
  ProblemSymptom,
} from "@vitrine/api";
import { isInFuture, compareText } from "@vitrine/core";
import type { Visibility } from "@vitrine/kafka-client/engine";
import { type Advice, asAdvice } from "./advice.ts";
import {
  type Audience,
  BRIEF_MS,
  CLUSTER,
  excused,
  type Finding,
  findingKey,
  isDismissible,
  PROLONGED_MS,
} from "./finding.ts";

interface Entry {
  finding: Finding;
  readonly id: string;
  /** Its pending time counts from here. */
  foundMs: number;
  sinceMs: number;
  /** Null while it is pending. */
  raisedMs: number | null;
  /** The finding as its event described it. */
  announced: Finding | null;
}

interface Announcement {
  readonly event: ProblemEvent;
  readonly audience: Audience;
}

export const PROBLEMS_MAX = 200;
export const SYMPTOMS_MAX = 20;
const LOSSES_MAX = 200;
const SYMPTOM_LOSSES_MAX = 20;
const EVIDENCE_MAX = 5;
const EVIDENCE_CHARS_MAX = 500;
const RANKS: Record<ProblemSeverity, number> = { critical: 0, warning: 1, unknown: 2 };
/** These are listed first, because the other problems can rarely be fixed without the nodes. */
const NODE_KINDS: ReadonlySet<ProblemKind> = new Set([
  "no-quorum",
  "node-unavailable",
  "disk-fault",
  "host-unfit",
  "outage",
]);
/** These interrupt clients, so they cannot explain what was wrong before. Other causes may be found after a symptom. */
const OUTAGE_KINDS: ReadonlySet<ProblemKind> = new Set([
  "no-quorum",
  "partitions-offline",
  "below-min-isr",
  "transaction-blocking",
  "outage",
]);
/** An outage may be noticed this much later than its symptoms. */
const DETECTION_MS = 30_000;

export class ProblemTracker {
  readonly #idOf: (key: string) => string;
  #entries = new Map<string, Entry>();
  /** What was raised before the cluster became unreachable. It is not listed, but has not cleared either. */
  readonly #suspended = new Map<string, Entry>();

  constructor(idOf = (key: string) => key) {
    this.#idOf = idOf;
  }

  /** Replaces the findings, and returns the resulting events. */
  update(findings: Iterable<Finding>, nowMs: number): Announcement[] {
    const before = new Map([...this.#suspended, ...this.#entries]);
    this.#suspended.clear();
    const entries = new Map<string, Entry>();
    for (const finding of findings) {
      const key = findingKey(finding.kind, finding.resource, finding.part);
      const entry = before.get(key) ?? {
        finding,
        id: this.#idOf(key),
        foundMs: nowMs,
        sinceMs: Math.round(finding.sinceMs ?? nowMs),
        raisedMs: null,
        announced: null,
      };
      // The clock has been set back, or the start is from another clock (PB112).
      for (const time of ["foundMs", "sinceMs", "raisedMs"] as const)
        if (isInFuture(entry[time] ?? nowMs, nowMs)) entry[time] = nowMs;
      // What was raised before the obstacle arose is not its victim.
      const obstacle = entry.raisedMs === null ? finding.obstacle : undefined;
      if (obstacle) entry.foundMs = nowMs;
      entry.finding = obstacle ? excused(finding, obstacle) : finding;
      const { pendingMs = 0 } = entry.finding;
      if (pendingMs === Infinity) entry.raisedMs = null;
      else if (nowMs - entry.foundMs >= pendingMs) entry.raisedMs ??= nowMs;
      entries.set(key, entry);
    }
    this.#entries = entries;
    const events: Announcement[] = [];
    const isUnreachable = entries.has(findingKey("cluster-unreachable", CLUSTER));
    for (const [key, entry] of before) {
      if (entry.announced === null || entries.has(key)) continue;
      if (isUnreachable) this.#suspended.set(key, entry);
      else events.push(announcement("cleared", entry.id, entry.announced));
    }
    for (const cause of this.#grouped(undefined).keys()) {
      if (cause.announced !== null || cause.finding.isQuiet || events.length >= PROBLEMS_MAX) continue;
      cause.announced = cause.finding;
      events.push(announcement("raised", cause.id, cause.finding));
    }
    return events;
  }

  /** A pause of this process does not count towards the pending times (PB112). */
  postpone(pauseMs: number): void {
    if (pauseMs > 0) for (const entry of this.#entries.values()) entry.foundMs += pauseMs;
  }

  find(id: string, viewer: Visibility | undefined): Finding | undefined {
    return this.#entries.values().find((entry) => entry.id === id && isShown(entry.finding, viewer))?.finding;
  }

  /** The causes and their symptoms, without the limits of a list. */
  listed(viewer?: Visibility): Finding[] {
    return [...this.#grouped(viewer)].flatMap(([cause, symptoms]) => [cause, ...symptoms].map((at) => at.finding));
  }

  list(viewer: Visibility | undefined): ProblemList {
    const groups = Array.from(this.#grouped(viewer), ([cause, symptoms]) => {
      symptoms.sort((a, b) => RANKS[a.finding.severity] - RANKS[b.finding.severity] || byAge(a, b));
      const own = cause.finding.severity;
      const worst = symptoms[0]?.finding.severity ?? own;
      return { cause, symptoms, severity: RANKS[worst] < RANKS[own] ? worst : own };
    }).sort((a, b) => RANKS[a.severity] - RANKS[b.severity] || byAge(a.cause, b.cause));
    const status = groups[0]?.severity ?? "ok";
    groups.sort((a, b) => isListedFirst(b.cause) - isListedFirst(a.cause));
    const problems = groups.slice(0, PROBLEMS_MAX).map(({ cause, symptoms, severity }): ClusterProblem => ({
      ...shown(cause, viewer, LOSSES_MAX),
      severity,
      // The nodes that cost the quorum must not be crowded out by their topics.
      symptoms: symptoms
        .toSorted((a, b) => isNode(b) - isNode(a))
        .slice(0, SYMPTOMS_MAX)
        .map((symptom) => shown(symptom, viewer, SYMPTOM_LOSSES_MAX)),
      symptoms_omitted: Math.max(0, symptoms.length - SYMPTOMS_MAX),
    }));
    return { status, problems, omitted: groups.length - problems.length };
  }

  /** Hidden findings are removed first, so that the grouping reveals nothing about them. */
  #grouped(viewer: Visibility | undefined): Map<Entry, Entry[]> {
    const roots = new Map<Entry, Entry | null>();
    const rootOf = (entry: Entry | undefined): Entry | null => {
      if (entry === undefined) return null;
      if (roots.has(entry)) return roots.get(entry) ?? null;
      roots.set(entry, null);
      if (!isShown(entry.finding, viewer)) return null;
      let root: Entry | null = null;
      for (const key of entry.finding.causes ?? []) {
        const cause = this.#entries.get(key);
        if (cause && !predates(entry, cause)) root ??= rootOf(cause);
      }
      if (entry.raisedMs !== null) root ??= entry;
      roots.set(entry, root);
      return root;
    };
    const groups = new Map<Entry, Entry[]>();
    for (const entry of this.#entries.values()) {
      const root = rootOf(entry);
      if (root === null) continue;
      if (!groups.has(root)) groups.set(root, []);
      if (root !== entry) groups.get(root)?.push(entry);
    }
    return groups;
  }
}

const isNode = ({ finding }: Entry) => Number(finding.kind === "node-unavailable");
const isListedFirst = ({ finding }: Entry) => Number(NODE_KINDS.has(finding.kind));
const byAge = (a: Entry, b: Entry) => a.sinceMs - b.sinceMs || compareText(a.finding.title, b.finding.title);

/** A start time may precede the failure by a commit interval. It matters for a finding restored after a restart. */
function predates({ raisedMs, sinceMs }: Entry, cause: Entry): boolean {
  if (raisedMs === null || !OUTAGE_KINDS.has(cause.finding.kind)) return false;
  // The start of an injected outage is known exactly.
  if (cause.finding.kind === "outage") return raisedMs < cause.sinceMs;
  return Math.min(raisedMs, sinceMs + PROLONGED_MS) < cause.sinceMs - DETECTION_MS;
}

function isShown({ audience }: { readonly audience?: Audience }, viewer: Visibility | undefined): boolean {
  return viewer === undefined || audience === undefined || audience(viewer);
}

function announcement(change: ProblemEvent["change"], id: string, finding: Finding): Announcement {
  const { kind, severity, resource, title, audience } = finding;
  return { event: { type: "problem", change, id, kind, severity, resource, title }, audience };
}

function shown({ id, sinceMs, finding }: Entry, viewer: Visibility | undefined, lossesMax: number): ProblemSymptom {
  const { kind, severity, resource, record } = finding;
  const isContinued = (finding.sinceMs ?? sinceMs) - sinceMs >= BRIEF_MS;
  const title = (isContinued ? finding.continuedTitle : undefined) ?? finding.title;
  const candidates = finding.candidates?.filter(({ topic }) => viewer?.canSee("topic", topic) !== false);
  const lines = finding.evidence.flatMap((line): Advice | [] =>
    typeof line === "string" ? asAdvice(line) : isShown(line, viewer) ? { commands: [], ...line } : [],
  );
  const listed = lines.slice(0, EVIDENCE_MAX);
  const evidence = listed.map(({ text }) =>
    text.length > EVIDENCE_CHARS_MAX ? `${text.slice(0, EVIDENCE_CHARS_MAX)}…` : text,
  );
  const nextStep = asAdvice(finding.nextStep);
  // A command that is cut off in the text is complete here.
  const commands = listed.flatMap((line, at) =>
    line.commands.flatMap((one) => (one.start < EVIDENCE_CHARS_MAX ? { ...one, evidence: at } : [])),
  );
  if (lines.length > EVIDENCE_MAX) evidence.push(`and ${lines.length - EVIDENCE_MAX} more`);
  const losses = finding.losses?.filter(({ topic }) => viewer?.canSee("topic", topic) !== false);
  return {
    id,
    kind,
    severity,
    resource,
    since: sinceMs,
    title,
    evidence,
    next_step: nextStep.text,
    commands: [...commands, ...nextStep.commands],
    ...(record && viewer?.canSee("topic", record.topic) !== false && { record }),
    ...(record && candidates && { candidates }),
    ...(losses && { losses: losses.slice(0, lossesMax), losses_omitted: Math.max(0, losses.length - lossesMax) }),
    ...(finding.faultRules && { fault_rules: finding.faultRules }),
    ...(finding.isFoldable && resource.type === "group" && { foldable: true }),
    ...(isDismissible(finding) && { dismissible: true }),
  };
}
