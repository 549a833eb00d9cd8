/** A gateway's fault rules and their hits. It decides every hit in the cluster, and does no I/O (FI10 to FI12). */
import { type Fault, FAULT_LIMITS, type FaultBody, type FaultHit, rejectRequest } from "@vitrine/api";
import { type FaultMatch, type FaultRule, type Random, seededRandom } from "@vitrine/core";
import { describeRule, readRule, toFaultRule } from "./read-rule.ts";

export type FaultState = Omit<Fault, "warnings">;

interface Entry {
  readonly fault: FaultState & { readonly last_hits: FaultHit[] };
  readonly rule: FaultRule;
  readonly random: Random;
}

export class FaultLedger {
  /** Increases whenever the nodes need a new copy of the rules. */
  version = 0;
  /** The last rule that a reset has removed. */
  droppedUpToId = 0;
  /** Oldest first. */
  readonly #entries = new Map<number, Entry>();
  #lastId = 0;

  /** The result is updated in place. Throws a problem if the rule is invalid. */
  add(given: FaultBody, wallMs: number): FaultState {
    const body = readRule(given);
    if (this.activeRules().length >= FAULT_LIMITS.activeRules)
      rejectRequest(
        "too-many-fault-rules",
        `the limit of ${FAULT_LIMITS.activeRules} active fault rules has been reached; remove some first`,
      );
    const id = ++this.#lastId;
    const fault: Entry["fault"] = {
      id,
      rule: body,
      description: describeRule(body),
      state: "active",
      created_ms: wallMs,
      expires_ms: wallMs + body.expires_in_ms!,
      holds_until_ms: null,
      selected: 0,
      hits: 0,
      last_hits: [],
    };
    this.#entries.set(id, { fault, rule: toFaultRule(id, body), random: seededRandom(body.seed ?? 0) });
    this.version++;
    return fault;
  }

  get(id: number): FaultState | undefined {
    return this.#entries.get(id)?.fault;
  }

  list(): FaultState[] {
    return Array.from(this.#entries.values(), ({ fault }) => fault);
  }

  activeRules(): FaultRule[] {
    return [...this.#entries.values()].filter(({ fault }) => fault.state === "active").map(({ rule }) => rule);
  }

  /** The first rule that takes the request. One that lets it pass leaves it to the next (FI10). */
  decide(matches: readonly FaultMatch[], wallMs: number): FaultRule | null {
    let taker: FaultRule | null = null;
    for (const { ruleId, clientId, ...match } of matches) {
      const entry = this.#entries.get(ruleId);
      if (entry?.fault.state !== "active") continue;
      const { fault, random } = entry;
      const { skip = 0, share = 1, times, count_only: onlyCounts } = fault.rule;
      if (taker !== null && !onlyCounts) continue;
      if (++fault.selected <= skip || random.nextUint32() >= share * 2 ** 32) continue;
      const partitions = match.partitions && [...match.partitions];
      fault.last_hits.push({ time_ms: wallMs, ...match, client_id: clientId, partitions });
      if (fault.last_hits.length > FAULT_LIMITS.listedHits) fault.last_hits.shift();
      const holdMs = entry.rule.delayMs + entry.rule.responseDelayMs;
      if (holdMs > 0 && fault.hits + 1 === times) fault.holds_until_ms = wallMs + holdMs;
      if (++fault.hits === times) this.#end(fault, "exhausted");
      // The other rules get the request when the outage ends, and must not count it twice (FO3).
      if (entry.rule.outage === "hang") return entry.rule;
      if (!onlyCounts) taker = entry.rule;
    }
    return taker;
  }

  /** The exhausted rules whose last hits are still delayed. */
  holdingCount(): number {
    return this.list().filter(({ holds_until_ms: untilMs }) => untilMs !== null).length;
  }

  /** Call it when an active rule's time is up, and when the delays of an exhausted one have passed. */
  expire(id: number): void {
    const fault = this.get(id);
    if (fault?.state === "active") this.#end(fault, "expired");
    else if (fault !== undefined && fault.holds_until_ms !== null) {
      fault.holds_until_ms = null;
      this.version++;
    }
  }

  remove(id: number, dropsRequests = false): void {
    const fault = this.get(id);
    if (fault === undefined) return;
    if (dropsRequests) this.droppedUpToId = Math.max(this.droppedUpToId, id);
    fault.holds_until_ms = null;
    if (fault.state === "active") fault.state = "removed";
    this.#entries.delete(id);
    this.version++;
  }

  #end(fault: FaultState, state: Fault["state"]): void {
    fault.state = state;
    this.version++;
    const ended = this.list().filter((other) => other.state !== "active" && other !== fault);
    if (ended.length >= FAULT_LIMITS.endedRules) this.#entries.delete(ended[0]!.id);
  }
}
