import { runRound, test } from "../../faults/observer/round.ts";

test("the console, the status and the metrics agree with a workload's own books", async ({ ui }) => {
  await runRound(ui, 0, "short", ["kill", "outage", "searches", "steadyTransactions"]);
});
