/** Separator detection in the HTTP API and the console against Python's csv module, on seeded texts with quotes. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { detectDialect, sampleRows } from "@vitrine/formats/csv";
import { expect, test } from "vitest";
import { CsvBodySplitter } from "../../../packages/http-api/src/body/index.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEED = process.env["VITRINE_TEST_SEED"] ?? "1";
const OPTIONS = { charset: null, recordBytes: 10_000, separator: null, headerLine: null, named: false, key: null };

interface Case {
  readonly text: string;
  readonly separator: string;
  readonly rows: readonly (readonly string[])[];
}

async function readRows(bytes: Buffer, cut: number): Promise<unknown[]> {
  const splitter = new CsvBodySplitter({ ...OPTIONS, types: "text" });
  const rows = [
    ...(await splitter.push(bytes.subarray(0, cut))),
    ...(await splitter.push(bytes.subarray(cut))),
    ...(await splitter.end()),
  ];
  return rows.map((row): unknown => JSON.parse(Buffer.from(row.columns.record(row).value).toString()));
}

describeWith(installed("python3"), "CSV compared with Python's csv module", ({ path }) => {
  test("3,000 texts have the same separator and rows", async () => {
    const script = join(import.meta.dirname, "../../references/comparisons/csv_quotes.py");
    const { stdout } = await promisify(execFile)(path, [script, SEED, "3000"], { maxBuffer: 1 << 26 });
    for (const [n, { text, separator, rows }] of (JSON.parse(stdout) as Case[]).entries()) {
      const shown = JSON.stringify(text);
      expect(detectDialect(sampleRows(text, 1), null), shown).toEqual({ separator, isSpaced: false, ambiguity: null });
      expect(await readRows(Buffer.from(text), n % text.length), shown).toEqual(rows);
    }
  });
});
