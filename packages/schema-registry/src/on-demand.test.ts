import type { Engine } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { schemaValuesOnDemand } from "./on-demand.ts";

test("SR23 all callers share one registry, created on first use", async () => {
  let engines = 0;
  const schemas = schemaValuesOnDemand(() => {
    engines++;
    return {} as Engine;
  });
  expect(engines).toBe(0);
  const [first, second] = await Promise.all([schemas(), schemas()]);
  expect(second).toBe(first);
  expect(engines).toBe(1);
});
