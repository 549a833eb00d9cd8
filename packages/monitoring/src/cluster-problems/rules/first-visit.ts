/** Recognizes a new group whose consumer only looked in (PB76). */
import type { GroupFacts } from "./group-facts.ts";

const VISIT_MAX_MS = 30_000;
/** Its stop is reported meanwhile, because it may be a service that crashed at its start. */
const FORGOTTEN_MS = 60_000;

export class FirstVisit {
  #member: GroupFacts["membership"]["members"][number] | undefined;
  #allowedMs = VISIT_MAX_MS;

  update(
    { atMs, membership, expiryOf }: Omit<GroupFacts, "positions">,
    { firstMs, lastMs }: Readonly<Record<"firstMs" | "lastMs", number>>,
  ): "undecided" | "stayed" | "left" {
    const member = (this.#member = membership.members[0] ?? this.#member);
    // A killed consumer remains a member until its session ends.
    if (member && expiryOf(member.id)) this.#allowedMs = VISIT_MAX_MS + member.sessionTimeoutMs;
    if (atMs - lastMs < FORGOTTEN_MS) return "undecided";
    return lastMs - firstMs <= this.#allowedMs ? "left" : "stayed";
  }
}
