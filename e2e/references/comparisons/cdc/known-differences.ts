/**
 * Where the CDC source deliberately differs from Debezium. Each entry turns Debezium's record into the one we expect,
 * and has a row in the manual.
 */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { COLUMN_SAMPLES } from "./column-samples.ts";
import type { Members } from "./compared-record.ts";
import type { PrintedRecord } from "./debezium.ts";

interface EditableSchema extends Members {
  fields: { field: string; schema: EditableSchema }[];
}

/** A copy of Debezium's record, to be changed in place. */
interface Draft {
  readonly topic: string;
  readonly key: { schema: unknown; value: Members | null };
  readonly headers: [string, { value: Members }][];
  /** `before` and `after`, as far as the record has them. */
  readonly rows: readonly Members[];
  /** The schemas of `before` and `after`. */
  readonly rowSchemas: readonly EditableSchema[];
  readonly op: unknown;
}

interface KnownDifference {
  readonly name: string;
  readonly topic: RegExp;
  /** Absent: every record of the topic. */
  readonly appliesTo?: (draft: Draft) => boolean;
  /** null: we send no such records. */
  readonly edit: ((draft: Draft) => void) | null;
}

function editColumn({ rowSchemas }: Draft, column: string, edit: (schema: EditableSchema) => unknown): void {
  for (const { fields } of rowSchemas) for (const { field, schema } of fields) if (field === column) edit(schema);
}

/** Replaces values of the sample column. */
const values =
  (...pairs: readonly (readonly [debezium: unknown, ours: unknown])[]) =>
  ({ rows }: Draft) => {
    for (const row of rows) {
      const pair = pairs.find(([debezium]) => isDeepStrictEqual(debezium, row["v"]));
      if (pair !== undefined) row["v"] = pair[1];
    }
  };

/** The text that the workload inserted into this row. */
function sampleOf({ topic, op }: Draft, row: Members): string | null {
  const [, samples] = COLUMN_SAMPLES[Number(/\d+$/.exec(topic))]!;
  if (topic.includes("required")) return op === "d" ? "" : samples[0]!;
  return samples[Number(row["id"]) % 100] ?? null;
}

