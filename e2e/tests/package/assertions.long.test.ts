/** "Assertions without sleeps", as printed. The pytest plugin's tests repeat the group waits with librdkafka. */
import { dirname, join } from "node:path";
import { runInThisContext } from "node:vm";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import type * as Library from "../../../apps/vitrine/src/index.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { codeBlocks, printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { runCommand } from "../../tools/run-command.ts";

const SECTION = "testing-reference.md#assertions-without-sleeps";

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });
const entry = await vitrineEntry();
const { startVitrine } = (await import(join(dirname(entry), "index.js"))) as typeof Library;
const vitrine = await startVitrine({ brokers: 3, topics: ["orders:3"] });
const kafka = new Kafka({ brokers: vitrine.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
const service = kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 100 });
await service.subscribe({ topic: "orders" });
await service.run({ eachMessage: ({ message: { key, value } }) => vitrine.produce("invoices", { key, value }) });
afterAll(() => service.disconnect().finally(() => vitrine.stop()));

function shell(script: string) {
  const setup = `export VITRINE_URL=${vitrine.url}; vitrine() { '${process.execPath}' '${entry}' "$@"; }`;
  return runCommand("sh", ["-ec", `${setup}\n${script}`]);
}

async function runExample(text: string): Promise<void> {
  const { code } = codeBlocks(SECTION).find((block) => block.language === "js" && block.code.includes(text))!;
  const example = runInThisContext(`async (vitrine, expect) => {${code}}`) as (...names: unknown[]) => Promise<void>;
  await example(vitrine, expect);
}

test("the JavaScript example passes", async () => {
  await runExample("untilGroupReady");
});

test.each([
  ["groups wait", '{"id":8}\nGroup billing has caught up.'],
  ["curl", '"value":"/wA="'],
])("the example with %s passes", async (text, expected) => {
  const result = await shell(printedCommands(SECTION, text));
  expect(result).toMatchObject({ exitCode: 0, output: expect.stringContaining(expected) });
});

test("a command that times out exits with 1 and the reason", async () => {
  const result = await shell("vitrine groups wait absent --timeout 0");
  expect(result).toMatchObject({ exitCode: 1, output: expect.stringContaining("absent does not exist") });
});

test("compact leaves the newest record of each key, in one partition or in all", async () => {
  await shell("vitrine topics create prices --partitions 2 --config cleanup.policy=compact");
  const records = [0, 1].flatMap((partition) => ["1", "2"].map((value) => ({ key: "a", value, partition })));
  await vitrine.produce("prices", records);
  const values = async () => (await vitrine.records("prices")).map(({ value }) => value);
  expect(await vitrine.compact("prices", { partition: 1 })).toMatchObject({ complete: true, recordsRemoved: 1 });
  expect(await values()).toEqual(["1", "2", "2"]);
  expect(await vitrine.compact("prices")).toMatchObject({ recordsRemoved: 1, notes: [] });
  expect(await values()).toEqual(["2", "2"]);
  await expect(vitrine.compact("orders")).rejects.toThrow("cleanup.policy");
});

test("a member that the gateway hosts is ready", async () => {
  const body = JSON.stringify({ topics: ["orders"], from: "latest" });
  const headers = { "content-type": "application/json" };
  expect((await fetch(`${vitrine.url}/groups/page/members`, { method: "POST", headers, body })).ok).toBe(true);
  await vitrine.untilGroupReady("page");
});

test("records return as written, and a timeout shows them", async () => {
  const data = ["é", "", "7", "{", '{"id":9007199254740993}', Buffer.from([255, 0]), null];
  const written = data.map((one) => ({ key: one, value: one, headers: { h: one }, partition: 0 }));
  await vitrine.produce("exact", written);
  expect(await vitrine.records("exact")).toMatchObject(written);
  const unmatched = vitrine.records("exact", { match: () => false, timeoutMs: 0 });
  await expect(unmatched).rejects.toThrow(/^Expected 1 matching record within 0 ms.*exact has 7 records\n.*é/);
  await expect(vitrine.produce("exact", { value: { total: NaN } })).rejects.toThrow('"total" is not a JSON value');
});

