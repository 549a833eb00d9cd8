/** Generated tables and lines, saved as different programs save them, give every file reader the same records. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { HttpClient } from "@vitrine/live-client";
import { afterAll, expect, test } from "vitest";
import { jsonOf } from "../../../../../packages/connect/src/plugin/index.ts";
import { startSource } from "../../../../../packages/connect/src/testing/source.ts";
import { startBroker } from "../../../../../packages/connect/test/one-broker.ts";
import { fileSource } from "../../../../../packages/connectors/src/files/index.ts";
import { importFile } from "../../../../console/src/features/import/import-file.ts";
import { parseInit } from "../../../../server/src/init/parse-init.ts";
import { commandRunner } from "../../../test/command-runner.ts";
import { defineDataCommands } from "../../definitions/data.ts";

const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
const below = (count: number) => randomBelow(random, count);
const pick = <Item>(items: readonly Item[]) => items[below(items.length)]!;

const node = await startBroker();
const { engine } = node;
const { run, url, close } = await commandRunner(
  defineDataCommands,
  { cluster: sharedCluster(engine), role: "gateway", guard: { clusterId: engine.clusterId, token: "token" } },
  ["--token", "token"],
);
const http = new HttpClient({ baseUrl: url });
const directory = mkdtempSync(join(tmpdir(), "vitrine-readers-"));
afterAll(async () => {
  await close().then(() => node.stop());
  rmSync(directory, { recursive: true });
});

type Format = "csv" | "ndjson" | "lines";

interface SavedFile {
  readonly format: Format;
  readonly bytes: Buffer<ArrayBuffer>;
  readonly charset: string;
  /** The values that it holds, in order. */
  readonly values: readonly string[];
}

const WORDS = ["Zoë", "a b", 'say "hi"', "x,y", "x;y", "a|b\tc", "back\\slash", "'", "two\r\nlines", "été\n"];

/** For each kind of column, a cell as it is written and its JSON. A column's last cell settles its type. */
const CELLS: Record<string, (isLast: boolean, hasSemicolons: boolean) => readonly [string, string]> = {
  count: () => same(String(below(2_000) - 1_000)),
  big: () => same(String(9_007_199_254_740_993n + BigInt(below(1_000)))),
  price: (isLast, hasSemicolons) => {
    const [thousands, rest, cents] = [1 + below(9), 100 + below(900), isLast ? "25" : pick(["", "5", "125"])];
    const [group, mark] = hasSemicolons ? [".", ","] : [",", "."];
    const fraction = (point: string) => (cents === "" ? "" : point + cents);
    return [`${thousands}${pick(["", group])}${rest}${fraction(mark)}`, `${thousands}${rest}${fraction(".")}`];
  },
  zip: (isLast) => text(isLast ? "01067" : String(10_000 + below(80_000))),
  paid: () => pick([same("true"), ["FALSE", "false"], ["True", "true"]]),
  "Straße, Nr.": () => text(pick(WORDS)),
  constructor: () => text(`2024-03-${10 + below(20)}`),
};
const same = (json: string) => [json, json] as const;
const text = (cell: string) => [cell, JSON.stringify(cell)] as const;

