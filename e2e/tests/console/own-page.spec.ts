/** Tests pages served from another origin: the manual's examples and a React page. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { rolldown } from "rolldown";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type FileServer, startFileServer } from "../../fixtures/connect/file-server.ts";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { codeBlocks } from "../../fixtures/manual/manual-blocks.ts";
import { produce } from "../../fixtures/cluster/topics.ts";
import { ROOT } from "../../tools/run-command.ts";

const example = (name: string) => readFileSync(join(ROOT, "apps/examples", name), "utf8");

let site: FileServer;
let cluster: RunningCluster;
/** Files that the tests generate. */
const generated = new Map<string, string>();

test.beforeAll(async () => {
  site = await startFileServer(
    (name) => generated.get(name) ?? example(name).replaceAll("http://127.0.0.1:8080", cluster.url),
  );
  cluster = await startCluster({ args: ["--brokers", "1", "--allow-origin", `http://localhost:${site.port}`] });
});
test.afterAll(async () => {
  await cluster?.stop();
  await site?.[Symbol.asyncDispose]();
});

test("the README's page shows the records of its curl line, also from a topic that does not exist yet", async ({
  page,
}) => {
  test.skip(...unlessInstalled("curl"));
  const readme = readFileSync(join(ROOT, "README.md"), "utf8").replaceAll("http://127.0.0.1:8080", cluster.url);
  const [, curl, html] = /```sh\n(curl .*)\n```[^]*?```html\n([^]*?)```/.exec(readme)!;
  generated.set("index.html", html!);
  await page.goto(`http://localhost:${site.port}/index.html`);
  for (const text of ['"hello"', '"hello" "hello"']) {
    execFileSync("sh", ["-c", curl!], { stdio: "ignore" });
    await expect(page.locator("body")).toHaveText(text);
  }
});

test("an EventSource resumes after its server stops and starts again", async ({ page, browserName }) => {
  // Firefox stops reconnecting after a refused connection, so it needs the manual's function.
  const follow =
    browserName === "firefox"
      ? codeBlocks("http-consume.md").find(({ code }) => code.startsWith("function follow"))!.code
      : 'const follow = (url, show) => new EventSource(url + "?offset=earliest").addEventListener("records", show);';
  const args = ["--brokers", "1", "--allow-origin", `http://localhost:${site.port}`];
  await using own = await startCluster({ args });
  await produce(own, "resumed", "before");
  generated.set(
    "resumed.html",
    `<body><script>
      ${follow}
      follow("${own.ready.brokers[0]!.http}/topics/resumed/records", ({ data }) => {
        for (const { v } of JSON.parse(data).r) document.body.append(v, " ");
      });
    </script>`,
  );
  await page.goto(`http://localhost:${site.port}/resumed.html`);
  await expect(page.locator("body")).toHaveText("before");
  expect((await own.control("/brokers/1/stop")).status).toBe(200);
  await page.waitForEvent("requestfailed", (request) => /REFUSED/.test(request.failure()!.errorText));
  expect((await own.control("/brokers/1/restart")).status).toBe(200);
  await produce(own, "resumed", "after");
  await expect(page.locator("body")).toHaveText("before after");
});

test("order updates and van positions from one page appear on every page", async ({ context }) => {
  await cluster.json("/topics/board", { method: "PUT", body: '{"config":{"cleanup.policy":"compact"}}' });
  const [here, there] = [await context.newPage(), await context.newPage()];
  for (const page of [here, there]) await page.goto(`http://localhost:${site.port}/orders.html`);
  // A redraw replaces the cards, so each click waits for the last one.
  const untilLive = () => expect(there.getByRole("status")).toHaveText("live");
  await untilLive();
  await here.getByRole("button", { name: "New order" }).click();
  const columns = there.locator("section");
  await columns.nth(0).getByRole("button").hover();
  await there.mouse.down();
  // A record that arrives during a click must not cancel it. The status is rewritten for each one.
  await there.getByRole("status").evaluate((status) => (status.textContent = ""));
  await cluster.json("/topics/board/records", { method: "POST", body: '{"key":"other","value":{}}' });
  await untilLive();
  await there.mouse.up();
  await expect(here.locator("section").nth(1).getByRole("button")).toHaveCount(1);
  await there.reload();
  await expect(columns.nth(1).getByRole("button")).toHaveCount(1);
  for (const step of [1, 2]) {
    await untilLive();
    await columns.nth(step).getByRole("button").click();
  }
  await expect(here.locator("main button")).toHaveCount(0);

  for (const page of [here, there]) await page.goto(`http://localhost:${site.port}/map.html`);
  await here.getByRole("button", { name: "Send a van" }).click();
  await expect(there.getByRole("status")).toHaveText("1 on the road");
  await expect(there.locator("main div")).toHaveCount(1);
});

