/**
 * Brokers before Kafka 2.8 report the zero id for every topic, but users of the engine key their state by topic id.
 * Such a topic gets a substitute id. It never reaches a broker, because the gateway names topics in its requests. Pure.
 */
import { createHash } from "node:crypto";
import { LruMap, type Uuid, uuidFromBytes, ZERO_UUID } from "@vitrine/core";

/** The number of deleted names to remember. The oldest is evicted first. */
const DELETED_MAX = 10_000;

export class TopicIdentities {
  /** By topic name: the id of the deleted topic, from which the substitute id of the next one is derived. */
  readonly #deleted = new LruMap<string, Uuid>(DELETED_MAX);

  /** `reported`: the id in the Metadata response. `held`: the id of the topic with this name in the previous one. */
  idOf(clusterId: string | null, name: string, reported: Uuid, held: Uuid | undefined): Uuid {
    if (held === undefined) return reported === ZERO_UUID ? this.#substitute(clusterId, name) : reported;
    if (reported === held || reported === ZERO_UUID) return held;
    // An upgrade gives existing topics their first id. A changed id would send their readers back to the start.
    return held === this.#substitute(clusterId, name) ? held : reported;
  }

  noteDeleted(name: string, id: Uuid): void {
    this.#deleted.set(name, id);
  }

  /** Derived, not random: cursors stay valid across restarts of the gateway, and between gateways. */
  #substitute(clusterId: string | null, name: string): Uuid {
    const identity = JSON.stringify([clusterId, name, this.#deleted.get(name) ?? null]);
    return uuidFromBytes(createHash("sha256").update(identity).digest());
  }
}
