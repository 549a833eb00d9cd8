import type { SourceTask } from "@vitrine/connect/plugin";

/** A task whose code is loaded when it starts: a Kafka client is a lot to read for those who only list connectors. */
export function lateSource(load: () => Promise<SourceTask>): SourceTask {
  let task: SourceTask | null = null;
  return {
    async start(context) {
      task = await load();
      await task.start?.(context);
    },
    poll: (signal) => task!.poll(signal),
    written: (records) => task!.written?.(records),
    committed: (offsets) => task!.committed?.(offsets),
    stop: () => task?.stop?.(),
  };
}
