/** A server-rendered React page, in strict mode, that continues after its snapshots. */
import { join } from "node:path";
import { expect, type Page, test } from "@playwright/test";
import { connect } from "@vitrine/live-client/browser";
import { rolldown } from "rolldown";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type FileServer, startFileServer } from "../../fixtures/connect/file-server.ts";
import { ROOT } from "../../tools/run-command.ts";

let site: FileServer;
let cluster: RunningCluster;

test.beforeAll(async () => {
  const bundle = await rolldown({
    input: join(ROOT, "e2e/fixtures/browser/hydrated-page.jsx"),
    platform: "browser",
    transform: { define: { "process.env.NODE_ENV": '"development"' } },
  });
  const { code } = (await bundle.generate({ format: "esm" })).output[0];
  const html = '<!doctype html><main></main><script type="module" src="page.js"></script>';
  site = await startFileServer((name) => (name === "page.js" ? code : html));
  const origin = `http://localhost:${site.port}`;
  cluster = await startCluster({
    args: ["--brokers", "1", "--allow-origin", origin],
    env: { VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "100" },
  });
});
test.afterAll(async () => {
  await cluster?.stop();
  await site?.[Symbol.asyncDispose]();
});

/** Opens the page, not yet hydrated, on a new topic with two records. */
async function openPage(page: Page, topic: string, config: object = {}) {
  const { url } = cluster;
  const write = (key: string, value?: number) => {
    const body = JSON.stringify(value === undefined ? { key, tombstone: true } : { key, value });
    return cluster.json(`/topics/${topic}/records`, { method: "POST", body });
  };
  await cluster.json(`/topics/${topic}`, { method: "PUT", body: JSON.stringify({ partitions: 1, config }) });
  await write("a", 1);
  await write("b", 2);
  const client = connect(url);
  const initial = { url, topic, history: await client.history(topic), latest: await client.latest(topic) };
  await page.addInitScript(`globalThis.initial = ${JSON.stringify(initial)}`);
  await page.goto(`http://localhost:${site.port}/page.html`);
  return { client, write };
}

test("CS1 CS9 hooks miss nothing before hydration or while hidden, and restart only for new arguments", async ({
  page,
}) => {
  const errors: string[] = [];
  let subscriptions = 0;
  page.on("pageerror", ({ message }) => errors.push(message));
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("websocket", (socket) =>
    socket.on("framesent", ({ payload }) => payload.includes('"sub"') && subscriptions++),
  );
  const { write } = await openPage(page, "sales");
  const click = (name: string) => page.getByRole("button", { name }).click();
  const expectCaughtUp = (...texts: string[]) =>
    expect(page.locator("p")).toHaveText(texts.map((text) => `caught-up ${text}`));
  await expect(page.getByTitle(/page|latest/)).toHaveText(["loading 1 2", "loading a,1 b,2"]);

  await write("a");
  // Strict mode runs each effect twice, which reaches the server only if the socket is already open.
  await page.evaluate("openSocket()");
  await expect.poll(() => subscriptions).toBe(1);
  subscriptions = 0;
  await page.evaluate("hydrate()");
  await expect(page.getByTitle("new")).toHaveText("caught-up");
  await write("b", 3);
  await expectCaughtUp("1 2 deleted 3", "3", "b,3", "1 2 deleted 3", "1 2 deleted 3", "3");
  expect(subscriptions).toBe(6);

  await click("Toggle");
  await click("Clear");
  await write("c", 4);
  await click("Toggle");
  await expectCaughtUp("1 2 deleted 3 4", "3 4", "b,3 c,4", "1 2 deleted 3 4", "1 2 deleted 3 4", "4");

  await click("Filter");
  await expect(page.getByTitle("page")).toHaveText("caught-up 2 3");
  expect(errors).toEqual([]);
});

test("CS7 a cached page drops a key whose tombstone was compacted away", async ({ page }) => {
  const eager = { "segment.ms": "100", "delete.retention.ms": "1", "min.cleanable.dirty.ratio": "0.001" };
  const { client, write } = await openPage(page, "stock", { "cleanup.policy": "compact", ...eager });
  await write("b");
  const storedKeys = async () => {
    await write("c", 3);
    return (await client.history("stock", { limit: 1_000 })).records.map(({ key }) => key);
  };
  await expect.poll(storedKeys, { intervals: [100], timeout: 30_000 }).not.toContain("b");
  await page.evaluate("hydrate()");
  await expect(page.getByTitle("latest")).toHaveText("caught-up a,1 c,3");
});
