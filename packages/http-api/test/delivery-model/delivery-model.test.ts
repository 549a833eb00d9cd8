import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ModelRun } from "./run.ts";
import { startSite } from "./site.ts";

test("PC2 every kind of reader gets each record once and in order, or a gap", async () => {
  const run = new ModelRun(await startSite(), fc.readConfigureGlobal().seed!);
  await run.start();
  await run.play(["reload", "write"]);
  await run.play(["busyReconnect", "retention", "compaction"]);
  expect(run.readersWithoutGap("retention")).toEqual([]);
  await run.play(["none", "recreation"]);
  await run.play(["brokerRestart", "write"]);
  await run.play(["halfOpen", "write"]);
  await run.play(["lostResponses", "recreation"]);
});
