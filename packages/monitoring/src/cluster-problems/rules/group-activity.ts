/** When a group runs, and how long its pauses and absences may therefore last (PB11, PB13, PB76). */
import { SUSTAINED_MS } from "./finding.ts";
import type { GroupFacts, Member } from "./group-facts.ts";
import type { SavedGroup } from "./saved-state.ts";

/** Over a minute, so that a consumer that commits once per minute stays below it. */
export const STALLED_MS = 65_000;
/** A pause may be this many times as long as an earlier one, and still be like it. */
const TOLERANCE = 1.5;
/** Kafka's default max.poll.interval.ms. Only a pause that has occurred twice earns a longer allowance. */
const PLAUSIBLE_MS = 300_000;
const LONG_PAUSES = { retained: 5, retainedMs: 86_400_000 };
/** A group that was active for less time is a one-off consumer. */
const ESTABLISHED_MS = 5_000;
/** A new group's brief run is reported until it is forgotten, because a service may have crashed at its start. */
const VISIT = { maxMs: 30_000, forgottenMs: 60_000 };

const NO_HABIT = { lastMs: 0, usualMs: 0, long: [] as readonly { endMs: number; ms: number }[] };

function learn(habit: typeof NO_HABIT, ms: number, endMs: number): typeof NO_HABIT {
  const recent = habit.long.filter((one) => endMs - ms - one.endMs < LONG_PAUSES.retainedMs);
  // Pauses that overlap are one incident.
  if (TOLERANCE * ms > STALLED_MS && recent.every((one) => one.endMs <= endMs - ms)) recent.push({ endMs, ms });
  const long = recent.slice(-LONG_PAUSES.retained);
  const repeatedMs = long.map((one) => one.ms).toSorted((a, b) => b - a)[1] ?? 0;
  return { long, lastMs: ms, usualMs: Math.max(repeatedMs, TOLERANCE * ms <= PLAUSIBLE_MS ? ms : 0) };
}

export class GroupActivity {
  /** When it was first and last seen with members or new commits. */
  span: { readonly firstMs: number; lastMs: number } | null = null;
  members: number | undefined;
  memberSeenMs = -Infinity;
  #commitMs: number | undefined;
  #pauses = NO_HABIT;
  #absences = NO_HABIT;
  /** Its latest return. The absence before it is learned once an offset advances. */
  #run: { readonly startMs: number; absenceMs: number } | undefined;
  /** Null if it may have run before. */
  #visit: { maxMs: number; member?: Member | undefined } | null;

  constructor(ran: SavedGroup["ran"], nowMs: number, isNew: boolean) {
    // The time without a monitor does not count against the group.
    if (ran) this.span = { firstMs: nowMs - ESTABLISHED_MS, lastMs: nowMs };
    if (ran === "members") this.memberSeenMs = nowMs - SUSTAINED_MS;
    this.#visit = isNew && !ran ? { maxMs: VISIT.maxMs } : null;
  }

  /** It commits without joining the group. */
  get isStandalone(): boolean {
    return this.memberSeenMs === -Infinity && this.#spanMs > 0;
  }

  get mayBeReading(): boolean {
    return (this.members ?? 0) > 0 || this.isStandalone;
  }

  get overduePauseMs(): number {
    return Math.max(STALLED_MS, TOLERANCE * this.#pauses.usualMs);
  }

  get longPauseMs(): number {
    return Math.max(SUSTAINED_MS, Math.min(TOLERANCE * this.#pauses.lastMs, this.overduePauseMs));
  }

  get #spanMs(): number {
    return this.span ? this.span.lastMs - this.span.firstMs : 0;
  }

  update(group: GroupFacts, hasAdvanced: boolean, hasExited: boolean): void {
    const { atMs, members, positions, isIncomplete } = group;
    const commitMs = positions.reduce((latest, at) => Math.max(latest, at.commitMs ?? 0), 0);
    if (members > 0 || commitMs > (this.#commitMs ?? commitMs)) {
      this.span ??= { firstMs: atMs, lastMs: atMs };
      const absenceMs = atMs - this.span.lastMs;
      if (this.members === 0 && absenceMs >= SUSTAINED_MS) this.#run = { startMs: atMs, absenceMs };
      this.span.lastMs = atMs;
    }
    if (hasAdvanced && this.#run?.absenceMs) {
      this.#absences = learn(this.#absences, this.#run.absenceMs, this.#run.startMs);
      this.#run.absenceMs = 0;
    }
    if (this.#visit) {
      const member = (this.#visit.member = group.membership.members[0] ?? this.#visit.member);
      // A killed consumer remains a member until its session ends.
      if (member && group.expiryOf(member.id)) this.#visit.maxMs = VISIT.maxMs + member.sessionTimeoutMs;
    }
    if (members > 0 || hasExited) this.memberSeenMs = atMs;
    this.members = members;
    this.#commitMs = positions.length === 0 || isIncomplete ? undefined : commitMs;
  }

  /** A group that becomes dormant before its first run is no longer new. */
  suspend(): void {
    if (this.span === null) this.#visit = null;
  }

  addPause(ms: number, nowMs: number): void {
    if (this.mayBeReading) this.#pauses = learn(this.#pauses, ms, nowMs);
  }

  /** Whether it has run for long enough to be missed. */
  isEstablished(nowMs: number): boolean {
    const wasVisit = this.#spanMs <= (this.#visit?.maxMs ?? 0) && this.#idleMs(nowMs) >= VISIT.forgottenMs;
    return this.#spanMs >= ESTABLISHED_MS && !wasVisit;
  }

  isAbsenceOverdue(waitedMs: number, nowMs: number): boolean {
    const [idleMs, { usualMs }] = [this.#idleMs(nowMs), this.#absences];
    const isPeriodic = this.#run !== undefined && nowMs - idleMs - this.#run.startMs < usualMs;
    if (isPeriodic && idleMs < TOLERANCE * usualMs) return false;
    return Math.min(waitedMs, idleMs) >= (this.isStandalone ? this.overduePauseMs : SUSTAINED_MS);
  }

  /** Whether it is not in use, and not about to be forgotten. */
  isIdle(nowMs: number): boolean {
    if (this.#spanMs <= (this.#visit?.maxMs ?? 0) && this.isEstablished(nowMs)) return false;
    return this.#idleMs(nowMs) >= (this.memberSeenMs === -Infinity ? this.overduePauseMs : SUSTAINED_MS);
  }

  #idleMs(nowMs: number): number {
    return nowMs - (this.span?.lastMs ?? -Infinity);
  }
}