const decimal = (scale: number, value: string) => ({ scale: String(scale), value });

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    name: "a nullable column has no default, which converters would put in place of NULL",
    topic: /shapes\.defaults|\.hr\./,
    edit({ rowSchemas }) {
      for (const { fields } of rowSchemas)
        for (const { schema } of fields) if (schema["optional"]) delete schema["default"];
    },
  },
  {
    name: "a snapshot leaves out a generated column, which no change would update",
    topic: /shapes\.generated/,
    edit({ rows, rowSchemas }) {
      for (const row of rows) delete row["twice"];
      for (const schema of rowSchemas) schema.fields = schema.fields.filter(({ field }) => field !== "twice");
    },
  },
  {
    name: "a default is not cut at its first quote",
    topic: /shapes\.defaults/,
    edit(draft) {
      editColumn(draft, "r12", (schema) => (schema["default"] = "it's"));
      editColumn(draft, "r15", (schema) => delete schema["default"]);
      if (draft.op === "d") Object.assign(draft.rows[0]!, { r12: "it's", r15: "" });
    },
  },
  {
    name: "a change keeps its key after its table or key column was dropped or renamed",
    topic: /shapes\.(gone|moved|renamed)$/,
    edit(draft) {
      if (draft.key.value !== null) return;
      const fields = [{ field: "id", schema: { type: "int32" } }];
      draft.key.schema = { type: "struct", name: `${draft.topic}.Key`, fields };
      // The only tombstone is that of row 1.
      draft.key.value = { id: draft.rows[0]?.["id"] ?? "1" };
      editColumn(draft, "id", (schema) => delete schema["optional"]);
    },
  },
  {
    name: "NULL stays NULL after the column became NOT NULL",
    topic: /shapes\.tightened/,
    edit(draft) {
      if (draft.op !== "c" || draft.rows[0]!["id"] !== "2") return;
      draft.rows[0]!["v"] = null;
      editColumn(draft, "v", (schema) => (schema["optional"] = true));
    },
  },
  { name: "a snapshot does not repeat rows under their partitions", topic: /shapes\.parted_/, edit: null },
  {
    name: "a snapshot does not repeat the rows of an inheriting table under its parent",
    topic: /shapes\.parent$/,
    appliesTo: ({ op, rows }) => op === "r" && rows[0]!["id"] === "2",
    edit: null,
  },
  {
    name: "the elements of every array may be NULL",
    topic: /(mood|pair)_array/,
    edit: (draft) => editColumn(draft, "v", (schema) => ((schema["items"] as Members)["optional"] = true)),
  },
  {
    name: "include.unknown.datatypes=true also includes arrays of intervals and money",
    topic: /^(strings|micros)\.types\.(interval|money)_array/,
    edit({ topic, rows, rowSchemas }) {
      const items = { type: topic.startsWith("strings") ? "string" : "bytes", optional: true };
      const schema = { type: "array", optional: true, items } as unknown as EditableSchema;
      const hex = Buffer.from(topic.includes("money") ? "$1.50" : "PT1H").toString("hex");
      for (const { fields } of rowSchemas) fields.push({ field: "v", schema });
      for (const row of rows) row["v"] = Number(row["id"]) % 100 === 0 ? [hex] : null;
    },
  },
  {
    name: "varbit is a string, which keeps leading zeros",
    topic: /varbit/,
    edit(draft) {
      const schema = { type: "string", ...(draft.topic.includes("required") ? {} : { optional: true }) };
      for (const { fields } of draft.rowSchemas) Object.assign(fields[1]!, { schema });
      for (const row of draft.rows) row["v"] = sampleOf(draft, row);
    },
  },
  {
    name: "a negative scale is not read as 2046",
    topic: /^(defaults|strings)\..*numeric_3_2_/,
    edit(draft) {
      const isText = draft.topic.startsWith("strings");
      if (!isText) editColumn(draft, "v", (schema) => ((schema["parameters"] as Members)["scale"] = "-2"));
      for (const row of draft.rows)
        if (isText) row["v"] = sampleOf(draft, row);
        else if (sampleOf(draft, row) === "12300") row["v"] = "7b";
    },
  },
  {
    name: "a numeric without a declared scale keeps trailing zeros",
    topic: /^defaults\..*numeric_(array_)?\d+$/,
    edit(draft) {
      const rest = [null, decimal(0, "64")];
      values(
        [decimal(1, "7d"), decimal(2, "04e2")],
        [
          [decimal(1, "0f"), ...rest],
          [decimal(2, "0096"), ...rest],
        ],
      )(draft);
      for (const row of draft.rows) if (sampleOf(draft, row) === "0.00") row["v"] = decimal(2, "00");
    },
  },
  {
    name: "NaN and infinite numerics are spelled as in PostgreSQL",
    topic: /^strings\.types\.numeric/,
    edit: values(["NAN", "NaN"], ["POSITIVE_INFINITY", "Infinity"], ["NEGATIVE_INFINITY", "-Infinity"]),
  },
  {
    name: "dates before 1583 are the same in a snapshot as in the stream",
    topic: /types.date_\d/,
    edit: values(
      ["-141422", "-141432"],
      ["-703383", "-735160"],
      ["1001860", "-2440550"],
      ["1582-10-20Z", "1582-10-10Z"],
      ["0044-03-15Z", "-0043-03-15Z"],
      ["4713-01-01Z", "-4712-01-01Z"],
    ),
  },
  {
    name: "an infinite date is the largest or smallest int32, or a word",
    topic: /types.(date|timestamp)_\d/,
    edit: values(
      ...["-622191234", "-2147472692"].map((days) => [days, "2147483647"] as const),
      ...["-625821272", "-2147472691"].map((days) => [days, "-2147483648"] as const),
      ...["+292278994-08-16Z", "-5877611-06-21Z", "+294247-01-10T04:00:25.2Z"].map(
        (text) => [text, "infinity"] as const,
      ),
      ...["+292269055-12-02Z", "-5877611-06-22Z", "-290308-12-21T19:59:27.6Z"].map(
        (text) => [text, "-infinity"] as const,
      ),
    ),
  },
  {
    name: "a timestamp beyond 64 bits is a conversion failure instead of the largest number",
    topic: /types.timestamp_\d/,
    edit: values(["9223372036854775807", null]),
  },
  {
    name: "24:00 is not 00:00",
    topic: /^strings\.types\.time_|types.timetz_\d/,
    edit(draft) {
      for (const row of draft.rows)
        if (row["v"] === "00:00:00Z" && sampleOf(draft, row) !== "00:00") row["v"] = "24:00:00Z";
    },
  },
  {
    name: "intervals and arrays of times keep their last microsecond",
    topic: /interval_\d|time_array/,
    edit: values(
      ["1000000", "1000001"],
      ["315576000000000000", "315576000000000001"],
      [["45296789000"], ["45296789123"]],
      [["12:34:56.789Z"], ["12:34:56.789123Z"]],
    ),
  },
  {
    name: "a value of the type name is not null in the stream",
    topic: /types\.name_/,
    edit(draft) {
      for (const row of draft.rows) row["v"] = sampleOf(draft, row);
    },
  },
  {
    name: "hstore keys are in PostgreSQL's order",
    topic: /^defaults\.types\.hstore_\d/,
    edit: values([
      String.raw`{"__proto__":"NULL","b":null,"q\"\\":"x, y=>z"}`,
      String.raw`{"b":null,"q\"\\":"x, y=>z","__proto__":"NULL"}`,
    ]),
  },
  {
    name: "an unchanged large value is a placeholder for every type, never null",
    topic: /^strings\.shapes\.toast_default/,
    edit({ op, rows }) {
      if (op === "u" || op === "c") rows[0]!["c7"] = ["?"];
    },
  },
  {
    name: "a mask also hides a column that is not a string",
    topic: /^masked\.hr\.people/,
    edit(draft) {
      editColumn(draft, "pin", (schema) => (schema["type"] = "string"));
      for (const row of draft.rows) row["pin"] = "****";
    },
  },
  {
    name: "a hashed column is hashed in the key too",
    topic: /^masked\.hr\.staff/,
    edit({ key, headers }) {
      const others = headers.filter(([name]) => name.endsWith("key")).map(([, header]) => header);
      for (const { value, schema } of [key, ...others] as { value: Members; schema: EditableSchema }[]) {
        value["email"] = createHash("md5")
          .update(`pepper${String(value["email"])}`)
          .digest("hex");
        schema.fields[0]!.schema["parameters"] = { masked: "true" };
      }
    },
  },
  {
    name: "a key column that is excluded from the value keeps its value and schema in the key",
    topic: /^selected\.hr\./,
    edit({ op, key, headers, rows }) {
      const others = headers.filter(([name]) => name.endsWith("key")).map(([, header]) => header);
      for (const { schema } of [key, ...others] as { schema: EditableSchema }[])
        delete schema.fields[0]!.schema["optional"];
      if (op === "r") key.value = { id: rows[0]!["email"] === "" ? "2" : "1" };
    },
  },
];

/** What we expect for Debezium's records. Adds the name of each difference that had an effect to `used`. */
export function expectedRecords(records: readonly PrintedRecord[], used: Set<string>): PrintedRecord[] {
  return records.flatMap((original) => {
    let record = original;
    for (const { name, topic, appliesTo, edit } of KNOWN_DIFFERENCES) {
      if (!topic.test(record.topic) || appliesTo?.(draftOf(record)) === false) continue;
      const edited = structuredClone(record);
      edit?.(draftOf(edited));
      if (edit === null || !isDeepStrictEqual(edited, record)) used.add(name);
      if (edit === null) return [];
      record = edited;
    }
    return [record];
  });
}

function draftOf(record: PrintedRecord): Draft {
  const envelope = (record.value.value ?? {}) as Members;
  const schema = record.value.schema as EditableSchema | null;
  return {
    ...(record as unknown as Pick<Draft, "topic" | "key" | "headers">),
    op: envelope["op"],
    rows: [envelope["before"], envelope["after"]].filter(Boolean) as Members[],
    rowSchemas: schema?.fields.slice(0, 2).map((field) => field.schema) ?? [],
  };
}
