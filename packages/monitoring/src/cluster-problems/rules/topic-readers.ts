/** Distinguishes a topic that a deployment has dropped from one whose last subscriber has died (PB35, PB36). */
import { SmallMap, unreachable } from "@vitrine/core";
import { PROLONGED_MS } from "./finding.ts";
import type { GroupFacts, Readers } from "./group-facts.ts";
import type { SavedGroup } from "./saved-state.ts";

/** Only some members subscribe to the topic, or did until recently. */
interface PartlyRead {
  readonly kind: "partly-read";
  readonly readers: readonly string[];
  /** Until then, the different subscriptions may be those of a rolling deployment. */
  readonly rolloutUntilMs: number;
  /** Since when all members have subscribed to it again. */
  readonly unanimousMs: number | null;
}

export interface Abandoned {
  readonly kind: "abandoned";
  readonly sinceMs: number;
  /** The coordinator removed its last subscriber after a timeout. */
  readonly hasExpired: boolean;
}

type TopicState =
  | { readonly kind: "read"; readonly sinceMs: number }
  | PartlyRead
  | Abandoned
  /** `sinceMs` is -Infinity once it outlasts the members. */
  | { readonly kind: "dropped"; readonly sinceMs: number };

/** Kubernetes reports a rollout as failed after this long without progress. */
const ROLLOUT_MAX_MS = 600_000;
const LASTING: PartlyRead = { kind: "partly-read", readers: [], rolloutUntilMs: -Infinity, unanimousMs: null };
const DROPPED: TopicState = { kind: "dropped", sinceMs: -Infinity };

export class TopicReaders {
  #topics = new SmallMap<string, TopicState>();
  #updatedMs = Infinity;

  constructor({ leftOver = [], partlyRead = [], abandoned = [] }: SavedGroup, nowMs: number) {
    for (const topic of leftOver) this.#topics.set(topic, DROPPED);
    for (const topic of partlyRead) this.#topics.set(topic, LASTING);
    for (const { topic, hasExpired } of abandoned)
      this.#topics.set(topic, { kind: "abandoned", sinceMs: nowMs, hasExpired });
  }

  saved(): Pick<SavedGroup, "leftOver" | "partlyRead" | "abandoned"> {
    const all = [...this.#topics];
    const leftOver = all.flatMap(([topic, at]) => (at.kind === "dropped" && at.sinceMs === -Infinity ? topic : []));
    const partlyRead = all.flatMap(([topic, { kind }]) => (kind === "partly-read" ? topic : []));
    const abandoned = all.flatMap(([topic, at]) =>
      at.kind === "abandoned" ? { topic, hasExpired: at.hasExpired } : [],
    );
    return {
      ...(leftOver.length > 0 && { leftOver }),
      ...(partlyRead.length > 0 && { partlyRead }),
      ...(abandoned.length > 0 && { abandoned }),
    };
  }

  isDropped(topic: string): boolean {
    return this.#topics.get(topic)?.kind === "dropped";
  }

  /** Whether it has or had subscribers of its own, about which the other members' commits show nothing. */
  isReadSeparately(topic: string): boolean {
    return (this.#topics.get(topic)?.kind ?? "read") !== "read";
  }

  abandonment(topic: string): Abandoned | undefined {
    const state = this.#topics.get(topic);
    return state?.kind === "abandoned" ? state : undefined;
  }

  /** An operator has confirmed that the group no longer reads it. */
  drop(topic: string): void {
    this.#topics.set(topic, DROPPED);
  }

  update(group: GroupFacts): void {
    if (group.members === 0) this.#updateEmpty(group.positions);
    else {
      const before = this.#topics;
      this.#topics = new SmallMap();
      for (const [topic, readers] of group.readers) {
        const state = next(before.get(topic), readers, group);
        if (state) this.#topics.set(topic, state);
      }
    }
    this.#updatedMs = group.atMs;
  }

  #updateEmpty(positions: GroupFacts["positions"]): void {
    for (const [topic, state] of this.#topics)
      if (state.kind === "partly-read") this.#topics.set(topic, { ...state, unanimousMs: null });
      // A brief run with another subscription may have been a mistake.
      else if (state.kind === "dropped" && state.sinceMs > -Infinity) this.#topics.delete(topic);
    // A consumer that commits without joining may take a topic up again.
    for (const { topic, commitMs } of positions)
      if ((commitMs ?? 0) > this.#updatedMs && (this.isDropped(topic.name) || this.abandonment(topic.name)))
        this.#topics.delete(topic.name);
  }
}

function next(state: TopicState | undefined, readers: Readers, group: GroupFacts): TopicState | undefined {
  const { atMs } = group;
  if (readers === "unknown") return state;
  if (readers === "none") return withoutReaders(state, group);
  if (readers === "all") return readByAll(state, group);
  if (state?.kind === "partly-read") return { ...state, readers, unanimousMs: null };
  // Members without a topic in common are different applications, and not two versions of one.
  if (state?.kind !== "read" || !group.readers.values().some((some) => some === "all")) return { ...LASTING, readers };
  // Members that start one after the other are unanimous only briefly.
  return { ...LASTING, readers, rolloutUntilMs: atMs + Math.min(atMs - state.sinceMs, ROLLOUT_MAX_MS) };
}

/** The members that do not subscribe to it may only be restarting. */
function readByAll(state: TopicState | undefined, { atMs, membership }: GroupFacts): TopicState {
  if (state?.kind === "read") return state;
  if (state === undefined || state.kind === "dropped") return { kind: "read", sinceMs: atMs };
  const partly = state.kind === "abandoned" ? LASTING : state;
  const unanimousMs = partly.unanimousMs ?? atMs;
  if (atMs - unanimousMs >= PROLONGED_MS) return { kind: "read", sinceMs: unanimousMs };
  return { ...partly, readers: membership.members.map(({ id }) => id), unanimousMs };
}

function withoutReaders(state: TopicState | undefined, { atMs, membership, expiryOf }: GroupFacts): TopicState {
  const dropped = { kind: "dropped", sinceMs: atMs } as const;
  if (state === undefined) return dropped;
  switch (state.kind) {
    case "read":
      return dropped;
    case "dropped":
      return atMs - state.sinceMs >= PROLONGED_MS ? DROPPED : state;
    case "abandoned":
      return state;
    case "partly-read": {
      const { readers, rolloutUntilMs } = state;
      const members = new Set(membership.members.map(({ id }) => id));
      const hasUnsubscribed = readers.length > 0 && readers.every((id) => members.has(id));
      const isDead = readers.some(expiryOf);
      const isDeliberate = hasUnsubscribed || (atMs <= rolloutUntilMs && !isDead);
      return isDeliberate ? dropped : { kind: "abandoned", sinceMs: atMs, hasExpired: isDead };
    }
    default:
      return unreachable(state);
  }
}
