/** A host's output. With `--json`, it has the events of `vitrine up`. */
import { createProgress, type Progress } from "../up/progress.ts";
import { serviceLines } from "../up/summary.ts";

export function hostProgress(json: boolean): Progress {
  const progress = createProgress(process.stdout, process.stderr, json);
  if (json) return progress;
  return {
    ...progress,
    ready({ ready }) {
      const kafka = ready.brokers.map((broker) => `  Kafka      ${broker.kafka}`);
      progress.line(
        ["The host is ready.", `  Console    ${ready.gateway}`, ...kafka, ...serviceLines(ready)].join("\n"),
      );
    },
  };
}
