import { Admin } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

const POLICY = "cleanup.policy";
const TIMESTAMP_TYPE = "message.timestamp.type";
const BROKER_SETTINGS = [`log.${POLICY}`, `log.${TIMESTAMP_TYPE}`];
const CACHE_MS = 10_000;

/** The `cleanup.policy` and timestamp type in effect. A topic's metadata has only its overrides. */
export class CleanupPolicy {
  readonly #settings: Engine;
  #defaults: { readonly configs: ReturnType<Admin["brokerConfigs"]>; readonly readMs: number } | null = null;

  /** `settings` reads the broker config, which a producer is usually not authorized to describe. */
  constructor(settings: Engine) {
    this.#settings = settings;
  }

  async isCompacted({ config }: TopicInfo): Promise<boolean> {
    return (config.get(POLICY) ?? (await this.#brokerDefault(POLICY))).includes("compact");
  }

  async usesLogAppendTime({ config }: TopicInfo): Promise<boolean> {
    return (config.get(TIMESTAMP_TYPE) ?? (await this.#brokerDefault(TIMESTAMP_TYPE))) === "LogAppendTime";
  }

  async #brokerDefault(name: string): Promise<string> {
    const readMs = performance.now();
    if (this.#defaults === null || readMs - this.#defaults.readMs >= CACHE_MS)
      this.#defaults = { configs: new Admin(this.#settings).brokerConfigs(BROKER_SETTINGS), readMs };
    return (await this.#defaults.configs).get(`log.${name}`)?.value ?? "";
  }
}