test("visitor activity is counted", async ({ page }) => {
  await page.goto(`http://localhost:${site.port}/activity.html`);
  await page.getByRole("button", { name: "Lamp" }).click();
  await expect(page.getByRole("status")).toHaveText("Product views since you arrived: 1");
});

test("React hooks show records, topics and groups, and a disallowed origin gets instructions", async ({ page }) => {
  const bundle = await rolldown({
    input: join(ROOT, "e2e/fixtures/browser/react-page.jsx"),
    platform: "browser",
    transform: { define: { "process.env.NODE_ENV": '"development"' } },
  });
  generated.set("react.js", (await bundle.generate({ format: "esm" })).output[0].code);
  generated.set("react.html", '<!doctype html><main></main><script type="module" src="react.js"></script>');
  for (const value of ["one", "two", "three"]) await produce(cluster, "greetings", value);
  const stock = (records: object[]) =>
    cluster.json("/topics/stock/records", { method: "POST", body: JSON.stringify(records) });
  await stock([1, 2].flatMap((value) => ["lamp", "desk"].map((key) => ({ key, value, partition: 0 }))));
  await page.goto(`http://localhost:${site.port}/react.html?cluster=${cluster.url}`);
  await expect(page.getByRole("status")).toHaveText("live");
  await expect(page.getByRole("listitem")).toHaveText(["two", "three"]);
  await expect(page.getByTitle("topics")).toContainText("greetings");
  await expect(page.getByTitle("groups")).toContainText("greeters 1");
  await expect(page.getByTitle("error")).toHaveText("422");
  await expect(page.getByTitle("states")).toHaveText("caught-up error loading caught-up");
  await expect(page.getByTitle("stock")).toHaveText('[["lamp",2],["desk",2],["lamp",2]]');
  await stock([
    { key: "desk", tombstone: true, partition: 0 },
    { key: "lamp", value: 3, partition: 0 },
  ]);
  await expect(page.getByTitle("stock")).toHaveText('[["lamp",3],["lamp",3]]');

  const warning = page.waitForEvent("console", (message) => message.type() === "warning");
  await page.goto(`http://127.0.0.1:${site.port}/react.html?cluster=${cluster.url}`);
  expect((await warning).text()).toContain(`--allow-origin http://127.0.0.1:${site.port}`);
});

test("PC13 eight tabs without WebSockets all write, and get each other's records", async ({ context }) => {
  await context.routeWebSocket(/./, (socket) => socket.close());
  generated.set(
    "tabs.html",
    `<!doctype html><button>Send</button><p></p><script type="module">
      import { connect } from "${cluster.url}/client.js";
      const cluster = connect();
      const show = (records) => document.querySelector("p").append(...records.map(({ value }) => value));
      cluster.subscribe("tabs", show, { from: "earliest" });
      document.querySelector("button").onclick = () => cluster.produce("tabs", { key: "k", value: location.hash });
    </script>`,
  );
  await produce(cluster, "tabs", "start");
  const tabs = await Promise.all(Array.from({ length: 8 }, () => context.newPage()));
  await Promise.all(tabs.map((tab, index) => tab.goto(`http://localhost:${site.port}/tabs.html#${index}`)));
  for (const tab of tabs) await expect(tab.getByRole("paragraph")).toHaveText("start");
  for (const [index, tab] of tabs.entries()) {
    await tab.getByRole("button").click();
    await expect(tab.getByRole("paragraph")).toContainText(`#${index}`);
  }
  for (const tab of tabs) await expect(tab.getByRole("paragraph")).toHaveText("start#0#1#2#3#4#5#6#7");
});
