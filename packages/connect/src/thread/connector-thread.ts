/** The thread that runs connector code: either one task, or validation and planning requests. */
import { parentPort } from "node:worker_threads";
import { objectOf } from "@vitrine/core";
import { parseSettings, taskSettings } from "../config/parse-settings.ts";
import type { TaskConfig } from "../plugin/connector.ts";
import { type Calls, CallPort } from "./call-port.ts";
import { describePlugin } from "./describe-plugin.ts";
import { findPlugin, pluginsOf } from "./load-plugins.ts";
import { checkPipeline } from "./check-pipeline.ts";
import { SinkSide } from "./sink-side.ts";
import { SourceSide } from "./source-side.ts";
import type { TaskThread } from "./start-task.ts";
import { TaskHealth } from "./task-health.ts";
import type { PlannedTasks, PluginUse, TaskStart, ThreadCalls, WorkerCalls } from "./thread-calls.ts";

let source: SourceSide | null = null;
let sink: SinkSide | null = null;
const stopping = new AbortController();
const ending = new AbortController();

const calls: ThreadCalls = {
  describe: async (module) => (await pluginsOf(module)).map(describePlugin),
  async validate({ plugin, settings }) {
    const connector = await findPlugin(plugin, "source", "sink");
    const { config, errors } = parseSettings(connector.config, settings);
    const found = [...errors].flatMap(([setting, messages]) => messages.map((message) => ({ setting, message })));
    // The connector's validation assumes that each setting is valid.
    return found.length > 0 ? found : [...((await connector.validate?.(config)) ?? [])];
  },
  validatePipeline: checkPipeline,
  plan: (connector, use, maxTasks) => plan(connector, use, maxTasks),
  async cleanUp(name, { plugin, settings }) {
    const connector = await findPlugin(plugin, "source", "sink");
    const offsets = await connector.cleanUp?.(taskSettings(connector.config, settings), {
      connector: name,
      offsets: (partitions) => worker.call("offsets", [name, partitions]),
    });
    return (offsets ?? []).map(({ sourcePartition, sourceOffset }) => [sourcePartition, sourceOffset]);
  },
  async startSource(start) {
    source = await SourceSide.start(taskThread(start), start);
    return source.needsLocations;
  },
  poll: () => source!.poll() as unknown as ReturnType<ThreadCalls["poll"]>,
  interrupt: () => source?.interrupt(),
  stopRetrying: () => stopping.abort(),
  written: (locations) => source!.written(locations),
  committed: (offsets) => source!.committed(offsets),
  startSink: async (start) => void (sink = await SinkSide.start(taskThread(start), start)),
  open: (partitions) => sink!.open(partitions),
  stage: (encoded, topicIds) => sink!.stage(encoded, topicIds),
  put: () => sink!.put(),
  commit: (offsets) => sink!.commit(offsets),
  sinkCommitted: (offsets) => sink!.committed(offsets),
  close: (partitions) => sink!.close(partitions),
  async stop() {
    ending.abort();
    await (source ?? sink)?.stop();
  },
};

const worker = new CallPort<WorkerCalls>(parentPort!, calls as unknown as Calls);

function taskThread({ pipeline }: TaskStart): TaskThread {
  const health = new TaskHealth(worker, pipeline.errors.retryDelayMaxMs);
  return { worker, health, stopping: stopping.signal, ending: ending.signal };
}

async function plan(name: string, { plugin, settings }: PluginUse, maxTasks: number): Promise<PlannedTasks> {
  const connector = await findPlugin(plugin, "source", "sink");
  const { config, errors } = parseSettings(connector.config, settings);
  const [error] = [...errors.values()].flat();
  if (error !== undefined) throw new Error(error);
  let againAfterMs: number | null = null;
  const count = connector.type === "sink" ? maxTasks : 1;
  const tasks: readonly TaskConfig[] =
    (await connector.plan?.(config, maxTasks, {
      connector: name,
      planAgainAfter: (delayMs) => (againAfterMs = delayMs),
      offsets: (partitions) => worker.call("offsets", [name, partitions]),
    })) ?? Array.from({ length: count }, () => ({}));
  if (tasks.length > maxTasks)
    throw new Error(`${connector.name} planned ${tasks.length} tasks, but tasks.max allows ${maxTasks}`);
  // The config topic stores only strings, but plugins often return numbers.
  const texts = tasks.map((task) =>
    objectOf(
      Object.entries(task).flatMap(([name, value]) => ((value ?? null) === null ? [] : [[name, String(value)]])),
    ),
  );
  return { tasks: texts, againAfterMs };
}
