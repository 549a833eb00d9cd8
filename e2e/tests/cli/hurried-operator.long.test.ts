import { expect, test } from "vitest";
import { runRound } from "../../faults/operator/round.ts";
import type { Step } from "../../faults/operator/steps.ts";

const ROUND_TIMEOUT_MS = 900_000;
const [first = 1, last = first] = (process.env["OPERATOR_SEEDS"] ?? "1-3").split("-").map(Number);
const steps = process.env["OPERATOR_STEPS"]?.split(",") as Step[] | undefined;

for (let seed = first; seed <= last; seed++)
  test(
    `a hurried operator loses no record, stops no healthy host and ends fully replicated, seed ${seed}`,
    { timeout: ROUND_TIMEOUT_MS },
    async ({ skip, annotate }) => {
      skip(process.platform !== "linux" || process.getuid?.() !== 0, "needs root on Linux, to mount a tmpfs");
      const summary = await runRound(seed, steps);
      expect(summary).toMatch(/ [1-9]\d+ records intact/);
      await annotate(summary);
    },
  );
