/**
 * Detects Apache Kafka's workers in this worker's topics (CN15). They run every connector of their config topic and
 * cannot share a group with Vitrine's workers, so this worker must stand by.
 */
import { isObject } from "@vitrine/formats/json";

/** Apache Kafka's workers store their request signing key here. Vitrine only ever deletes it. */
export const SESSION_KEY = "session-key";
/** Their leader replaces the key this often, unless `inter.worker.key.ttl.ms` is changed. */
const SESSION_KEY_TTL_MS = 3_600_000;

export class ApacheWorkers {
  /** When the stored session key was created; null if there is none. */
  #keyCreatedMs: number | null = null;
  #hasHadSessionKey = false;
  #arePresent = false;

  /** Remains set when they stop, because a restart looks the same. Only a takeover ends it (CN16). */
  get arePresent(): boolean {
    return this.#arePresent;
  }

  get hasSessionKey(): boolean {
    return this.#keyCreatedMs !== null;
  }

  /** They ignore a tombstone, so a worker that returns may reuse a deleted key instead of writing one. */
  get hasHadSessionKey(): boolean {
    return this.#hasHadSessionKey;
  }

  hasCurrentSessionKey(nowMs: number): boolean {
    return this.#keyCreatedMs !== null && nowMs - this.#keyCreatedMs < SESSION_KEY_TTL_MS;
  }

  /** `isEvidence`: false for a replayed key that the settings tell this worker to ignore. */
  applySessionKey(value: unknown, isEvidence: boolean): void {
    const created = isObject(value) ? value["creation-timestamp"] : null;
    this.#keyCreatedMs = value === null ? null : typeof created === "number" ? created : 0;
    this.#hasHadSessionKey ||= value !== null;
    if (isEvidence) this.#arePresent = value !== null;
  }

  notice(): void {
    this.#arePresent = true;
  }
}
