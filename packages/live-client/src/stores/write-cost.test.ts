/** The work for many pending writes, counted in calls, because it must not grow with the square of their number. */
import { expect, onTestFinished, test, vi } from "vitest";
import { ModelPage, ModelTopic } from "../../test/model-topic.ts";
import { scriptNetwork, tick } from "../../test/scripted-network.ts";
import { KeyWrites } from "./key-writes.ts";
import { LatestSelection } from "./latest-selection.ts";

scriptNetwork();

const COUNT = 50;
const KEYS = Array.from({ length: COUNT }, (_, at) => `k${at}/`);

test("a response concerns only the writes of its key", async () => {
  const page = new ModelPage(new ModelTopic<number>());
  page.delaysReads = true;
  const results = Promise.all(KEYS.map((key) => page.store.tryUpdate(key, () => 1)));
  await tick();
  const step = vi.spyOn(KeyWrites.prototype, "step");
  while (page.responses.length > 0) {
    await page.respond();
    page.serve();
  }
  expect((await results).filter(({ isWritten }) => isWritten)).toHaveLength(COUNT);
  // One read and one record for each key.
  expect(step.mock.calls.length).toBeLessThanOrEqual(2 * COUNT);
});

test.each(["key", "keyPrefix"])("a record does not compare every pending key with every %s filter", async (name) => {
  const page = new ModelPage(new ModelTopic<number>());
  const stores = KEYS.map((key) => page.newStore({ filter: { [name]: key } }));
  for (const store of stores) onTestFinished(store.subscribe(() => {}));
  await tick();
  await page.deliver();
  const results = Promise.all(stores.map((store, at) => store.update(KEYS[at]!, () => 1)));
  await tick();
  const selects = vi.spyOn(LatestSelection.prototype, "selects");
  for (const reader of page.readers) {
    page.serve();
    await page.respond();
    await page.deliver(Infinity, [reader]);
  }
  expect(await results).toEqual(KEYS.map(() => 1));
  // A write that ends looks for the stores of its key a few times.
  expect(selects.mock.calls.length).toBeLessThanOrEqual(5 * COUNT * COUNT);
});
