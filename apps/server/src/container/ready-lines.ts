/** The lines of Kafka's log that Testcontainers and start scripts wait for. */
import type { Progress } from "../up/progress.ts";

/** Prints them after the summary, when the broker serves and the declared state exists. */
export function withReadyLines(progress: Progress): Progress {
  return {
    ...progress,
    ready(summary) {
      progress.ready(summary);
      for (const { id } of summary.ready.brokers) {
        progress.line(`[BrokerLifecycleManager id=${id}] Transitioning from RECOVERY to RUNNING.`);
        progress.line(`[KafkaServer id=${id}] started (kafka.server.KafkaServer)`);
        progress.line(`[KafkaRaftServer nodeId=${id}] Kafka Server started (kafka.server.KafkaRaftServer)`);
      }
    },
  };
}
