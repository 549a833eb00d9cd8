import { Admin } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

const BROKER_SETTING = "log.cleanup.policy";
const CACHE_MS = 10_000;

/** The `cleanup.policy` in effect. A topic's metadata has only its override. */
export class CleanupPolicy {
  readonly #settings: Engine;
  #default: { readonly policy: Promise<string>; readonly readMs: number } | null = null;

  /** `settings` reads the broker config, which a producer is usually not authorized to describe. */
  constructor(settings: Engine) {
    this.#settings = settings;
  }

  async isCompacted({ config }: TopicInfo): Promise<boolean> {
    return (config.get("cleanup.policy") ?? (await this.#brokerDefault())).includes("compact");
  }

  #brokerDefault(): Promise<string> {
    const nowMs = performance.now();
    if (this.#default === null || nowMs - this.#default.readMs >= CACHE_MS) {
      const configs = new Admin(this.#settings).brokerConfigs([BROKER_SETTING]);
      this.#default = { policy: configs.then((byName) => byName.get(BROKER_SETTING)?.value ?? ""), readMs: nowMs };
    }
    return this.#default.policy;
  }
}
