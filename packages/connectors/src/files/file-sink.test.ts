import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseJson, type SchemaAndValue } from "@vitrine/connect/plugin";
import { startSink } from "@vitrine/connect/testing";
import { expect, test } from "vitest";
import { LONG_FRACTION, PRICE, RATE, TYPED_JSON, TYPED_ROW } from "../../test/typed-row.ts";
import { fileSink } from "./index.ts";

async function written(settings: Record<string, string>, ...values: SchemaAndValue[]): Promise<string[]> {
  using directory = mkdtempDisposableSync(join(tmpdir(), "vitrine-file-sink-"));
  const file = join(directory.path, "out");
  const sink = await startSink(fileSink, { file, ...settings });
  await sink.put(values.map((value) => ({ value })));
  await sink.stop();
  expect(sink.reported).toEqual([]);
  return readFileSync(file, "utf8").trimEnd().split("\n");
}

test("IO8 a CSV cell has the digits of a Decimal or a long fraction", async () => {
  expect((await written({ format: "csv" }, TYPED_ROW))[1]).toBe(
    `12.50,-0.000000001,[12.50],2024-03-15,00:00:00.001,1969-12-31T23:59:59.999Z,AP8=,9007199254740993,${LONG_FRACTION}`,
  );
  expect((await written({ format: "csv", "vitrine.defaults": "0.6" }, TYPED_ROW))[1]).toBe(
    `12.50,-1E-9,"[""BOI=""]",19797,1,-1,AP8=,9007199254740993,${LONG_FRACTION}`,
  );
  const plain = { value: parseJson(`{"a":${LONG_FRACTION},"b":-1e400,"c":[${LONG_FRACTION}]}`) };
  expect((await written({ format: "csv" }, plain))[1]).toBe(`${LONG_FRACTION},-1e400,[${LONG_FRACTION}]`);
});

test("IO8 lines and NDJSON keep every digit, and JSON follows decimal.format", async () => {
  const values = [PRICE, RATE, TYPED_ROW];
  expect(await written({ format: "lines" }, ...values)).toEqual(["12.50", LONG_FRACTION, TYPED_JSON.READABLE]);
  expect(await written({ format: "ndjson" }, ...values)).toEqual(["12.50", LONG_FRACTION, TYPED_JSON.READABLE]);
  const earlier = { format: "ndjson", "vitrine.defaults": "0.6" };
  expect(await written(earlier, ...values)).toEqual(['"BOI="', LONG_FRACTION, TYPED_JSON.BASE64]);
  const numeric = { format: "ndjson", "decimal.format": "NUMERIC", "time.format": "NUMERIC" };
  expect(await written(numeric, ...values)).toEqual(["12.50", LONG_FRACTION, TYPED_JSON.NUMERIC]);
});
