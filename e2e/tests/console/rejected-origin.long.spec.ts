/** A page is opened as 127.0.0.1, while only localhost is allowed. */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { startFileServer } from "../../fixtures/connect/file-server.ts";

test("the browser's console and status name a rejected origin, and the printed command allows it", async ({ page }) => {
  test.slow();
  using dir = mkdtempDisposableSync(join(tmpdir(), "vitrine-origin-"));
  await using site = await startFileServer(() => "<p>page</p>");
  const { run, shell } = await commandLine(() => ({ cwd: dir.path }));
  const originOf = (host: string) => `http://${host}:${site.port}`;
  const flagOf = (host: string) => `--allow-origin ${originOf(host)}`;
  const status = async () => (await run(["status"])).stdout;
  try {
    await run(`up --detach --brokers 1 --port 0 --topic t ${flagOf("localhost")}`.split(" "));
    const { gateway } = JSON.parse((await run(["status", "--json"])).stdout) as { gateway: string };
    const load = `import("${gateway}/client.js")`;
    for (const [host, call] of [
      ["beacon.localhost", `navigator.sendBeacon("${gateway}/topics/t/values", "x")`],
      ["socket.localhost", `void new WebSocket("${gateway.replace("http", "ws")}/ws")`],
    ] as const) {
      await page.goto(`${originOf(host)}/page.html`);
      await page.evaluate(call);
      await expect.poll(status).toContain(`need ${flagOf(host)}`);
    }

    await page.goto(`${originOf("127.0.0.1")}/page.html`);
    const events = `new Promise((_, fail) => (new EventSource("${gateway}/topics/t/records").onerror = fail))`;
    for (const call of [
      load,
      `fetch("${gateway}/topics")`,
      `fetch("${gateway}/topics/u", { method: "PUT" })`,
      events,
    ]) {
      const logged = page.waitForEvent("console", (message) => message.text().includes(flagOf("127.0.0.1")));
      expect(await page.evaluate(`${call}.then(() => "allowed", () => "rejected")`)).toBe("rejected");
      await logged;
    }
    const advice = /^If http:\/\/127\S+ is your page, run: .*?(vitrine restart .*)/m;
    await expect.poll(status).toMatch(advice);
    const { code, stdout } = await run(["status"]);
    expect(code).toBe(0);
    expect(await shell(`npx ${advice.exec(stdout)![1]}`, dir.path)).toMatchObject({ code: 0 });

    for (const host of ["127.0.0.1", "localhost", "beacon.localhost"]) {
      await page.goto(`${originOf(host)}/page.html`);
      expect(await page.evaluate(`${load}.then(() => true, () => false)`)).toBe(host !== "beacon.localhost");
    }
    expect(await (await fetch(`${gateway}/topics/t/values`)).text()).toBe("");
  } finally {
    await run(["down"]);
  }
});
