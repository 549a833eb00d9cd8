import type { SourceTask } from "@vitrine/connect/plugin";

/** Loads the task's code at start, so that listing connectors does not load the Kafka client. */
export function lateSource(load: () => Promise<SourceTask>): SourceTask {
  let task: SourceTask | null = null;
  return {
    async start(context) {
      task = await load();
      await task.start?.(context);
    },
    poll: (signal) => task!.poll(signal),
    checkpoint: () => task!.checkpoint?.() ?? null,
    written: (records) => task!.written?.(records),
    committed: (offsets) => task!.committed?.(offsets),
    stop: () => task?.stop?.(),
  };
}
