/** Applies the limits on stored and listed producer ids, and reports when they take effect (DG40 to DG42, B34). */
import { effectiveBrokerValue, type MetadataImage } from "@vitrine/metadata";
import type { Runtime } from "../runtime/runtime.ts";

const LIMIT_SETTING = "vitrine.producer.ids.max";
const EXPIRATION_SETTING = "producer.id.expiration.ms";
const WARNING_INTERVAL_MS = 600_000;

export class ProducerLimits {
  readonly #runtime: Runtime;
  readonly #image: () => MetadataImage;
  #hasCaughtUp = false;
  #expirationMs = Infinity;
  /** The store's count of forgotten ids at the last tick, at the last warning, and when all of them had expired. */
  readonly #forgotten = { seen: 0, logged: 0, expired: 0 };
  #lastForgottenMs = 0;
  readonly #nextWarningMs = { forgotten: -Infinity, omitted: -Infinity };

  constructor(runtime: Runtime, image: () => MetadataImage) {
    this.#runtime = runtime;
    this.#image = image;
    // The default, or an earlier value in the metadata log, would drop ids that the current limit allows.
    runtime.store.producerBudget.idsMax = Infinity;
  }

  /** Above 0 while a retry within `producer.id.expiration.ms` may go undetected. */
  get recentlyForgotten(): number {
    return this.#runtime.store.producerBudget.forgotten - this.#forgotten.expired;
  }

  report() {
    const { ids, forgotten } = this.#runtime.store.producerBudget;
    return { ids, idsMax: this.#setting(LIMIT_SETTING), forgotten, recentlyForgotten: this.recentlyForgotten };
  }

  onCaughtUp(): void {
    this.#hasCaughtUp = true;
    this.applyDelta();
  }

  applyDelta(): void {
    if (!this.#hasCaughtUp) return;
    this.#runtime.store.producerBudget.idsMax = this.#setting(LIMIT_SETTING);
    this.#expirationMs = this.#setting(EXPIRATION_SETTING);
  }

  /** Needs no deadline, because heartbeats cause a tick every few seconds. */
  tick(): void {
    if (!this.#hasCaughtUp) return;
    const { nowMs, store } = this.#runtime;
    const { ids, idsMax, forgotten } = store.producerBudget;
    const counts = this.#forgotten;
    if (forgotten > counts.seen) this.#lastForgottenMs = nowMs;
    counts.seen = forgotten;
    if (nowMs - this.#lastForgottenMs >= this.#expirationMs) counts.expired = forgotten;
    if (forgotten === counts.logged || !this.#takeWarning("forgotten")) return;
    this.#runtime.logger(
      "warn",
      `forgot ${forgotten - counts.logged} producer ids before their expiry, so their retries may be written twice. ` +
        `This broker stores ${ids} of at most ${idsMax}, and each Idempotency-Key is one. Unless this log reports ` +
        `damaged producer state, raise ${LIMIT_SETTING} or lower ${EXPIRATION_SETTING}`,
    );
    counts.logged = forgotten;
  }

  /** Kafka's clients do not show the message of a successful response. */
  warnOfOmitted(message: string): void {
    if (this.#takeWarning("omitted")) this.#runtime.logger("warn", message);
  }

  #setting(name: string): number {
    const { nodeId: brokerId, properties: staticConfigs } = this.#runtime.config;
    return Number(effectiveBrokerValue(this.#image(), name, { brokerId, staticConfigs }));
  }

  #takeWarning(kind: "forgotten" | "omitted"): boolean {
    const { nowMs } = this.#runtime;
    if (nowMs < this.#nextWarningMs[kind]) return false;
    this.#nextWarningMs[kind] = nowMs + WARNING_INTERVAL_MS;
    return true;
  }
}
