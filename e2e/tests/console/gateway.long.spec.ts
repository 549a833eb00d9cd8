import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { startReverseProxy } from "../../fixtures/http/reverse-proxy.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

test.use({
  clusterArgs: ["--rack-per-broker", "--allowed-host", "kafka.localhost", "--path-prefix", "/ops/kafka"],
});

test("after a gateway kill the page retains its state and reconnects, and a new ticket signs in again", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  const gateway = () => childrenOf(cluster.ready.pid).find((child) => child.command.includes("gateway"));
  const before = gateway();
  test.skip(before === undefined, "the gateway runs inside the supervisor here");
  await createTopic(cluster, "before");
  await ui.open("/topics");
  await expect(page.getByTestId("topic-before")).toBeVisible();
  process.kill(before!.pid, "SIGKILL");
  await waitFor(
    async () => gateway() !== undefined && gateway()!.pid !== before!.pid && (await cluster.fetch("/readyz")).ok,
    {
      what: "a new gateway",
      timeoutMs: 40_000,
    },
  );
  await expect(page.getByTestId("topic-before")).toBeVisible();
  await createTopic(cluster, "after");
  await expect(page.getByTestId("topic-after")).toBeVisible();
  await ui.live();
  await expect(page.getByTestId("connection-banner")).toBeHidden();

  await page.goto(cluster.output.match(/https?:\/\/\S+\?ticket=[\w-]+/g)!.at(-1)!);
  await ui.open("/events?type=admin");
  await expect(page.getByTestId("event-row")).toHaveText([/Topic after was created/, /Topic before was created/]);
  await ui.open("/brokers");
  await ui.runProcessAction("broker-1", "freeze");
  await expect(page.getByTestId("broker-1-state")).toHaveText("frozen");
  await ui.runProcessAction("broker-1", "unfreeze");
  await expect(page.getByTestId("broker-1-state")).toHaveText("online");
});

for (const strips of [true, false])
  test(`behind a proxy with its own host and path, which ${strips ? "strips the prefix" : "forwards the prefix"}`, async ({
    browser,
    cluster,
  }) => {
    await using proxy = await startReverseProxy({ target: cluster.url, prefix: "/ops/kafka", strips });
    const url = `http://kafka.localhost:${proxy.port}/ops/kafka`;
    const { ticket } = await cluster.json<{ ticket: string }>("/v1/tickets", {
      method: "POST",
      headers: { authorization: `Bearer ${cluster.ready.token}` },
    });
    const context = await browser.newContext({ storageState: { cookies: [], origins: [] } });
    const page = await context.newPage();
    const sockets: string[] = [];
    page.on("websocket", (socket) => sockets.push(socket.url()));
    await page.goto(`${url}/?ticket=${ticket}`);
    await expect(page.getByTestId("data-age")).toHaveAttribute("data-state", "live");
    expect(page.url()).toMatch(new RegExp(`^${url}/c/[^/?]+$`));
    expect(sockets).toEqual([`${url.replace("http", "ws")}/v1/ws?faults=off`]);

    // Covers a command, a lazily loaded page and a direct load of its URL.
    const topic = strips ? "taken-off" : "passed-on";
    await page.getByTestId("nav-topics").click();
    await page.getByTestId("create-topic").first().click();
    await page.getByTestId("create-topic-name").fill(topic);
    expect(await page.getByTestId("create-topic-curl").textContent()).toContain(`${url}/topics/${topic}`);
    await page.getByTestId("create-topic-submit").click();
    await expect(page.getByTestId("log-0").getByText("Leader")).toBeVisible();
    await page.reload();
    await expect(page.getByTestId("log-0").getByText("Leader")).toBeVisible();

    // The session cookie is scoped to the prefix, so other applications on the host do not receive it.
    const cookies = await context.cookies(`${url}/`);
    expect(cookies).toMatchObject([{ path: "/ops/kafka", httpOnly: true }]);
    expect(await page.evaluate(async () => (await fetch("/ops/kafka/v1/session")).json())).toEqual({ control: true });

    await page.getByTestId("nav-manual").click();
    await page.getByRole("banner").getByRole("link", { name: "API reference" }).click();
    await page.getByRole("link", { name: "Console" }).click();
    await expect(page.getByTestId("data-age")).toHaveAttribute("data-state", "live");
    expect(proxy.requests.filter((line) => !line.includes(" /ops/kafka/"))).toEqual([]);
    await context.close();
  });
