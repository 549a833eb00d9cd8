/** The settings that a consumer applies itself. They are read when they are needed, at most once a second. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";
import { type FailurePolicy, KafkaStore } from "./kafka-store.ts";

const FRESH_MS = 1_000;
const RENEW_ENABLE = "share.renew.acknowledge.enable";

export interface CachedSettings {
  failurePolicy(): Promise<FailurePolicy>;
  /** True if it is unknown, as in Kafka's default. */
  canRenew(): Promise<boolean>;
}

export function cachedSettings(engine: Engine, queue: string): CachedSettings {
  const admin = new Admin(engine);
  return {
    failurePolicy: cached(() => new KafkaStore(admin).failurePolicy(queue)),
    canRenew: cached(async () => {
      const configs = await admin
        .describeConfigs({ type: "group", name: queue }, { names: [RENEW_ENABLE] })
        .catch(() => []);
      return configs[0]?.value?.trim().toLowerCase() !== "false";
    }),
  };
}

function cached<Value>(read: () => Promise<Value>): () => Promise<Value> {
  let value: Promise<Value> | undefined;
  let untilMs = 0;
  return () => {
    if (value === undefined || performance.now() >= untilMs) {
      untilMs = Infinity;
      value = read().finally(() => (untilMs = performance.now() + FRESH_MS));
    }
    return value;
  };
}
