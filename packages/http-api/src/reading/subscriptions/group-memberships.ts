/**
 * The group memberships of this process's WebSocket subscriptions. A client that reconnects in time, as the same
 * principal, resumes its membership.
 */
import type { SubGroupFrame } from "@vitrine/api";
import { type Principal, principalText } from "@vitrine/core";
import { Admin, retry } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { SharedLimit } from "../../access/shared-limit.ts";
import { leaveAll } from "../../groups/hosted-member.ts";
import { GroupMembership } from "./group-membership.ts";

/** The default session timeout, after which the coordinator removes a lost member itself. */
const REMOVAL_MS = 45_000;

export class GroupMemberships {
  readonly #limit: SharedLimit;
  /** With the principal that owns each membership, and the session that last used it. */
  readonly #memberships = new Map<GroupMembership, { readonly owner: string; readonly session: string }>();

  constructor(limit: SharedLimit) {
    this.#limit = limit;
  }

  /**
   * Returns the membership with the frame's static member name, or a parked one from the `resumed` session, or a new
   * one. Throws a `ProblemError` at the member limit.
   */
  take(
    { principal, engine }: { readonly principal: Principal; readonly engine: Engine },
    frame: SubGroupFrame,
    session: string,
    resumed: string | undefined,
  ): GroupMembership {
    // On an attached cluster, a membership uses the connections of the login that created it.
    const owner = JSON.stringify([principalText(principal), principal.loginId]);
    for (const [membership, held] of this.#memberships) {
      const mayResume = frame.member !== undefined || (held.session === resumed && membership.isParked);
      if (!mayResume || held.owner !== owner || termsOf(membership.frame) !== termsOf(frame)) continue;
      this.#memberships.set(membership, { owner, session });
      return membership;
    }
    const release = this.#limit.take(principal);
    const created = new GroupMembership(engine, frame, () => {
      this.#memberships.delete(created);
      release();
    });
    this.#memberships.set(created, { owner, session });
    this.#removeReplaced(engine, frame);
    return created;
  }

  /**
   * A Kafka consumer outlives a restart of its cluster, and continues under its member id. A hosted member ends with
   * its process, often without a chance to leave, and the coordinator restores it with the group. Its successor's join
   * would then wait for it until its session expires (HM10).
   */
  #removeReplaced(engine: Engine, { group, member, replaces }: SubGroupFrame): void {
    // The coordinator replaces a static member by its name.
    if (replaces === undefined || member !== undefined) return;
    // One that is still hosted here would only join again.
    if (this.#memberships.keys().some(({ memberId }) => memberId === replaces)) return;
    const lost = [{ memberId: replaces, instanceId: null }];
    const remove = () => new Admin(engine).removeGroupMembers(group, lost, "its client has joined again");
    retry(remove, { timeoutMs: REMOVAL_MS, backoffMs: 100 }).catch(() => {});
  }

  closeAll(reason: string): Promise<void> {
    return leaveAll(this.#memberships.keys(), reason);
  }
}

/** A subscription can resume another's membership only if these are equal. */
function termsOf({ group, member, assignor, commit, from, isolation, temporary, topics }: SubGroupFrame): string {
  return JSON.stringify([group, member, assignor, commit, from, isolation, temporary, topics.toSorted()]);
}
