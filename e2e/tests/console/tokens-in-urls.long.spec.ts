/** A page without a library uses `sendBeacon` and `EventSource` on a secured cluster, through a proxy. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, type Page, test } from "@playwright/test";
import type { CreatedApiToken, CreatedPageToken } from "@vitrine/api";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { type FileServer, startFileServer } from "../../fixtures/connect/file-server.ts";
import { startCompressingProxy } from "../../fixtures/http/compressing-proxy.ts";
import { startNginx } from "../../fixtures/http/nginx.ts";
import { installed } from "../../fixtures/manual/installed.ts";

const HTML = `<script>
  const seen = [];
  let source, cursor;
  function listen(url) {
    source = new EventSource(url + "&events=unnamed" + (cursor ? "&cursor=" + encodeURIComponent(cursor) : ""));
    source.onmessage = ({ data, lastEventId }) => (seen.push(JSON.parse(data).value), (cursor = lastEventId));
    return new Promise((resolve) => (source.onopen = () => resolve()));
  }
  const json = (value) => new Blob([JSON.stringify(value)], { type: "application/json" });
</script>`;

let cluster: RunningCluster;
let site: FileServer;

test.beforeAll(async () => {
  site = await startFileServer(() => HTML);
  const args = ["--brokers", "1", "--allow-origin", `http://*.localhost:${site.port}`];
  cluster = await startCluster({ secure: true, args });
});
test.afterAll(async () => {
  await cluster?.stop();
  await site?.[Symbol.asyncDispose]();
});

async function tokens<Reply = CreatedApiToken>(...args: string[]): Promise<Reply> {
  const { run } = await commandLine(() => ({}));
  const { code, stdout, stderr } = await run(["tokens", ...args, "--json", "--data-dir", cluster.dataDir]);
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout) as Reply;
}

async function usePage(page: Page, proxyPort: number, topic: string): Promise<void> {
  await createTopic(cluster, topic, { partitions: 1 });
  const writer = await tokens("url", topic);
  const backend = await tokens("create", "backend");
  const reader = await tokens<CreatedPageToken>("page", topic, "--token", backend.token);
  const topicUrl = `http://localhost:${proxyPort}/topics/${topic}`;
  const writeUrl = `${topicUrl}/values?access_token=${writer.token}`;
  const beacon = (body: string) => `navigator.sendBeacon("${writeUrl}", ${body})`;
  const listen = (token: string) => page.evaluate(`listen("${topicUrl}/records?access_token=${token}")`);
  const expected: unknown[] = [];
  const receives = (value: unknown) => {
    expected.push(value);
    return expect.poll(() => page.evaluate("seen")).toEqual(expected);
  };

  await page.goto(`http://shop.localhost:${site.port}/index.html`);
  await listen(reader.token);
  await page.evaluate(beacon("json({ click: 1 })"));
  await receives({ click: 1 });
  await page.evaluate(beacon('"plain text"'));
  await receives("plain text");

  // Another origin has no cached preflight, so this beacon needs one after its page is gone.
  const leaving = await page.context().newPage();
  await leaving.goto(`http://blog.localhost:${site.port}/index.html`);
  await leaving.evaluate(`addEventListener("pagehide", () => ${beacon("json({ left: true })")})`);
  await leaving.goto(`http://blog.localhost:${site.port}/next.html`);
  await receives({ left: true });

  await cluster.fetch(`/tokens/${backend.id}`, { method: "DELETE" });
  await expect.poll(() => page.evaluate("source.readyState === EventSource.CLOSED")).toBe(true);
  const post = () => page.evaluate(`fetch("${writeUrl}", { method: "POST", body: "missed" }).then((r) => r.status)`);
  expect(await post()).toBe(201);
  await listen((await tokens<CreatedPageToken>("page", topic)).token);
  await receives("missed");
  await cluster.fetch(`/tokens/${writer.id}`, { method: "DELETE" });
  expect(await post()).toBe(401);

  const files = readdirSync(cluster.dataDir, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  const traces = [
    cluster.output,
    ...files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), "latin1")),
    ...(await Promise.all(["/actions", "/metrics", "/tokens"].map(async (path) => (await cluster.fetch(path)).text()))),
  ];
  const isFound = (text: string) => traces.some((trace) => trace.includes(text));
  expect([writer.id, writer.token.slice(-20), reader.token.slice(-20)].map(isFound)).toEqual([true, false, false]);
}

test("beacons and an EventSource work behind nginx", async ({ page }) => {
  const program = installed("nginx", ["/usr/sbin"]);
  if (!program.ok) return test.skip(true, program.reason);
  await using nginx = await startNginx(program.path, cluster.url, "");
  await usePage(page, nginx.port, "behind-nginx");
});

test("beacons and an EventSource work behind compressing middleware", async ({ page }) => {
  await using proxy = await startCompressingProxy(cluster.url);
  await usePage(page, proxy.port, "behind-compression");
});
