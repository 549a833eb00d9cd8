/** Runs the commands and the page of the manual's SQL tutorial as printed, and checks the reference's examples. */
import { execFile, spawn } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "@playwright/test";
import { TYPE_HEADERS } from "@vitrine/core";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { startFileServer } from "../../fixtures/connect/file-server.ts";
import { codeBlocks, printedCommands } from "../../fixtures/manual/manual-blocks.ts";

const [start] = codeBlocks("sql.md");
const blocks = ["keep-a-live-total-of-shared-state", "query-a-topic"].flatMap((anchor) =>
  codeBlocks(`sql.md#${anchor}`),
);
const PRINTED_URL = "http://127.0.0.1:8080";
const WAIT = { timeout: 60_000, intervals: [100] };

/** The rows of an output, without a byte order mark and notices, and with timestamps masked. */
const rowsOf = (output: string) =>
  output
    .trim()
    .replaceAll(/\b\d{13}\b/g, "TIME")
    .split(/\r?\n/)
    .filter((line) => line !== "" && !line.startsWith('{"@notice"'));

test("the SQL tutorial runs as printed", async ({ page }) => {
  test.setTimeout(180_000);
  expect(start!.code).toMatch(/^npx vitrine up --detach --allow-origin \S+\nB=\S+\n$/);
  const html = blocks.find(({ language }) => language === "html")!.code;
  await using site = await startFileServer(() => html.replaceAll(PRINTED_URL, cluster.url));
  const origin = `http://localhost:${site.port}`;
  await using cluster = await startCluster({ args: ["--brokers", "1", "--allow-origin", origin] });
  const env = { ...process.env, B: cluster.url };
  const run = async (code: string) => {
    const script = `curl() { command curl -sS -w '%{http_code}' "$@"; }\n${code}`;
    const { stdout } = await promisify(execFile)("bash", ["-c", script], { env, timeout: WAIT.timeout });
    expect(stdout, code).toMatch(/20[01]$/);
    return stdout.slice(0, -3);
  };

  using stack = new DisposableStack();
  /** Starts a command that keeps running, and returns a function that gives its output so far. */
  const follow = (code: string) => {
    const child = spawn("bash", ["-c", `exec ${code}`], { env, stdio: ["ignore", "pipe", "ignore"] });
    stack.defer(() => child.kill());
    let output = "";
    child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
    return async () => output;
  };
  const expectPage = (...lines: string[]) => expect(page.locator("li, p")).toHaveText([...lines, "Live"], WAIT);

  /** Returns the output of the last query. A query that has ended runs again, as the tutorial advises. */
  let queryOutput = async () => "";
  for (const { language, code } of blocks) {
    if (language === "text") await expect.poll(async () => rowsOf(await queryOutput()), WAIT).toEqual(rowsOf(code));
    else if (language === "html") {
      await page.goto(`${origin}/index.html`);
      await expectPage("ada: 160", "grace: 99.9");
    } else if (code.includes("# keeps running")) queryOutput = follow(code);
    else if (/-d ['"]SELECT/.test(code)) queryOutput = () => run(code);
    else await run(code);

    if (code.includes("-X PATCH")) await expectPage("grace: 99.9", "ada: 40");
  }

  await expect.poll(follow(printedCommands("sql.md", "/changes")), WAIT).toMatch(/"grace"[^]*event: caught-up/);
  await run("curl -X PATCH -d '{\"paid\": true}' $B/topics/invoices/keys/i1");
  await expectPage("grace: 99.9");
  await run("curl -d 'CREATE TABLE overall AS SELECT 1 AS id, SUM(amount) AS total FROM invoices GROUP BY 1' $B/sql");
  await expect.poll(() => run("curl -d 'SELECT total FROM overall' $B/sql"), WAIT).toBe('{"TOTAL":259.90}\n');

  // A table that follows a database takes its columns from a change event.
  const event = { op: "c", after: { id: 1 }, source: { lsn: 1 }, ts_ms: 1 };
  const headers = { [TYPE_HEADERS.key]: "id=int32", [TYPE_HEADERS.value]: "id=int32" };
  const body = JSON.stringify({ key: { id: 1 }, value: event, headers });
  await cluster.json("/topics/shop.public.orders/records", { method: "POST", body });
  const examples = codeBlocks("sql-reference.md").filter(({ language }) => language === "sql");
  const checked = await cluster.fetch("/sql/check", { method: "POST", body: examples.map((b) => b.code).join("") });
  expect(await checked.json()).toEqual({ errors: [] });
});
