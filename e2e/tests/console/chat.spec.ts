import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { rolldown } from "rolldown";
import { runChat, startChatCluster } from "../../fixtures/browser/chat.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { startFileServer } from "../../fixtures/connect/file-server.ts";
import { ROOT } from "../../tools/run-command.ts";

test.use({ ignoreHTTPSErrors: true });

test("two users of the chat example get private rooms, history and senders, through a broker kill", async ({
  browser,
}) => {
  test.slow();
  await using chat = await startChatCluster();
  expect(await runChat(browser, chat, chat.cluster.url)).toEqual(["websocket"]);
});

test("PC15 a hook that was denied loads after a grant, and is emptied by a sign-out", async ({ page }) => {
  const bundle = await rolldown({ input: join(ROOT, "e2e/fixtures/browser/denied-page.jsx"), platform: "browser" });
  const { output } = await bundle.generate({ format: "esm" });
  const html = '<!doctype html><main></main><script type="module" src="room.js"></script>';
  await using site = await startFileServer((name) => (name === "room.js" ? output[0].code : html));
  const origin = `http://localhost:${site.port}`;
  await using cluster = await startCluster({
    secure: true,
    args: ["--brokers", "1", "--allow-origin", origin],
  });
  const post = (path: string, body: object) => cluster.json(path, { method: "POST", body: JSON.stringify(body) });
  await post("/topics/rooms/records", { key: "lunch", value: "hello" });
  let keys: string[] | null = ["other"];
  await page.exposeFunction(
    "requestToken",
    () => keys && post("/page-tokens", { subject: "ann", topics: ["rooms"], keys }),
  );
  await page.goto(`${origin}/room.html?cluster=${cluster.url}`);
  await expect(page.getByRole("status")).toHaveText("error");
  keys = ["lunch"];
  await page.getByRole("button").click();
  await expect(page.getByRole("status")).toHaveText("caught-up hello");
  keys = null;
  await page.getByRole("button").click();
  await expect(page.getByRole("status")).toHaveText("loading");
});
