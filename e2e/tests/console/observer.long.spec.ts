import { ALL_STEPS, runRound, test } from "../../faults/observer/round.ts";

const [first = 1, last = first] = (process.env["OBSERVER_SEEDS"] ?? "1-2").split("-").map(Number);
const steps = ALL_STEPS.filter((step) => process.env["OBSERVER_STEPS"]?.split(",").includes(step) ?? true);

test.describe.configure({ mode: "parallel" });

for (let seed = first; seed <= last; seed++)
  test(`every figure agrees with the books through all faults and operations, seed ${seed}`, async ({ ui }) => {
    await runRound(ui, seed, "long", steps);
  });
