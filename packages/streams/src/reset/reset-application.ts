import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import type { StreamsConfig } from "../api/config.ts";
import { connectionOf, settingsOf } from "../runtime/settings.ts";
import type { ResetOptions, ResetResult } from "./options.ts";
import { resetWithEngine } from "./reset.ts";

/**
 * Rewinds a stopped application's input topics and deletes its internal topics. Instances discard their local copies of
 * the changelogs when they next start; stores without logging need `cleanUp`. Output topics are not changed.
 */
export async function resetApplication(config: StreamsConfig, options: ResetOptions = {}): Promise<ResetResult> {
  const engine = await openKafkaEngine(connectionOf(settingsOf(config)));
  try {
    return await resetWithEngine(engine, config.applicationId, options);
  } finally {
    engine.close();
  }
}
