import { expect, onTestFinished, test, vi } from "vitest";
import { serve, valuesOf } from "./harness.ts";

test("a read creates no composite signal, which would retain the request until a major collection", async () => {
  const harness = await serve();
  await harness.send("PUT", "/topics/orders", { partitions: 1 });
  await harness.send("POST", "/topics/orders/records", { value: 1 });
  const any = vi.spyOn(AbortSignal, "any");
  onTestFinished(() => any.mockRestore());
  expect(await valuesOf(harness, "orders")).toEqual(["1"]);
  expect(any).not.toHaveBeenCalled();
});
