/** Runs one move between two sites, and can interfere with it at any of its writes. */
import type { Cluster } from "../../src/move/cluster.ts";
import { moveAll, type MoveResult } from "../../src/move/move-all.ts";
import type { Site } from "./site.ts";

export interface RunOptions {
  readonly topics?: readonly string[];
  /** Called before and after each write to the target. If it returns "kill", this and all later requests fail. */
  readonly atStep?: (step: number) => Promise<"kill" | void> | "kill" | void;
}

export interface FinishedRun extends MoveResult {
  readonly matches: boolean;
  readonly output: string;
}

/** null: the run was killed. */
export async function runMove(source: Site, target: Site, options: RunOptions = {}): Promise<FinishedRun | null> {
  using from = await source.connect();
  using to = await target.connect();
  let [steps, isKilled] = [0, false];
  const step = async () => {
    if (!isKilled && (await options.atStep?.(steps++)) === "kill") isKilled = true;
    if (isKilled) throw new Error("killed");
  };
  const write = async <Result>(request: () => Promise<Result>) => {
    await step();
    const result = await request();
    await step();
    return result;
  };
  const observed: Cluster = {
    id: to.id,
    brokerCount: () => to.brokerCount(),
    isReachable: () => !isKilled && to.isReachable(),
    topicNames: () => to.topicNames(),
    topic: (name) => to.topic(name),
    bounds: (partition) => to.bounds(partition),
    read: (...args) => to.read(...args),
    groups: () => to.groups(),
    shareGroups: () => to.shareGroups(),
    offsets: (group) => to.offsets(group),
    createTopic: (topic) => write(() => to.createTopic(topic)),
    addPartitions: (...args) => write(() => to.addPartitions(...args)),
    alterSettings: (...args) => write(() => to.alterSettings(...args)),
    append: (...args) => write(() => to.append(...args)),
    deleteRecords: (...args) => write(() => to.deleteRecords(...args)),
    commit: (...args) => write(() => to.commit(...args)),
  };
  const lines: string[] = [];
  try {
    const result = await moveAll(from, observed, {
      topics: options.topics ?? [],
      replication: null,
      report: (_event, text) => void lines.push(text),
      signal: new AbortController().signal,
    });
    const matches = result.differences.length + result.behind.length === 0;
    return isKilled ? null : { ...result, matches, output: lines.join("\n") };
  } catch (error) {
    if (isKilled) return null;
    throw error;
  }
}
