/**
 * This node's copy of the fault rules. A request that a rule selects waits while the gateway that owns the rule decides
 * whether it is a hit. A gateway has no Kafka port, so it collects the claims with a long poll (FI6 to FI8).
 */
import {
  counted,
  disruptionsOf,
  type FaultClaim,
  type FaultMatch,
  type FaultPoint,
  type FaultRule,
  type FaultSubject,
  type FaultSync,
  type InjectedFault,
  matchFault,
  type OutageMode,
  outageModeOf,
} from "@vitrine/core";
import type { BrokerPart } from "../runtime/broker-part.ts";
import { EventListeners } from "../runtime/event-listeners.ts";
import type { Purgatory } from "../runtime/purgatory.ts";
import type { Runtime } from "../runtime/runtime.ts";

const POLL_WAIT_MS = 1_000;
/** A gateway that is silent for this long has died, and its rules end. It is long enough for a starved CI runner. */
const LEASE_MS = 10_000;
/** The purgatory key of the delays, which end early when their rule is removed or expires. */
const DELAYS_KEY = "fault delays";

interface PendingClaim extends FaultClaim {
  readonly onDecision: (rule: FaultRule | null) => void;
}

/** One gateway's rules. */
interface Owner {
  last: FaultSync;
  lastPollMs: number;
  /** The poll that waits for a claim. */
  respond: ((claims: readonly FaultClaim[]) => void) | null;
  readonly claims: Map<string, PendingClaim>;
}

export class NodeFaults implements BrokerPart {
  ruleCount = 0;
  readonly #runtime: Runtime;
  readonly #purgatory: Purgatory;
  readonly #owners = new Map<string, Owner>();
  readonly #listeners: EventListeners<FaultRule>;
  readonly #outageListeners: EventListeners<OutageMode | null>;
  readonly #disruptionListeners: EventListeners<readonly FaultSync[]>;
  #outages: readonly FaultRule[] = [];
  #claimCount = 0;

  constructor(runtime: Runtime, purgatory: Purgatory) {
    this.#runtime = runtime;
    this.#purgatory = purgatory;
    this.#listeners = new EventListeners("fault rule", runtime.errors);
    this.#outageListeners = new EventListeners("port outage", runtime.errors);
    this.#disruptionListeners = new EventListeners("disruption", runtime.errors);
  }

