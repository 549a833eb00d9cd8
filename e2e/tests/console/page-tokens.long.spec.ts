/** Pages on another origin use a secured cluster with tokens that expire every two seconds, while records flow. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, type Page, test } from "@playwright/test";
import { type RunningCluster, startCluster, type UserClient } from "../../fixtures/cluster/cluster.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { ROOT } from "../../tools/run-command.ts";

test.use({ ignoreHTTPSErrors: true });

const RENEWALS = 4;
const JSON_BODY = { "content-type": "application/json" };

let cluster: RunningCluster;
let backend: ChildProcess;
let shop: UserClient;
let site: string;

test.beforeAll(async () => {
  const [port] = await freePorts(1);
  site = `http://localhost:${port}`;
  cluster = await startCluster({ secure: true, args: ["--brokers", "1", "--allow-origin", site] });
  shop = await cluster.createUser("shop", { role: "operator" });
  for (const topic of ["activity", "inbox"]) await cluster.fetch(`/topics/${topic}`, { method: "PUT" });
  const env = {
    B: cluster.url,
    PORT: String(port),
    TOKEN_SECONDS: "2",
    VITRINE_USER: shop.username,
    VITRINE_PASSWORD: shop.password,
    NODE_EXTRA_CA_CERTS: cluster.security.ca_file,
  };
  backend = spawn(process.execPath, [join(ROOT, "apps/examples/backend.mjs")], {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  await once(backend.stdout!, "data");
});
test.afterAll(async () => {
  backend?.kill();
  await cluster?.stop();
});

interface Seen {
  readonly values: number[];
  readonly errors: number[];
  readonly state: string;
}

/** The backend of a page that reads one topic. */
interface Tokens {
  issued: number;
  isDown: boolean;
}

/** Opens a page that consumes slowly enough for renewals to fall within its handler. */
async function openConsumer(page: Page, topic: string, call: string, user = shop): Promise<Tokens> {
  const tokens = { issued: 0, isDown: false };
  await cluster.fetch(`/topics/${topic}`, { method: "PUT", headers: JSON_BODY, body: '{"partitions":1}' });
  await page.route(`${site}/token`, async (route) => {
    if (tokens.isDown) return route.fulfill({ status: 503 });
    const body = JSON.stringify({ topics: [topic], groups: [topic], expires_in_s: 2 });
    const json = await user.json("/page-tokens", { method: "POST", headers: JSON_BODY, body });
    tokens.issued++;
    await route.fulfill({ json });
  });
  await page.goto(`${site}/style.css`);
  await page.addScriptTag({
    type: "module",
    content: `
      import { connect } from "${cluster.url}/client.js";
      const seen = (window.seen = { values: [], errors: [], state: "" });
      const cluster = connect(undefined, { token: () => fetch("/token") });
      cluster.onStatus(({ state }) => (seen.state = state));
      const onRecords = async (records) => {
        seen.values.push(...records.map(({ value }) => value));
        // A slow handler, so that tokens are renewed while records are being processed.
        await new Promise((resolve) => setTimeout(resolve, 60));
      };
      const options = { from: "earliest", onError: ({ status }) => seen.errors.push(status) };
      cluster.${call}"${topic}", onRecords, options);`,
  });
  return tokens;
}

const seenBy = (page: Page) => page.evaluate<Seen | undefined>("window.seen");

/** Produces 0, 1, 2 ... from `first` until the page has renewed its token several times. Returns the next value. */
async function produceDuringRenewals(topic: string, tokens: Tokens, first = 0): Promise<number> {
  const until = tokens.issued + RENEWALS;
  let next = first;
  await expect
    .poll(
      async () => {
        await cluster.json(`/topics/${topic}/values`, { method: "POST", headers: JSON_BODY, body: String(next++) });
        return tokens.issued;
      },
      { intervals: [40] },
    )
    .toBeGreaterThanOrEqual(until);
  return next;
}

const upTo = (count: number) => Array.from({ length: count }, (_, value) => value);

test("the example page produces and consumes with the tokens of its backend", async ({ page }) => {
  await page.goto(`${site}/activity.html`);
  for (let renewal = 0; renewal < 3; renewal++) await page.waitForResponse(`${site}/token`);
  await page.getByRole("button", { name: "Lamp" }).click();
  await expect(page.getByRole("status")).toHaveText("Product views since you arrived: 1");
});

test("each visitor of the inbox has its own channel, over WebSocket and SSE", async ({ page, browser }) => {
  const other = await browser.newPage({ ignoreHTTPSErrors: true, colorScheme: "dark" });
  await other.routeWebSocket(/./, (socket) => socket.close());
  const visitors = [page, other];
  for (const [at, visitor] of visitors.entries()) {
    await visitor.goto(`${site}/inbox.html`);
    const key = await visitor.getByText(/^visitor-/).textContent();
    await cluster.json(`/topics/inbox/values?key=${key}`, { method: "POST", body: `Order ${at} has shipped` });
  }
  for (const [at, visitor] of visitors.entries()) {
    await visitor.getByRole("button", { name: "Notify me" }).click();
    await expect(visitor.getByRole("listitem")).toHaveText([/^A reminder/, new RegExp(`^Order ${at}`)]);
    await visitor.getByRole("button", { name: "Try to write" }).click();
    await expect(visitor.getByRole("alert")).toContainText('cannot write the key "someone-else"');
  }
  await page.getByRole("button", { name: "Try to read" }).click();
  await expect(page.getByRole("alert")).toContainText('cannot read the key "someone-else"');
  await page.reload();
  await expect(page.getByRole("listitem")).toHaveText([/^A reminder/, /^Order 0/]);
  await other.close();
});

for (const transport of ["websocket", "sse"])
  test(`over ${transport}, renewals and a backend outage neither skip nor repeat a record`, async ({ page }) => {
    if (transport === "sse") await page.routeWebSocket(/./, (socket) => socket.close());
    const tokens = await openConsumer(page, transport, "subscribe(");
    let count = await produceDuringRenewals(transport, tokens);
    tokens.isDown = true;
    await expect.poll(() => seenBy(page)).toMatchObject({ state: "unauthorized" });
    tokens.isDown = false;
    count = await produceDuringRenewals(transport, tokens, count);
    await expect.poll(() => seenBy(page)).toMatchObject({ values: upTo(count), errors: [], state: "live" });
  });

test("a group member stays in its group, and learns when its user is deleted", async ({ page }) => {
  const read = { resource_name: "members", operation: "READ" } as const;
  const acls = (["TOPIC", "GROUP"] as const).map((type) => ({ ...read, resource_type: type }));
  const user = await cluster.createUser("member", { acls });
  const tokens = await openConsumer(page, "members", 'joinGroup("members", ', user);
  const members = async () => (await cluster.json<{ data?: { member_id: string }[] }>("/groups/members/members")).data;
  await expect.poll(members).toHaveLength(1);
  const [{ member_id: id }] = (await members()) as [{ member_id: string }];
  const count = await produceDuringRenewals("members", tokens);
  // Records that were not acknowledged yet are redelivered if an overloaded machine misses a renewal.
  await expect.poll(async () => [...new Set((await seenBy(page))?.values)]).toEqual(upTo(count));
  expect(await members()).toMatchObject([{ member_id: id }]);
  await cluster.fetch("/users/member", { method: "DELETE" });
  await expect.poll(() => seenBy(page)).toMatchObject({ state: "unauthorized" });
});
