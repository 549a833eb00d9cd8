/** Checks the exports of a real SQL server. `e2e/tests/sql/duckdb-recipe.long.test.ts` runs them in DuckDB. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { expect, onTestFinished, test, vi } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../../packages/connect/test/one-broker.ts";
import { createSqlServer } from "../../../../../packages/sql/src/rest/server.ts";
import { startService, stream } from "../../../../../packages/sql/test/service-harness.ts";
import { runInDuckDb } from "./duckdb.ts";

/** Puts a `python3` on the PATH that keeps the first two exports. Returns the function that reads them. */
function keepExports() {
  const directory = mkdtempSync(join(tmpdir(), "vitrine-exports-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "python3"), `#!/bin/sh\ncp 0 1 '${directory}'\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${directory}${delimiter}${process.env["PATH"]}`);
  const linesOf = (file: string) => readFileSync(join(directory, file), "utf8").trimEnd().split("\n");
  return () => ["0", "1"].map((file) => linesOf(file).map((line) => JSON.parse(line) as unknown));
}

test.skipIf(process.platform === "win32")("each export has all rows, also if they take several events", async () => {
  const node = await startBroker(FEW_COORDINATORS);
  onTestFinished(() => node.stop());
  const { engine } = node;
  const { service, client } = startService(engine, "exports");
  const onError = (error: unknown) => expect.fail(String(error));
  const app = await createSqlServer({ service, engine, registry: null, connect: null, access: {}, onError });
  onTestFinished(() => app.close());
  const api = new ClusterApi({ url: await app.listen({ port: 0, host: "127.0.0.1" }), token: null });
  const sources = Object.entries({ sales: 1_100, refunds: 3 }).map(([name, length]) => ({
    name,
    rows: Array.from({ length }, (_, at) => ({ K: `${name}-${at}`, V: at })),
  }));
  for (const { name, rows } of sources)
    await client.run(`${stream(name)} INSERT INTO ${name} VALUES ${rows.map(({ K, V }) => `('${K}', ${V})`).join()}`);
  const readExports = keepExports();
  const options = { variables: new Map(), isJson: true };
  await runInDuckDb(api, "SELECT * FROM sales, refunds", options, new AbortController().signal);
  // The values of declared columns are exported as JSON text.
  const expected = sources.map(({ rows }) => rows.map(({ K, V }) => ({ K: `"${K}"`, V: `"${V}"` })));
  expect(readExports()).toEqual(expected);
});
