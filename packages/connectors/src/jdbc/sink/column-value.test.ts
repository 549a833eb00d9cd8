/** Binds values to the columns of real tables, and compares what the database has stored (IO44, IO45). */
import { inspect } from "node:util";
import { type ConnectValue, parseJson } from "@vitrine/connect/plugin";
import { describe, expect, test } from "vitest";
import { open, postgresDatabase, sqliteDatabase } from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import type { Database } from "../database.ts";
import { fieldType } from "../field-type.ts";
import { binderFor } from "./column-value.ts";
import type { Cell } from "./cell.ts";
import type { RowChange } from "./row-change.ts";
import { RecordError } from "./sink-options.ts";

type Source = Partial<Cell> & { readonly origin?: RowChange["origin"] };
/** A pattern stands for a rejection with that reason. */
type Case = readonly [type: string, value: ConnectValue, stored: string | RegExp | null, source?: Source];

const CHANGE: Source = { origin: "envelope" };
const changeOf = (label: string): Source => ({ ...CHANGE, type: fieldType(label) });
const decodedFrom = (label: string, encoded: ConnectValue): Source => ({ type: fieldType(label), encoded });
const [ROUNDS, NO_UNIT, NO_NUMBER, BINARY] = [/would round/, /no unit/, /not a number/, /binary/];

async function expectStored(database: Database, cases: readonly Case[]): Promise<void> {
  await database.execute(`CREATE TABLE t (${cases.map(([type], index) => `c${index} ${type}`).join()})`);
  const { columns } = (await database.table(["t"]))!;
  for (const [index, [type, value, stored, { origin = "json", ...cell } = {}]] of cases.entries()) {
    const bind = () => binderFor(database.dialect, columns[index]!)({ name: "v", type: null, value, ...cell }, origin);
    const label = `${inspect(value)} in ${type}`;
    if (stored instanceof RegExp) {
      expect.soft(bind, label).toThrow(RecordError);
      expect.soft(bind, label).toThrow(stored);
      continue;
    }
    await database.execute(`INSERT INTO t (c${index}) VALUES (${database.placeholder(0)})`, [bind()]);
    const text = database.dialect === "sqlite" ? `quote(c${index})` : `c${index}`;
    expect.soft(await database.query(`DELETE FROM t RETURNING ${text}`), label).toEqual([[stored]]);
  }
}

test("a SQLite column stores a value unchanged, or rejects it", async () => {
  await expectStored(await open((await sqliteDatabase()).url), [
    ["text", null, "NULL"],
    ["text", true, "'1'"],
    ["integer", false, "0"],
    ["text", 1, "'1'"],
    ["text", 1e21, "'1e+21'"],
    ["", 1.5, "1.5"],
    ["blob", 1.5, "1.5"],
    ["real", NaN, "'NaN'"],
    ["real", Infinity, "9.0e+999"],
    ["integer", 2n ** 63n - 1n, "9223372036854775807"],
    ["", 5n, "5"],
    ["floating point", 2n ** 53n + 1n, "9007199254740993"],
    ["integer", 2n ** 63n + 1n, ROUNDS],
    ["numeric", 10n ** 20n, "1.0e+20"],
    ["double", 2n ** 53n + 1n, ROUNDS],
    ["double", 5n, "5.0"],
    ["varchar(30)", 2n ** 63n + 1n, "'9223372036854775809'"],
    ["", "007", "'007'"],
    ["charint", "007", /leading zeros/],
    ["company", "007", /leading zeros/],
    ["anything", "007", /leading zeros/],
    ["numeric", "-01", /leading zeros/],
    ["numeric", "+49", /leading zeros/],
    ["numeric", "007", "7", changeOf("Decimal")],
    ["numeric", "1007", "1007"],
    ["numeric", "0.5", "0.5"],
    ["numeric", "007a", "'007a'"],
    ["numeric", "9007199254740993", "9007199254740993"],
    ["numeric", "-9007199254740993", "-9007199254740993"],
    ["numeric", "9223372036854775809", ROUNDS],
    ["real", "9007199254740993", ROUNDS],
    ["text", "\ud800", /surrogate/],
    ["text", { a: [1] }, `'{"a":[1]}'`],
    ["blob", Buffer.of(0, 255), "X'00FF'", CHANGE],
    ["blob", "AP8=", "'AP8='"],
    ["blob", "AP8=", BINARY, CHANGE],
    ["text", "AP8=", "'AP8='", CHANGE],
    ["datetime", 5, NO_UNIT, CHANGE],
    ["datetime", 5, "5"],
    ["datetime", 5, "5", changeOf("int64")],
    ["runtime", 5, "5", CHANGE],
    ["bigint", "1970-01-02", "1", decodedFrom("Date", 1)],
    ["tinyint4", "1970-01-02", "'1970-01-02'", decodedFrom("Date", 1)],
  ]);
});

