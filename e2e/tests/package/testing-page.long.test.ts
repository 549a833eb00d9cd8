/** Playwright and the failure reports of "Kafka in your tests". standalone.long.test.ts runs the other languages. */
import { globSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { BROWSER_CONFIG, playwrightProject, TYPED_EXAMPLES } from "../../fixtures/manual/playwright-project.ts";
import type { UserProject } from "../../fixtures/manual/user-project.ts";
import { runCommand } from "../../tools/run-command.ts";

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });
const dir = mkdtempSync(join(tmpdir(), "vitrine-testing-"));
const clusters = () => globSync(join(dir, "vitrine-ephemeral-*"));
const REPORT = /Client errors.*UNKNOWN_TOPIC_OR_PARTITION for GET \S+ missing.*End of the log:.*broker-1 /s;
const FAILURE = `await vitrine.produce("orders", { value: "evidence" });
  await fetch(vitrine.url + "/topics/missing");
  throw new Error("planted");`;
let user: UserProject;

beforeAll(async () => {
  user = await playwrightProject(join(dir, "project"));
  user.env["TMPDIR"] = dir;
});
afterEach(async () => {
  const left = clusters();
  await user.stopAll(left.map((path) => path.replace(dir, "..")));
  rmSync(join(user.dir, "failing"), { recursive: true, force: true });
  expect(left).toEqual([]);
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

function writeFailing(file: string, code: string): void {
  mkdirSync(join(user.dir, "failing"));
  user.write(`failing/${file}`, code);
}

/** The cluster has outlived the tests with its records, and the printed command stops it. */
async function expectKept(output: string): Promise<void> {
  const link = /Console +(\S+ticket=\S+)/.exec(output)![1];
  expect(await (await fetch(new URL("/topics/orders/records?offset=earliest", link))).text()).toContain("evidence");
  await user.run(/Stop +(.+)/.exec(output)![1]!);
}

test.each(["module", "commonjs"])("the Playwright examples pass and are typed in a %s project", async (type) => {
  user.write("package.json", JSON.stringify({ type }));
  // Without the file's name, the command also runs the examples of the testing reference.
  const run = printedCommands("testing.md", "playwright test").trim().split("\n").at(-1)!.replace("orders.spec.ts", "");
  expect((await user.run(`${run} --config ${BROWSER_CONFIG}`)).stdout).toMatch(/using 2 workers.*4 passed/s);
  const flags = "--ignoreConfig --noEmit --strict --module node16 --target esnext --lib esnext,dom --types node";
  const compiled = await runCommand("tsc", [...flags.split(" "), ...TYPED_EXAMPLES], { cwd: user.dir });
  expect(compiled.exitCode, compiled.output).toBe(0);
});

test("on a secured cluster, Playwright trusts only its certificate, and a token has only its grants", async () => {
  writeFailing(
    "trust.spec.ts",
    `import { startVitrine } from "vitrine";
     import { expect, test } from "vitrine/playwright";
     test.use({ vitrineOptions: { secure: true, topics: ["orders"] } });
     test("trust", async ({ page, request, securedVitrine, ignoreHTTPSErrors }) => {
       expect(ignoreHTTPSErrors).toBe(false);
       for (const url of ["url", "schemaRegistryUrl", "connectUrl"].map((name) => securedVitrine[name])) {
         await page.goto(url + "/");
         await request.get(url + "/");
       }
       const other = await startVitrine({ secure: true });
       await expect(page.goto(other.url)).rejects.toThrow("ERR_CERT_AUTHORITY_INVALID");
       await expect(request.get(other.url)).rejects.toThrow("certificate");
       await other.stop();
     });
     test("tokens", async ({ request, securedVitrine: { createPageToken, url } }) => {
       const grant = { topics: ["orders"], operations: ["WRITE"], keyPrefixes: ["ada/"] };
       for (const options of [grant, { grants: [grant], expiresInS: 60 }]) {
         const headers = { authorization: "Bearer " + (await createPageToken(options)) };
         const write = (key) => request.post(url + "/topics/orders/records", { headers, data: { key, value: 1 } });
         expect([(await write("ada/1")).ok(), (await write("bob/1")).status()]).toEqual([true, 403]);
       }
       await expect(createPageToken({ topics: ["orders"], keyPrefix: "ada/" })).rejects.toThrow("keyPrefix");
       await expect(createPageToken({ topics: ["orders"], expiresInS: 3601 })).rejects.toThrow("3600");
     });`,
  );
  user.write(
    "failing/own-arguments.spec.ts",
    `import { test } from "vitrine/playwright";
     import config from "../${BROWSER_CONFIG}";
     test.use({ vitrineOptions: { secure: true }, launchOptions: config.use.launchOptions });
     test("connects", ({ page, vitrine }) => page.goto(vitrine.url + "/"));`,
  );
  user.write(
    "failing/unsecured.spec.ts",
    `import { expect, test } from "vitrine/playwright";
     test("verifies", ({ ignoreHTTPSErrors }) => expect(ignoreHTTPSErrors).toBe(false));
     test("has no secured members", ({ securedVitrine }) => {});`,
  );
  const { stdout } = await user.run(`npx playwright test --config ${BROWSER_CONFIG} failing`, 1);
  expect(stdout).toMatch(/securedVitrine requires a secured cluster.*1 failed.*4 passed/s);
});

test("Playwright attaches the report to a failed test, keeps its cluster, and continues on another", async () => {
  writeFailing(
    "a.spec.ts",
    `import { expect, test } from "vitrine/playwright";
     test("fails", async ({ vitrine }) => { ${FAILURE} });
     for (const value of ["second", "third"])
       test(value, async ({ vitrine }) => {
         await vitrine.produce("orders", { value });
         expect(await vitrine.records("orders")).toMatchObject([{ value }]);
       });`,
  );
  const { stdout, stderr } = await user.run("VITRINE_KEEP=1 npx playwright test -c failing --reporter list", 1);
  expect(stdout).toMatch(/attachment #1: vitrine.*1 failed.*2 passed/s);
  expect(stderr).toMatch(REPORT);
  await expectKept(stderr);
});

test("each Playwright test counts from zero in SQL", async () => {
  const ksql = `CREATE STREAM IF NOT EXISTS clicks (page STRING)
      WITH (KAFKA_TOPIC = 'clicks', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
    CREATE TABLE IF NOT EXISTS views AS SELECT page, COUNT(*) AS n FROM clicks GROUP BY page;`;
  writeFailing(
    "a.spec.ts",
    `import { expect, test } from "vitrine/playwright";
     for (const name of ["first", "second"])
       test(name, async ({ vitrine }) => {
         await fetch(vitrine.url + "/sql", { method: "POST", body: ${JSON.stringify(ksql)} }).then((r) => r.text());
         await vitrine.produce("clicks", { value: { page: "home" } });
         expect(await vitrine.records("VIEWS", { count: 1 })).toMatchObject([{ value: { N: 1 } }]);
       });`,
  );
  const { stdout } = await user.run("npx playwright test -c failing --reporter list");
  expect(stdout).toContain("2 passed");
});

test.each(["0", "1"])("vitest reports the errors of the failed test only, with VITRINE_KEEP=%s", async (keep) => {
  writeFailing(
    "a.test.mjs",
    `import { afterAll, beforeEach, test } from "vitest";
     import { startVitrine } from "vitrine";
     const vitrine = await startVitrine();
     beforeEach(() => vitrine.clear());
     beforeEach((context) => vitrine.reportOnFailure(context));
     afterAll(() => vitrine.stop());
     test("passes", () => fetch(vitrine.url + "/topics/earlier"));
     test("fails", async () => { ${FAILURE} });
     test("follows", () => {});`,
  );
  const { stderr } = await user.run(`VITRINE_KEEP=${keep} npx vitest run --root failing`, 1);
  expect(stderr).toMatch(REPORT);
  expect(stderr).not.toContain(":topic earlier");
  if (keep === "1") await expectKept(stderr);
});

test("exec allows an origin, and reports on and keeps the three brokers of a failed command", async () => {
  const script = `curl -sf -H "Origin: http://localhost:5173" -d evidence $VITRINE_URL/topics/orders/values
    curl -s $VITRINE_URL/topics/missing; exit 7`;
  const exec = "npx vitrine exec --brokers 3 --allow-origin http://localhost:5173";
  const { stderr } = await user.run(`VITRINE_KEEP=1 ${exec} -- sh -c '${script}'`, 7);
  expect(stderr).toMatch(REPORT);
  await expectKept(stderr);
});

test("exec reports the outage of a secured cluster, and deletes the cluster", async () => {
  const login = "--cacert $VITRINE_CA_FILE -u $VITRINE_USERNAME:$VITRINE_PASSWORD";
  const script = `curl -s ${login} -d "$0" $VITRINE_URL/v1/faults`;
  const { stderr } = await user.run(`npx vitrine exec --secure -- sh -c '${script}; exit 7' '{"outage":"refuse"}'`, 7);
  expect(stderr).toMatch(/1 problem:\n +critical/);
});
