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
  #lastDefault: string | undefined;

  /** `settings` reads the broker config, which a producer is usually not authorized to describe. */
  constructor(settings: Engine) {
    this.#settings = settings;
  }

  async isCompacted({ config }: TopicInfo): Promise<boolean> {
    return (config.get(POLICY) ?? (await this.#brokerDefault(POLICY))).includes("compact");
  }

  /**
   * For the path of every keyed write, which must not wait. It is true until the broker's default has been read, and
   * then uses the last value, which it refreshes in the background.
   */
  mayBeCompacted({ config }: TopicInfo): boolean {
    const policy = config.get(POLICY);
    if (policy !== undefined) return policy.includes("compact");
    void this.#brokerDefaults();
    return this.#lastDefault?.includes("compact") ?? true;
  }

  async usesLogAppendTime({ config }: TopicInfo): Promise<boolean> {
    return (config.get(TIMESTAMP_TYPE) ?? (await this.#brokerDefault(TIMESTAMP_TYPE))) === "LogAppendTime";
  }

  async #brokerDefault(name: string): Promise<string> {
    return (await this.#brokerDefaults()).get(`log.${name}`)?.value ?? "";
  }

  #brokerDefaults(): ReturnType<Admin["brokerConfigs"]> {
    const readMs = performance.now();
    if (this.#defaults !== null && readMs - this.#defaults.readMs < CACHE_MS) return this.#defaults.configs;
    const configs = new Admin(this.#settings).brokerConfigs(BROKER_SETTINGS);
    this.#defaults = { configs, readMs };
    configs.then(
      (values) => (this.#lastDefault = values.get(`log.${POLICY}`)?.value ?? ""),
      // A failure is not cached, or it would outlast its outage.
      () => (this.#defaults = null),
    );
    return configs;
  }
}
