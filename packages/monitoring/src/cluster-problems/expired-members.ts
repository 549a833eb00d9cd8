import type { LiveCluster } from "@vitrine/monitoring/live-state";
import type { Expiry } from "./rules/group-facts.ts";

const MEMBERS_MAX = 10_000;
/** The reasons of the Java client and of ours for leaving because of `max.poll.interval.ms`. */
const POLL_EXPIRY = /poll timeout|did not poll/;
const EXPIRY = /timeout|timed out|did not poll/;

/** The group members that most recently left because of a timeout. An attached cluster reports none. */
export class ExpiredMembers {
  readonly #ids = new Map<string, Expiry>();
  #nextEvent = 0;

  readonly of = (id: string): Expiry | undefined => this.#ids.get(id);

  update({ events }: LiveCluster): void {
    for (const { e } of events.from(this.#nextEvent))
      if (e.type === "group" && e.change === "member-left" && e.member !== null && EXPIRY.test(e.reason ?? ""))
        this.#ids.set(e.member, POLL_EXPIRY.test(e.reason ?? "") ? "processing-timeout" : "session-timeout");
    this.#nextEvent = events.end;
    for (const id of this.#ids.keys()) {
      if (this.#ids.size <= MEMBERS_MAX) break;
      this.#ids.delete(id);
    }
  }
}
