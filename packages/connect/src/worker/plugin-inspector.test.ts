import { expect, test } from "vitest";
import { PluginInspector } from "./plugin-inspector.ts";

const MODULE = new URL("../../test/plugins/counting.js", import.meta.url).href;

test("only an idle thread is released, and it then outlives the inspector", async () => {
  const inspector = new PluginInspector({ offsets: async () => [], log: () => undefined });
  const describing = inspector.call("describe", [MODULE]);
  expect(inspector.release(MODULE)).toBeNull();
  const plugins = await describing;
  const thread = inspector.release(MODULE)!;
  expect(inspector.release(MODULE)).toBeNull();
  await inspector.close();
  expect(await thread.calls.call("describe", [MODULE])).toEqual(plugins);
  await thread.end();
});