const POSTGRES_CASES: Readonly<Record<string, readonly Case[]>> = {
  "text and bytes": [
    ["text", null, null],
    ["text", { a: [1] }, '{"a":[1]}'],
    ["text", [1, "a"], '[1,"a"]'],
    ["text", Buffer.from("é"), "é"],
    ["varchar", Buffer.from("é"), "é"],
    ["uuid", Buffer.alloc(16), BINARY],
    ["bytea", Buffer.of(0, 255), "\\x00ff", CHANGE],
    ["bytea", "a", "\\x61"],
    ["bytea", "AP8=", BINARY, CHANGE],
    ["bool", true, "t"],
    ["bit", true, "1"],
    ["varbit", false, "0"],
    ["varbit", "0101", "0101"],
    ["json", Buffer.from('"é"'), '"é"'],
    ["jsonb", [1, null], "[1, null]"],
    ["jsonb", Buffer.of(34, 255, 34), /utf-8/],
    ["hstore", { a: '"\\', b: null, c: 1 }, String.raw`"a"=>"\"\\", "b"=>NULL, "c"=>"1"`],
    ["hstore", '{"a":"b"}', '"a"=>"b"'],
    ["hstore", "a=>b", '"a"=>"b"'],
  ],
  numbers: [
    ["numeric", "0.12345678901234567891", "0.12345678901234567891"],
    ["numeric(8,2)", "12.3400", "12.34", CHANGE],
    ["numeric(8,2)", 12.345, ROUNDS],
    ["numeric(8,-2)", 1200, "1200"],
    ["numeric(8,-2)", 0, "0"],
    ["numeric(8,-2)", 1210, ROUNDS],
    ["numeric(8,2)", NaN, "NaN"],
    ["numeric", " -inf ", "-Infinity"],
    ["numeric", "Anan", NO_NUMBER],
    ["numeric", "infA", NO_NUMBER],
    ["numeric", { scale: 2, value: "BOI=" }, "12.50", CHANGE],
    ["numeric", { scale: 2, value: "BOI=" }, NO_NUMBER],
    ["numeric", { scale: 2, value: "BOI=" }, NO_NUMBER, changeOf("struct")],
    ["numeric", { scale: "2", value: "BOI=" }, NO_NUMBER, CHANGE],
    ["float4", 0.1, "0.1"],
    ["float4", 2 ** 24 + 1, ROUNDS],
    ["float8", 2 ** 24 + 1, "16777217"],
    ["float8", 2n ** 53n + 1n, ROUNDS],
    ["float8", "0.10000000000000001", "0.1"],
    ["float8", `0.${"1".repeat(101)}`, ROUNDS],
    ["float8", 0, "0"],
    ["float8", -0, "-0"],
    ["float8", -Infinity, "-Infinity"],
  ],
  "dates and times": [
    ["date", 19_797, "2024-03-15", CHANGE],
    ["date", 19_797, NO_UNIT],
    ["date", 19_797, NO_UNIT, changeOf("int32")],
    ["date", 20_240_315, "2024-03-15"],
    ["date", 1_710_460_800, NO_UNIT],
    ["timestamp", 20_240_315n, NO_UNIT],
    ["timestamptz", 5, NO_UNIT, CHANGE],
    ["interval", 5, "PT5S"],
    ["interval", 5, NO_UNIT, CHANGE],
    ["interval", "10:00:00 -2 days", "P-2DT10H"],
    ["date", "2024-03-15T00:00:00.000+02:00", "2024-03-15"],
    ["date", "2024-03-15 10:00", ROUNDS],
    ["date", "2024-03-15 00:00:00.1", ROUNDS],
    ["time", "10:00:00.123456000", "10:00:00.123456"],
    ["time", "10:00:00.1234567", ROUNDS],
    ["timetz(0)", "10:00:00.1+02", ROUNDS],
    ["timetz", "10:00:00+02", "10:00:00+02"],
    ["time", "10:00 -00:30", /UTC offset/],
    ["timestamp(3)", "2024-03-15 10:00:00.123+00:00", "2024-03-15 10:00:00.123"],
    ["timestamp(3)", "2024-03-15 10:00:00.1234", ROUNDS],
    ["timestamp", "2024-03-15T10:00:00+02:00", /UTC offset/],
    ["timestamptz", "2024-03-15T10:00:00+02:00", "2024-03-15 08:00:00+00"],
    ["timestamptz", "+12024-03-15T10:00:00Z", "12024-03-15 10:00:00+00"],
    ["date", "10000-03-15", "10000-03-15"],
    ["date", "0000-03-15", "0001-03-15 BC"],
    ["date", "-0043-03-15", "0044-03-15 BC"],
  ],
  arrays: [
    ["text[]", ['"\\', "a,b", "NULL", null], String.raw`{"\"\\","a,b","NULL",NULL}`],
    ["int[]", [[1], [2]], "{{1},{2}}"],
    ["int[]", "[0:1]={1,2}", "[0:1]={1,2}"],
    ["bytea[]", [Uint8Array.of(0, 255)], String.raw`{"\\x00ff"}`],
    ["box[]", ["(1,1),(0,0)", "(2,2),(0,0)"], "{(1,1),(0,0);(2,2),(0,0)}"],
    ["numeric[]", parseJson("[1,0.12345678901234567891]"), "{1,0.12345678901234567891}"],
    ["numeric(8,2)[]", [1, 1.234], /\[1,1.234\] .*numeric\[\].* would round/],
  ],
  "values in the encoded form of their column (IO44a)": [
    ["int4", "00:00:00.005", "5", decodedFrom("Time", 5)],
    ["int8", "1970-01-01 00:00:00.005", "5", decodedFrom("Timestamp", 5n)],
    ["int8", "00:00:00.000005", "5", decodedFrom("MicroDuration", 5)],
    ["int8", "1250", "1250", decodedFrom("Decimal", "BOI=")],
    ["text", "1970-01-02", "1970-01-02", decodedFrom("Date", 1)],
    ["text", "12.50", "12.50", decodedFrom("Decimal:2", "BOI=")],
    ["text", Buffer.from("a"), "YQ==", decodedFrom("bytes", "YQ==")],
    ["text", Buffer.from("a"), "a", changeOf("bytes")],
    ["bytea", Buffer.from("a"), "\\x61", decodedFrom("bytes", "YQ==")],
  ],
};

describe("a PostgreSQL column", () => {
  const server = usePostgres();

  test.each(Object.entries(POSTGRES_CASES))("stores unchanged, or rejects, %s", async (_, cases) => {
    const setup = cases.some(([type]) => type === "hstore") ? "CREATE EXTENSION hstore" : "";
    await expectStored(await open((await postgresDatabase(server, setup)).url), cases);
  });
});
