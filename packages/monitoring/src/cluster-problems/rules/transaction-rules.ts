/** Open transactions that block read_committed consumers (PB17). */
import type { HeldPartition } from "@vitrine/api";
import { partitionKey } from "@vitrine/core";
import { amount, type Finding, findingKey, PROLONGED_MS, SUSTAINED_MS, topicOutages, topicViewers } from "./finding.ts";
import { Obstacles } from "./obstacles.ts";

export interface Hold {
  at: HeldPartition;
  readonly sinceMs: number;
  seenMs: number;
  /** How long the partition's previous two transactions stayed open. */
  readonly previousMs: readonly [number, number];
  /** Set by the caller of `unidentified`. Null: no coordinator knows the transaction. */
  transactionalId?: string | null;
}

export class TransactionRules {
  readonly #holds = new Map<string, Hold>();
  #open: Hold[] = [];
  #evaluatedMs = -Infinity;

  /** The holds that may soon be reported, and whose transaction has not been looked up. */
  unidentified(): Hold[] {
    return this.#open.filter((hold) => hold.transactionalId === undefined && durationMs(hold) >= SUSTAINED_MS / 2);
  }

  /** The open transaction that holds back a partition, as of the last `findings`. */
  holdOf(topic: string, partition: number): Hold | undefined {
    const hold = this.#holds.get(partitionKey(topic, partition));
    return hold?.seenMs === this.#evaluatedMs ? hold : undefined;
  }

  *findings(held: readonly HeldPartition[], nowMs: number, obstacles = new Obstacles()): Generator<Finding> {
    this.#evaluatedMs = nowMs;
    this.#open = held.map((at) => this.#track(at, nowMs));
    for (const [key, { seenMs }] of this.#holds) if (nowMs - seenMs > PROLONGED_MS) this.#holds.delete(key);
    const blocking = this.#open.filter(
      (hold) => durationMs(hold) >= Math.max(SUSTAINED_MS, 1.5 * Math.min(...hold.previousMs)),
    );
    for (const [name, holds] of Map.groupBy(blocking, (hold) => hold.transactionalId))
      if (typeof name === "string")
        yield {
          ...described(holds),
          resource: { type: "transaction", name },
          title: `Transaction ${name} is blocking read_committed consumers`,
          nextStep: "Check its producer, or abort the transaction.",
          obstacle: obstacleOf(holds, obstacles),
          audience: (viewer) => viewer.canSee("transaction", name),
          causes: topicOutages([...new Set(holds.map(({ at }) => at.topic)), "__transaction_state"]),
        };
    for (const [name, holds] of Map.groupBy(blocking, ({ at }) => at.topic)) {
      const hanging = holds.find((hold) => hold.transactionalId === null);
      const owners = holds.flatMap((hold) => hold.transactionalId ?? []);
      yield {
        ...described(holds),
        resource: { type: "topic", name },
        title: `Topic ${name} is blocked by ${hanging ? "a hanging" : "an open"} transaction`,
        nextStep: hanging ? hangingAdvice(hanging) : "Check the topic's transactional producers.",
        audience: topicViewers(name),
        obstacle: obstacleOf(holds, obstacles),
        causes: hanging
          ? []
          : [
              ...owners.map((id) => findingKey("transaction-blocking", { type: "transaction", name: id })),
              ...topicOutages([name, "__transaction_state"]),
            ],
      };
    }
  }

  #track(at: HeldPartition, nowMs: number): Hold {
    const key = partitionKey(at.topic, at.p);
    const last = this.#holds.get(key);
    if (last?.at.lso === at.lso) return Object.assign(last, { at, seenMs: nowMs });
    const previousMs = last ? ([durationMs(last), last.previousMs[0]] as const) : ([0, 0] as const);
    const hold = { at, sinceMs: nowMs, seenMs: nowMs, previousMs };
    this.#holds.set(key, hold);
    return hold;
  }
}

/** What to tell about a group that waits for these holds. Only evidence can hide a transaction's id from a viewer. */
export function blockedBy(holds: readonly Hold[]): Pick<Finding, "evidence" | "nextStep"> {
  const hanging = holds.find((hold) => hold.transactionalId === null);
  const names = new Set(holds.flatMap((hold) => hold.transactionalId ?? []));
  return {
    evidence: Array.from(names, (name) => ({
      text: `It waits for transaction ${name} to commit or abort`,
      audience: (viewer) => viewer.canSee("transaction", name),
    })),
    nextStep: hanging
      ? `A hanging transaction blocks its consumers. ${hangingAdvice(hanging)}`
      : "An open transaction blocks its consumers. Check the transaction's producer, or abort the transaction.",
  };
}

/** While its coordinator is down, a transaction's id cannot be looked up, so any coordinator may be its own. */
function obstacleOf(holds: readonly Hold[], obstacles: Obstacles) {
  const found = holds.flatMap(({ at: { topic, p: partition }, transactionalId = null }) => {
    const partitions = [{ topic, partition }, ...(transactionalId === null ? [{ topic: "__transaction_state" }] : [])];
    return obstacles.of({ roles: ["producer"], partitions, transactionalId }) ?? [];
  });
  return found[0];
}

function hangingAdvice({ at }: Hold): string {
  return `No coordinator will end it. Find it among the producers of ${at.topic}-${at.p}, and abort it.`;
}

function durationMs({ sinceMs, seenMs }: Hold): number {
  return seenMs - sinceMs;
}

function described(holds: readonly Hold[]): Pick<Finding, "kind" | "severity" | "sinceMs" | "evidence"> {
  return {
    kind: "transaction-blocking",
    severity: "warning",
    sinceMs: holds.reduce((first, { sinceMs }) => Math.min(first, sinceMs), Infinity),
    evidence: holds.map(({ at: { topic, p, lso, hw } }) => ({
      text: `${topic}-${p} is held at offset ${lso}, ${amount(hw - lso, "offset")} before its end`,
      audience: topicViewers(topic),
    })),
  };
}
