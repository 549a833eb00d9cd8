/** One round of the observer: a seeded workload on a cluster of its own, with steps in a seeded order. */
import { test as base, type Console } from "../../fixtures/browser/browser-cluster.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { demo, failingQueue, searches, steadyTransactions } from "./activities.ts";
import { brokerFailure, drain, outage, workAndCompare } from "./disruptions.ts";
import { isolate } from "./isolation.ts";
import { MAP_PATH } from "./pages.ts";
import { goTo } from "./screen.ts";
import { type RoundLength, Workload } from "./workload.ts";

const STEPS = {
  kill: (ui: Console, workload: Workload) => brokerFailure(ui, workload, "kill"),
  stop: (ui: Console, workload: Workload) => brokerFailure(ui, workload, "stop"),
  isolate,
  outage,
  drain,
  demo,
  searches,
  steadyTransactions,
  failingQueue,
};
type Step = keyof typeof STEPS;
export const ALL_STEPS = Object.keys(STEPS) as readonly Step[];

/** Compaction is prompt, and leaders move only when the workload causes it. */
const ENV = { VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "500", VITRINE_SET_AUTO_LEADER_REBALANCE_ENABLE: "false" };

/** Wide enough for every column. */
export const SCREEN = { viewport: { width: 1920, height: 1000 }, contextOptions: { reducedMotion: "reduce" } } as const;

export const test = base.extend({
  // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
  cluster: async ({}, use) => {
    await using cluster = await startCluster({ env: ENV });
    await use(cluster);
  },
  ...SCREEN,
});

export async function runRound(ui: Console, seed: number, length: RoundLength, steps: readonly Step[]): Promise<void> {
  test.slow();
  await using workload = new Workload(ui.cluster, seed, length);
  await workload.start();
  await ui.open(MAP_PATH);
  await workload.settle();
  for (const left = [...steps]; left.length > 0;) {
    const [step] = left.splice(workload.between(0, left.length - 1), 1) as [Step];
    await goTo(ui, MAP_PATH);
    await test.step(step, () => STEPS[step](ui, workload));
  }
  await test.step("at the end", () => workAndCompare(ui, workload));
}
