/** A short round of `pnpm queue-failures`, with each kind of kill once. */
import { expect, test } from "vitest";
import { javaProgram } from "../../references/clients/available.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { runRound, VICTIMS } from "../../faults/queue-failures/round.ts";

describeWith(javaProgram("QueueWorker.java"), "a queue whose workers and brokers are killed", ({ classPath }) => {
  test(
    "every job is accepted or dead-lettered, and none is delivered after its accept",
    { timeout: 600_000 },
    async () => {
      const { problems, jobs, deliveries, deadLettered } = await runRound({
        classPath,
        victims: VICTIMS,
        log: () => {},
      });
      expect(problems).toEqual([]);
      expect(deadLettered).toBeGreaterThan(0);
      expect(deliveries).toBeGreaterThan(jobs);
    },
  );
});
