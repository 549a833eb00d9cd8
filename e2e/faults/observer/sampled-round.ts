/** A round in which clients keep running through faults, and every frame of several pages is checked. */
import { expect } from "@playwright/test";
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import type { Console } from "../../fixtures/browser/browser-cluster.ts";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { SAMPLED_PAGES } from "./page-pairs.ts";
import { test } from "./round.ts";
import { Sampler } from "./sampler.ts";
import { Traffic } from "./traffic.ts";

interface Scene {
  readonly cluster: RunningCluster;
  readonly traffic: Traffic;
  readonly sampler: Sampler;
  readonly random: Random;
}

/** Every step shows these twice. */
export const UNDER_LOAD = [
  "a topic's rate",
  "a topic's rate and its producers'",
  "the cluster's rate",
  "a group's lag",
  "a group's lag and its partitions'",
];
export const WITH_FAULT = [...UNDER_LOAD, "under-replicated partitions", "a broker's state", "a broker's problem"];

/** A consumer that commits nothing for 65 s is reported as stalled, unless the cluster explains it. */
const STALL_REPORTED_MS = 80_000;

export async function untilHealthy({ traffic, sampler }: Pick<Scene, "traffic" | "sampler">): Promise<void> {
  traffic.absentBroker = null;
  await traffic.settle();
  await traffic.untilProgress();
  await expect.poll(() => sampler.shown("overview", "verdict-title"), { timeout: 60_000 }).toBe("Healthy");
}

async function oneBroker(scene: Scene, fault: string, recovery: string): Promise<void> {
  const { cluster, traffic, sampler, random } = scene;
  const broker = 1 + randomBelow(random, 3);
  await sampler.during(WITH_FAULT, async () => {
    traffic.absentBroker = broker;
    await cluster.control(`/brokers/${broker}/${fault}`);
    await traffic.settle();
    await expect.poll(() => sampler.shown("overview", "problem-title")).toContain(`Broker ${broker} `);
  });
  await sampler.during(UNDER_LOAD, async () => {
    await cluster.control(`/brokers/${broker}/${recovery}`);
    await untilHealthy(scene);
  });
}

/** The second broker is the group's coordinator. Without a quorum, nothing takes over its partitions. */
async function twoDead(scene: Scene): Promise<void> {
  const { cluster, traffic, sampler, random } = scene;
  const first = 1 + randomBelow(random, 3);
  let second = 0;
  await sampler.during([...WITH_FAULT, "offline partitions", "an unknown lag"], async () => {
    traffic.absentBroker = first;
    await cluster.control(`/brokers/${first}/kill`);
    await traffic.settle();
    await traffic.untilProgress();
    second = await traffic.coordinator();
    // The consumer has then processed orders that it can no longer commit.
    await waitFor(() => Date.now() - traffic.lastCommitMs > 500 && traffic.busyLag > 0, { what: "a lag" });
    await cluster.control(`/brokers/${second}/kill`);
    const couldBeBlamed = () => Date.now() - traffic.lastCommitMs > STALL_REPORTED_MS;
    await waitFor(couldBeBlamed, {
      what: "the time after which a stall is reported",
      timeoutMs: 2 * STALL_REPORTED_MS,
    });
    expect(sampler.shown("group", "group-verdict")).toContain("waits for the cluster");
  });
  await sampler.during(UNDER_LOAD, async () => {
    await Promise.all([first, second].map((broker) => cluster.control(`/brokers/${broker}/restart`)));
    await untilHealthy(scene);
  });
}

const STEPS = {
  kill: (scene: Scene) => oneBroker(scene, "kill", "restart"),
  freeze: (scene: Scene) => oneBroker(scene, "freeze", "unfreeze"),
  isolate: (scene: Scene) => oneBroker(scene, "isolate", "rejoin"),
  twoDead,
};
type Step = keyof typeof STEPS;
export const SAMPLED_STEPS = Object.keys(STEPS) as readonly Step[];

export async function runSampledRound({ cluster, page, root }: Console, seed: number, steps: readonly Step[]) {
  test.slow();
  await using traffic = new Traffic(cluster.ready.brokers.toSorted((a, b) => a.id - b.id).map(({ kafka }) => kafka));
  await traffic.start();
  await using sampler = new Sampler();
  await sampler.open(page.context(), cluster.url + root, SAMPLED_PAGES);
  const scene = { cluster, traffic, sampler, random: seededRandom(seed) };
  for (const left = [...steps]; left.length > 0;) {
    const [step] = left.splice(randomBelow(scene.random, left.length), 1) as [Step];
    await test.step(step, () => STEPS[step](scene));
    console.log(`after ${step}: ${sampler.summary}`);
  }
}
