/** `consume --filter` on topics in which only some keys and values have a schema. */
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../../packages/connect/test/one-broker.ts";
import { SchemaValues } from "../../../../../packages/schema-registry/src/schema-values.ts";
import { MemoryRegistry } from "../../../../../packages/schema-registry/test/memory-registry.ts";
import { commandRunner } from "../../../test/command-runner.ts";
import { defineDataCommands } from "../../definitions/data.ts";

const node = await startBroker(FEW_COORDINATORS);
const registry = new MemoryRegistry();
const values = new SchemaValues(registry);
const { run, url, close } = await commandRunner(
  defineDataCommands,
  {
    cluster: sharedCluster(node.engine),
    role: "gateway",
    guard: { clusterId: node.engine.clusterId, token: null },
    schemas: () => Promise.resolve(values),
  },
  [],
);
afterAll(() => close().then(() => node.stop()));

async function send(method: string, path: string, body: object): Promise<void> {
  const response = await fetch(`${url}/topics/${path}`, { method, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
}

test("a filter sees decoded fields, and --decode only selects the form of the output", async () => {
  const ids = Array.from({ length: 12 }, (_, id) => id);
  const plain = (id: number) => ({ key: `k${id}`, value_text: ` {"id":\n${id}}`, partition: id % 2 });
  await send("PUT", "_schemas", { partitions: 1 });
  await send("PUT", "bills", { partitions: 2 });
  await send("POST", "bills/records", ids.slice(0, 4).map(plain));
  const schema = JSON.stringify({ type: "record", name: "Bill", fields: [{ name: "id", type: "long" }] });
  await registry.call("POST", "/subjects/bills-value/versions", { schema });
  const encoded = ids.slice(4).map((id) => ({ key: `k${id}`, value: { id }, partition: id % 2 }));
  await send("POST", "bills/records?schema=latest", encoded);
  for (const [at, form] of ["--json", "--json --decode"].entries()) {
    const all = (await run(`consume bills -e ${form}`)).lines;
    const expected = all.filter((line) => !/"key":"k[0-18]"/.test(line)).toSorted();
    const consumed = async (more = "") =>
      (await run(`consume bills -e ${form} --filter (value.id>1)and(value.id!=8)${more}`)).lines;
    expect(expected).toHaveLength(9);
    expect((await consumed()).toSorted()).toEqual(expected);
    const inTwoRuns = [...(await consumed(` -g g${at} -n 4`)), ...(await consumed(` -g g${at}`))];
    expect(inTwoRuns.toSorted()).toEqual(expected);
  }
});

test("a value that cannot be decoded fails only a filter that needs it", async () => {
  const unknownSchema = Buffer.from([0, 0, 0, 3, 231, 14]).toString("base64");
  await send("POST", "numbers/records", [{ key: "a", value_b64: unknownSchema }]);
  expect((await run("consume numbers -e --json --filter key=a")).lines).toEqual(
    (await run("consume numbers -e --json")).lines,
  );
  expect((await run("consume numbers -e --filter value.id=7", { exitCode: 1 })).stderr).toContain("Cannot decode");
});
