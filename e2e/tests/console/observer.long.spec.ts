import { test as withoutCluster } from "@playwright/test";
import { runAttachedRound } from "../../faults/observer/attached-round.ts";
import { ALL_STEPS, runRound, SCREEN, test } from "../../faults/observer/round.ts";
import { runSampledRound, SAMPLED_STEPS } from "../../faults/observer/sampled-round.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";

const seeds = process.env["OBSERVER_SEEDS"];
const [first = 1, last = first] = (seeds ?? "1-2").split("-").map(Number);
const isSelected = (step: string) => process.env["OBSERVER_STEPS"]?.split(",").includes(step) ?? true;

test.describe.configure({ mode: "parallel" });

// A sampled round takes minutes, so there is only one unless seeds are requested.
for (let seed = first; seed <= (seeds === undefined ? first : last); seed++)
  test(`two displays of one quantity agree in every sample of every fault, seed ${seed}`, async ({ ui }) => {
    await runSampledRound(ui, seed, SAMPLED_STEPS.filter(isSelected));
  });

for (let seed = first; seed <= last; seed++)
  test(`every figure agrees with the books through all faults and operations, seed ${seed}`, async ({ ui }) => {
    await runRound(ui, seed, "long", ALL_STEPS.filter(isSelected));
  });

if (isSelected("attached"))
  withoutCluster.describe("attached to Apache Kafka", () => {
    withoutCluster.use(SCREEN);
    withoutCluster("what is known agrees with the books, and the rest is shown as unknown", async ({ page }) => {
      const jars = kafkaJars();
      if (!jars.ok) return withoutCluster.skip(true, jars.reason);
      await runAttachedRound(page, jars.classPath);
    });
  });