function table(): { lines: string[]; values: string[] } {
  const separator = pick([",", ";", "\t", "|"]);
  const [quotesAll, trailing, spacing] = [below(4) === 0, pick(["", "", separator]), pick(["", "", " "])];
  const line = (cells: readonly string[]) =>
    cells
      .map((cell) => (quotesAll || /[,;|\t"\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell))
      .join(separator + (trailing === "" ? spacing : "")) + trailing;
  const names = ["id", ...Object.keys(CELLS).filter((name) => name === "price" || below(3) > 0)];
  const lines = [...pick([[], [], [`sep=${separator}`], [separator.repeat(2)]]), line(names)];
  // Some tables are longer than the console's batches.
  const values = Array.from({ length: below(10) === 0 ? 1_200 : 1 + below(8) }, (_, id) => id).map(
    (id, _, { length }) => {
      const isLast = id === length - 1;
      const cells = names.map((name) => {
        if (name === "id") return same(String(id));
        return !isLast && below(6) === 0 ? ["", "null"] : CELLS[name]!(isLast, separator === ";");
      });
      lines.push(line(cells.map(([written]) => written)), ...(below(8) === 0 ? [pick(["", " ", separator])] : []));
      return `{${names.map((name, at) => `${JSON.stringify(name)}:${cells[at]![1]}`).join()}}`;
    },
  );
  return { lines, values };
}

function content(format: Format): { lines: string[]; values: string[] } {
  if (format === "csv") return table();
  const values = Array.from({ length: 1 + below(8) }, (_, n) =>
    format === "lines"
      ? ` ${n} ${pick(WORDS).replaceAll(/[\r\n]/g, "")}`
      : `{"n":${CELLS["big"]!(true, false)[1]},"s":${text(pick(WORDS))[1]}}`,
  );
  const padded = (value: string) => [pick(["", " "]) + value + pick(["", "\t"]), ...pick([[], [], [""], [" "]])];
  return { values, lines: format === "lines" ? values : values.flatMap(padded) };
}

function saved(format: Format, { lines, values } = content(format)): SavedFile {
  const lineBreak = pick(["\n", "\r\n", "\r"]);
  const all = lines.join(lineBreak) + pick(["", lineBreak]);
  const [charset, bytes] = pick([
    ["utf-8", Buffer.from(all)],
    ["utf-8", Buffer.from(`\ufeff${all}`)],
    ["utf-8", Buffer.from(`\ufeff${all}`, "utf16le")],
    ["windows-1252", Buffer.from(all, "latin1")],
  ] as const);
  return { format, bytes, charset, values };
}

let topics = 0;

/** Gives `write` a new topic, and returns its values. */
async function valuesAfter(write: (topic: string) => Promise<unknown>): Promise<string[]> {
  const topic = `t${topics++}`;
  await write(topic);
  const path = `/topics/${topic}/records?offset=0&limit=2000&value_format=text`;
  const { records } = JSON.parse(await http.text("GET", path)) as { records: { value: string }[] };
  return records.map(({ value }) => value);
}

/** Each returns the values or throws the error. Null: it does not read such a file. */
const READERS: Record<string, (file: SavedFile, isInvalid: boolean) => Promise<readonly string[]> | null> = {
  upload: ({ format, bytes, charset }) =>
    valuesAfter(async (topic) => {
      const type = { csv: "text/csv", ndjson: "application/x-ndjson", lines: "text/plain" }[format];
      const path = `${url}/topics/${topic}/values${format === "lines" ? "?split=lines" : ""}`;
      const response = await fetch(path, {
        method: "POST",
        headers: { "content-type": `${type}; charset=${charset}` },
        body: bytes,
      });
      const body = await response.text();
      if (!response.ok) throw new Error((JSON.parse(body) as { detail: string }).detail);
    }),
  command: ({ format, bytes, charset }, isInvalid) =>
    valuesAfter(async (topic) => {
      const command = `produce ${topic} --file INPUT --format ${format} --charset ${charset}`;
      const { stderr } = await run(command, { input: bytes, exitCode: Number(isInvalid) });
      if (isInvalid) throw new Error(stderr);
    }),
  console: ({ format, bytes, charset: encoding }) =>
    valuesAfter(async (topic) => {
      const csv = { delimiter: "", headerLine: null, types: "", hasSchema: false };
      const { error } = await importFile(
        new Blob([bytes]),
        { ...csv, format, encoding, keyField: "", hasEnvelopes: false, keepsTimestamps: true, skip: 0, query: {} },
        {
          produce: (request) => http.text("POST", `/topics/${topic}/records`, request),
          onProgress() {},
          signal: new AbortController().signal,
        },
      );
      if (error !== null) throw new Error(error);
    }),
  seed: (file) => (file.format === "lines" ? null : seeded(file)),
  source: (file) => (file.bytes[0] === 0xff ? null : followed(file)),
};

async function seeded({ format, bytes, charset }: SavedFile): Promise<string[]> {
  const errors: string[] = [];
  const declared = `topics: [{name: a, records: [{file: a.${format}, charset: ${charset}}]}]`;
  const readBytes = () => ({ ok: true as const, value: bytes });
  const state = await parseInit(
    { text: declared, name: "f", readFile: () => expect.unreachable(), readBytes, env: {} },
    errors,
  );
  if (errors.length > 0) throw new Error(errors.join());
  return state.topics[0]!.records.map(({ value }) =>
    Buffer.from((value as { base64: string }).base64, "base64").toString(),
  );
}

async function followed({ format, bytes, charset, values }: SavedFile): Promise<string[]> {
  const file = join(directory, `${topics++}`);
  writeFileSync(file, bytes);
  const settings = {
    topic: "t",
    file,
    format,
    "file.charset": charset,
    "poll.interval.ms": "1",
    "last.line.wait.ms": "0",
  };
  const source = await startSource(fileSource, settings);
  const records = await source.next(values.length).finally(() => source.stop());
  return records.map(({ value: { value } }) => (typeof value === "string" ? value : jsonOf(value)));
}

test.each([
  ["csv", 40],
  ["ndjson", 12],
  ["lines", 12],
] as const)("every reader gets the values of %s files", async (format, count) => {
  for (let n = 0; n < count; n++) {
    const file = saved(format);
    for (const [name, read] of Object.entries(READERS)) {
      const values = await read(file, false);
      if (values !== null)
        expect(values, `${name}: ${JSON.stringify(file.bytes.toString("latin1", 0, 500))}`).toEqual(file.values);
    }
  }
});

test.each([
  ["csv", "n,id\n1,a\n2,9007199254740993x\n3,\n", ""],
  ["ndjson", '\n{"id":"a"}\n{"id":"9007199254740993x"}\n{"id":null}', ""],
  ["ndjson", '{"id":"a"}\n{"id":"9007199254740993x"}\n{"id":null}', " --header h=1"],
  ["lines", '{"id":"a"}\n{"id":"9007199254740993x"}\n{"id":null}', ""],
])("the command takes keys from a field of %s %j%s", async (format, input, more) => {
  const topic = `t${topics++}`;
  const command = `produce ${topic} --file INPUT --format ${format}${more}`;
  if (format !== "csv") {
    const { stderr } = await run(`${command} --key id`, { input, exitCode: 1 });
    expect(stderr).toContain("replace --key with --key-field");
  }
  await run(`${command} --key-field id`, { input });
  const { records } = JSON.parse(await http.text("GET", `/topics/${topic}/records`)) as { records: { key: unknown }[] };
  expect(records.map(({ key }) => key)).toEqual(["a", "9007199254740993x", null]);
});

test.each<[Format, string[], RegExp]>([
  ["csv", ["Sales", "", "id;n", "1;2"], /line 1 may be a title, because it does not have the columns of line 3/i],
  ["csv", ["id;n", "1;1.249", "2;980"], /"1.249" in column "n" of line 2 is ambiguous/],
  ["csv", ["id,n", "1,9.5", "2,n/a", "3,120"], /column "n" has numbers, but line 3 has "n\/a"/i],
  ["csv", ["id,n", "1"], /has 1 cell, but line 1 has 2 columns/],
  ["csv", ["id,n", '1,"open'], /a quote in .* is not closed/i],
  ["csv", ["i\0d\0", "\x001\0"], /has NUL characters/],
  ["ndjson", ["[", "1]"], /a JSON array that spans several lines/],
])("every reader rejects the %s %j with the same cause", async (format, lines, cause) => {
  const file = saved(format, { lines, values: ["never"] });
  for (const [name, read] of Object.entries(READERS)) {
    const reading = read(file, true);
    if (reading !== null) await expect(reading, name).rejects.toThrow(cause);
  }
});

test.each(["csv", "ndjson", "lines"] as const)("every reader rejects %s in an unnamed code page", async (format) => {
  const file = { format, bytes: Buffer.from('"Zoë"\n"Zoë"\n', "latin1"), charset: "utf-8", values: ["never"] };
  for (const [name, read] of Object.entries(READERS)) {
    const reading = read(file, true);
    if (reading !== null) await expect(reading, name).rejects.toThrow(/not (?:valid )?UTF-8/);
  }
});