  /** For callers outside a turn: the HTTP API and the gateway in this process. */
  point(): FaultPoint {
    const ruleCount = () => this.ruleCount;
    const hasOutage = () => this.#outages.length > 0;
    const hasHttpOutage = () => this.#outages.some(({ via, broker }) => via === null && broker === null);
    return {
      nodeId: this.#runtime.config.nodeId,
      get ruleCount() {
        return ruleCount();
      },
      get hasOutage() {
        return hasOutage();
      },
      get hasHttpOutage() {
        return hasHttpOutage();
      },
      onOutage: (listener) => void this.#outageListeners.listen(listener),
      onDisruptions: (listener) =>
        void this.#disruptionListeners.listen((polls) =>
          listener(
            polls.flatMap(disruptionsOf),
            polls.flatMap(({ rules }) => rules),
          ),
        ),
      claim: (subject, onDecision, only) => this.#runtime.enqueue(() => this.claim(subject, onDecision, only)),
      onRule: (listener) => this.#listeners.listen(listener),
      sync: (poll, respond) => this.#runtime.enqueue(() => this.sync(poll, respond)),
    };
  }

  /** Calls `onDecision` once: within this call if no rule selects the request. */
  claim(subject: FaultSubject, onDecision: (fault: InjectedFault | null) => void, only?: FaultRule): void {
    const candidates = [...this.#owners.values()].flatMap((owner) => {
      const matches = owner.last.rules
        .filter((rule) => only === undefined || isSameRule(rule, only))
        // An older rule must not let a request through an outage (FO3).
        .toSorted((one, other) => outageRank(other) - outageRank(one))
        .flatMap((rule) => matchFault(rule, subject) ?? []);
      return matches.length === 0 ? [] : [{ owner, matches }];
    });
    this.#askOwners(candidates, onDecision);
  }

  sync(poll: FaultSync, respond: (claims: readonly FaultClaim[]) => void): void {
    const known = this.#owners.get(poll.ownerId);
    if (known !== undefined && poll.sequence <= known.last.sequence) return respond([]);
    const previous = known?.last;
    const owner = known ?? { last: poll, lastPollMs: 0, respond: null, claims: new Map<string, PendingClaim>() };
    this.#owners.set(poll.ownerId, owner);
    // The gateway has abandoned its previous poll.
    this.#respond(owner);
    owner.last = poll;
    owner.lastPollMs = this.#runtime.nowMs;
    const isChanged = poll.version !== previous?.version;
    if (isChanged) this.#countRules();
    this.#applyOutages(poll.droppedUpToId);
    for (const { claimId, rule } of poll.decisions) {
      const claim = owner.claims.get(claimId);
      owner.claims.delete(claimId);
      claim?.onDecision(rule);
    }
    owner.respond = respond;
    if (isChanged) {
      this.#purgatory.touch(DELAYS_KEY);
      const newestId = previous?.rules.at(-1)?.id ?? 0;
      for (const rule of poll.rules) if (rule.id > newestId) this.#listeners.emit(rule);
    }
    // The gateway waits for the confirmation of a change.
    if (isChanged || owner.claims.size > 0) this.#respond(owner);
  }

  tick(): void {
    const { nowMs, logger } = this.#runtime;
    for (const [ownerId, owner] of this.#owners) {
      if (nowMs >= owner.lastPollMs + POLL_WAIT_MS) this.#respond(owner);
      if (nowMs < owner.lastPollMs + LEASE_MS) continue;
      this.#owners.delete(ownerId);
      this.#countRules();
      this.#applyOutages();
      this.#purgatory.touch(DELAYS_KEY);
      const { rules } = owner.last;
      if (rules.length > 0)
        logger(
          "warn",
          `dropped ${counted(rules.length, "fault rule")}: the gateway has not responded for ${LEASE_MS} ms; ` +
            `serving ${counted(owner.claims.size, "waiting request")} without a fault`,
        );
      for (const claim of owner.claims.values()) claim.onDecision(null);
    }
  }

  nextDeadlineMs(): number {
    let deadlineMs = Infinity;
    for (const { lastPollMs, respond } of this.#owners.values())
      deadlineMs = Math.min(deadlineMs, lastPollMs + (respond === null ? LEASE_MS : POLL_WAIT_MS));
    return deadlineMs;
  }

  /** On several hosts, each gateway has its own rules. They are asked in turn, until one takes the request. */
  #askOwners(
    [first, ...others]: readonly { readonly owner: Owner; readonly matches: readonly FaultMatch[] }[],
    onDecision: (fault: InjectedFault | null) => void,
  ): void {
    if (first === undefined) return onDecision(null);
    const { owner, matches } = first;
    const { ownerId } = owner.last;
    if (this.#owners.get(ownerId) !== owner) return this.#askOwners(others, onDecision);
    // A gateway may still have decisions for the claims of this node's previous process.
    const id = `${this.#runtime.config.incarnationId} ${++this.#claimCount}`;
    owner.claims.set(id, {
      id,
      matches,
      onDecision: (rule) =>
        rule === null ? this.#askOwners(others, onDecision) : onDecision(this.#faultOf(owner, rule)),
    });
    this.#respond(owner);
  }

  #faultOf(owner: Owner, rule: FaultRule): InjectedFault {
    return {
      get rule(): FaultRule {
        return rule.id <= owner.last.droppedUpToId ? { ...rule, error: null, disconnect: "before" } : rule;
      },
      wait: (delayMs, onEnd) => this.#wait(owner.last.ownerId, rule, delayMs, onEnd),
    };
  }

  /** `onEnd` is an input of a later turn, because the purgatory settles after a turn's writes were submitted. */
  #wait(ownerId: string, rule: FaultRule, delayMs: number, onEnd: () => void): void {
    const runtime = this.#runtime;
    const tryComplete = (_nowMs: number, expired: boolean): boolean => {
      const isRetained = this.#owners.get(ownerId)?.last.retainedIds.includes(rule.id);
      // The delay of an outage has no end of its own, so it ends with the gateway's lease.
      const isRemoved = rule.outage ? !isRetained : isRetained === false;
      if (expired || isRemoved) runtime.enqueue(onEnd);
      return expired || isRemoved;
    };
    runtime.enqueue(() => {
      if (tryComplete(runtime.nowMs, delayMs === 0)) return;
      this.#purgatory.park({ deadlineMs: runtime.nowMs + delayMs, keys: [DELAYS_KEY], tryComplete }, runtime.nowMs);
    });
  }

  /** Lists every undecided claim, because an earlier response may have been lost. */
  #respond(owner: Owner): void {
    const { respond } = owner;
    owner.respond = null;
    respond?.(Array.from(owner.claims.values(), ({ id, matches }) => ({ id, matches })));
  }

  #applyOutages(droppedUpToId = 0): void {
    const own = () => this.#outages.filter(({ broker }) => broker === null || broker === this.#runtime.config.nodeId);
    const before = own();
    this.#outages = [...this.#owners.values()].flatMap(({ last }) => last.rules.filter(({ outage }) => outage));
    const mode = outageModeOf(own());
    // This closes the hanging connections, whose requests must not reach a cluster that has been reset (FO5).
    if (before.some(({ id }) => id <= droppedUpToId)) this.#outageListeners.emit("refuse");
    else if (mode === outageModeOf(before)) return;
    this.#runtime.logger("warn", `injected outage of the client ports: ${mode ?? "ended"}`);
    this.#outageListeners.emit(mode);
  }

  #countRules(): void {
    this.#disruptionListeners.emit(Array.from(this.#owners.values(), ({ last }) => last));
    this.ruleCount = [...this.#owners.values()].reduce(
      (count, { last }) => count + last.rules.length + last.holdingCount,
      0,
    );
  }
}

function outageRank({ outage }: FaultRule): number {
  return [undefined, "hang", "refuse"].indexOf(outage);
}

/** Each poll brings new copies of the rules, and the ids of different gateways overlap. */
function isSameRule(one: FaultRule, other: FaultRule): boolean {
  return one.id === other.id && JSON.stringify(one) === JSON.stringify(other);
}