test("the example with a schema passes, and only the schema of another subject gives a warning", async () => {
  const fields = ["id", "cents"].map((name) => ({ name, type: "long" }));
  const body = JSON.stringify({ schema: JSON.stringify({ type: "record", name: "Payment", fields }) });
  const init = { method: "POST", headers: { "content-type": "application/json" }, body };
  expect((await fetch(`${vitrine.schemaRegistryUrl}/subjects/payments-value/versions`, init)).ok).toBe(true);
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  await runExample("payments");
  const large = { id: 2n ** 62n, cents: 1 };
  await vitrine.produce("payments", { key: "ada", value: large });
  expect((await vitrine.records("payments")).at(-1)!.value).toEqual(large);
  const printed = await shell("vitrine topics wait payments --filter 'value.id = 7'");
  expect(printed).toMatchObject({ exitCode: 0, output: expect.stringContaining('"cents":1250') });
  await vitrine.produce("payments", { value: "{" }, { format: "text" });
  expect(warn.mock.calls).toEqual([]);

  await expect(vitrine.produce("payments", { value: { id: "x" } })).rejects.toThrow("payments-value");
  await vitrine.produce("refunds", { value: large }, { schema: "payments-value:1" });
  expect(await vitrine.records("refunds", { format: "schema" })).toMatchObject([{ value: large }]);
  await vitrine.records("refunds", { match: () => false, count: 0 });
  expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringContaining("were not decoded")]);
});

test("a record that is acknowledged but not replicated is neither caught up with nor silently absent", async () => {
  await vitrine.untilCaughtUp("billing");
  await shell("vitrine topics alter orders --config min.insync.replicas=3");
  await vitrine.stopBroker(3);
  await vitrine.untilCaughtUp("billing", { timeoutMs: 100_000 });
  await shell(`curl -fsS "$VITRINE_URL/topics/orders/values?acks=1&key=late" -d '{"id":9}'`);
  await expect(vitrine.untilCaughtUp("billing", { timeoutMs: 0 })).rejects.toThrow("not yet replicated");
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  expect(await vitrine.records("orders", { filter: "key = late", count: 0 })).toEqual([]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("not replicated"), "VitrineWarning"]]);
  await vitrine.restart(3);
  await vitrine.untilCaughtUp("billing");
  expect(await vitrine.records("invoices", { filter: "key = late", count: 0 })).toHaveLength(1);
});

test("a wrong argument fails instead of matching everything", async () => {
  const records = vitrine.records.bind(vitrine) as (...given: unknown[]) => Promise<unknown>;
  await expect(records("orders", { match: () => Promise.resolve(false) })).rejects.toThrow("not async");
  await expect(records("orders", { match: { key: "ada" } })).rejects.toThrow("must be a function");
  await expect(records("orders", null)).rejects.toThrow("takes options");
  await expect(records(undefined)).rejects.toThrow("needs a name");
});

test("a user keeps its permissions through a clear, unless it is replaced", async () => {
  await using secured = await startVitrine({ secure: true, topics: ["orders"] });
  const status = async (login: Library.VitrineLogin) => {
    const access = `--cacert '${secured.security.caFile}' -u ${login.username}:${login.password}`;
    return (await shell(`curl -s -o /dev/null -w '%{http_code}' ${access} ${secured.url}/topics/orders/records`))
      .output;
  };
  expect(await status(await secured.createUser("eve", { role: "admin" }))).toBe("200");
  expect(await status(await secured.createUser("eve"))).toBe("200");
  await secured.clear();
  expect(await status(await secured.createUser("eve"))).toBe("200");
  expect(await status(await secured.createUser("eve", { replace: true }))).toBe("403");
  expect(await status(await secured.createUser("new", { role: "admin", replace: true }))).toBe("200");
});
