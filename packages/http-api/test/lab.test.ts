/** The lab's routes on real brokers. The lab itself only reports what it was asked to run. */
import { text } from "node:stream/consumers";
import { LAB_SCENARIOS, type LabDryRun } from "@vitrine/api";
import type { Lab } from "@vitrine/operations";
import { expect, test } from "vitest";
import { startGateway, WITH_TOKEN } from "./small-gateway.ts";

test("a scenario that would disturb other topics names them, and runs only on request", async () => {
  const runs: string[] = [];
  const lab: Lab = {
    running: null,
    topics: new Set(["own"]),
    preview: () => ({ hindrance: null, acts: [{ verb: "kill", node: 3 }] }),
    async run(name, { keepsTopics, onProcessChange }) {
      runs.push(`${name} ${keepsTopics}`);
      onProcessChange?.(3, "running", "exited");
    },
    stop: () => void runs.push("stopped"),
  };
  const topicRates = () => new Map(Object.entries({ own: 50, orders: 7.6 }));
  const { call, createTopic, finish, get, open, pass, status } = await startGateway(undefined, () => ({
    lab: async () => lab,
    topicRates,
  }));
  await createTopic("orders", [0], { assignments: { 0: [3] } });
  const { name } = LAB_SCENARIOS.find(({ disturbs }) => disturbs)!;
  const { severity, verdict } = await call<LabDryRun["acts"][number]>("POST", "/brokers/3/kill?dry_run=1");
  expect(await call("POST", `/lab/${name}?dry_run=1`)).toEqual({
    scenario: name,
    hindrance: null,
    acts: [{ verb: "kill", broker: 3, severity, verdict }],
    under_load: [{ topic: "orders", records_per_second: 8 }],
    etag: expect.stringMatching(/^".+"$/),
  });
  expect(await status("POST", `/lab/${name}?disturb=1`, undefined, { ...WITH_TOKEN, "if-match": '"other"' })).toBe(412);
  expect(await status("POST", `/lab/${name}?disturb=1`)).toBe(401);
  expect(await status("POST", `/lab/${name}?keep=1`, undefined, WITH_TOKEN)).toBe(409);
  expect(await status("POST", "/lab/unknown", undefined, WITH_TOKEN)).toBe(404);
  for (const query of ["disturb=1", "disturb=1&keep=1"])
    await finish(text(await open("POST", `/lab/${name}?${query}`, WITH_TOKEN)));
  expect([await status("DELETE", "/lab"), await status("DELETE", "/lab", undefined, WITH_TOKEN)]).toEqual([401, 204]);
  expect(runs).toEqual([`${name} false`, `${name} true`, "stopped"]);
  await pass(1_500);
  expect(JSON.stringify(await get("/actions?action=control-process"))).toContain(
    '"name":"3","field":"process","before":"running","after":"exited"',
  );
});
