import type { LiveCluster } from "@vitrine/monitoring/live-state";

const MEMBERS_MAX = 10_000;
/** Matches the coordinators' reasons, and that of a client that leaves because of `max.poll.interval.ms`. */
const EXPIRY = /timeout|timed out/;

/** The group members that most recently left because of a timeout. An attached cluster reports none. */
export class ExpiredMembers {
  readonly #ids = new Set<string>();
  #nextEvent = 0;

  readonly has = (id: string): boolean => this.#ids.has(id);

  update({ events }: LiveCluster): void {
    for (const { e } of events.from(this.#nextEvent))
      if (e.type === "group" && e.change === "member-left" && e.member !== null && EXPIRY.test(e.reason ?? ""))
        this.#ids.add(e.member);
    this.#nextEvent = events.end;
    for (const id of this.#ids) {
      if (this.#ids.size <= MEMBERS_MAX) break;
      this.#ids.delete(id);
    }
  }
}
