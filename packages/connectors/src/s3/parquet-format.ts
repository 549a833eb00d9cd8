/** Objects as Parquet files. Records with different schemas go into different objects. */
import { brotliCompressSync, constants, gzipSync, zstdCompressSync } from "node:zlib";
import type { ConnectValue, Schema, SchemaAndValue } from "@vitrine/connect/plugin";
import { ownValue, TYPE_HEADERS } from "@vitrine/core";
import { ByteWriter, ParquetWriter, type SchemaElement } from "hyparquet-writer";
import { headerText } from "../jdbc/type-headers.ts";
import type { Encoder, ObjectFormat } from "./object-format.ts";
import { prefixOf } from "./object-names.ts";
import type { ObjectStore } from "./object-store.ts";
import { columnOf } from "./parquet-types.ts";
import type { S3Config } from "./s3-settings.ts";
import { type Row, rowOf, SchemalessColumns } from "./schemaless-columns.ts";

const SNAPPY = { codec: "SNAPPY", extension: ".snappy.parquet" } as const;
const NONE = { codec: "UNCOMPRESSED", extension: ".parquet" } as const;
const CODECS = {
  snappy: SNAPPY,
  lz4: SNAPPY,
  lzo: SNAPPY,
  gzip: { codec: "GZIP", extension: ".gz.parquet" },
  zstd: { codec: "ZSTD", extension: ".zstd.parquet" },
  brotli: { codec: "BROTLI", extension: ".br.parquet" },
  none: NONE,
  uncompressed: NONE,
} as const;
const COMPRESSORS = {
  GZIP: (bytes: Uint8Array) => gzipSync(bytes),
  ZSTD: (bytes: Uint8Array) => zstdCompressSync(bytes),
  // The default quality compresses less than a megabyte per second.
  BROTLI: (bytes: Uint8Array) => brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 4 } }),
};

interface Layout {
  readonly encoder: Encoder;
  readonly rowOf: (data: SchemaAndValue, labels: string | null) => unknown;
}

export function parquetFormat(config: S3Config, store: ObjectStore, warn: (message: string) => void): ObjectFormat {
  const { codec, extension } = CODECS[config["parquet.codec"]];
  const write = (elements: readonly SchemaElement[], columnData: { name: string; data: unknown[] }[]) => {
    const schema = [{ name: "root", num_children: columnData.length }, ...elements.map((element) => ({ ...element }))];
    const bytes = new ByteWriter();
    const writer = new ParquetWriter({ writer: bytes, schema, codec, compressors: COMPRESSORS });
    // The writer's dictionaries do not tell -0 from 0.
    const plain = { encoding: "PLAIN" } as const;
    void writer.write({
      columnData: columnData.map((one) => (hasNegativeZero(one.data) ? { ...one, ...plain } : one)),
    });
    // Readers need this annotation. Set earlier, it would make the writer serialize the text again.
    for (const element of schema as SchemaElement[])
      if (element.logical_type?.type === "JSON") element.converted_type = "JSON";
    void writer.finish();
    return new Uint8Array(bytes.getBuffer());
  };
  const columns = new SchemalessColumns(store, warn, config["vitrine.defaults"] === "0.6");
  const schemaless: Layout = {
    rowOf,
    encoder: {
      id: "",
      async encode(rows, topic) {
        const table = await columns.tableOf(rows as readonly Row[], prefixOf(config, topic));
        return write(
          table.flatMap(([{ elements }]) => elements),
          table.map(([{ elements }, data]) => ({ name: elements[0]!.name, data })),
        );
      },
    },
  };
  const compile = (schema: Schema): Layout => {
    const own = columnOf("value", schema, "");
    const isStruct = schema.type === "struct" && own.elements.length > 1;
    // A value that is not a struct becomes a single column.
    const names = isStruct ? schema.fields!.map(({ field }) => field) : ["value"];
    const elements = isStruct ? own.elements.slice(1) : own.elements;
    const cellOf = (row: unknown, name: string) => (isStruct ? ownValue(row as Record<string, unknown>, name) : row);
    const encode = async (rows: readonly unknown[]) =>
      write(
        elements,
        names.map((name) => ({ name, data: rows.map((row) => cellOf(row, name)) })),
      );
    return {
      rowOf: ({ value }) => own.cell(value),
      encoder: { id: `${isStruct} ${JSON.stringify(elements)}`, encode },
    };
  };
  const layouts = new WeakMap<Schema, Layout>();
  let last = schemaless;
  const layoutOf = (schema: Schema) => {
    let layout = layouts.get(schema);
    if (layout !== undefined) return layout;
    layout = compile(schema);
    // A converter may create an equal schema for each record; the rows that wait then share one encoder.
    if (layout.encoder.id === last.encoder.id) layout = { ...layout, encoder: last.encoder };
    layouts.set(schema, (last = layout));
    return layout;
  };
  return {
    extension,
    contentType: "application/vnd.apache.parquet",
    prepare(data, headers) {
      const layout = data.schema ? layoutOf(data.schema) : schemaless;
      const row = layout.rowOf(data, headerText(headers, TYPE_HEADERS.value));
      return { encoder: layout.encoder, row, sizeBytes: sizeOf(data.value) };
    },
  };
}

function hasNegativeZero(cell: unknown): boolean {
  if (typeof cell !== "object" || cell === null || cell instanceof Uint8Array) return Object.is(cell, -0);
  return (Array.isArray(cell) ? cell : Object.values(cell)).some(hasNegativeZero);
}

function sizeOf(value: ConnectValue): number {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length;
  if (value === null || typeof value !== "object") return 8;
  let bytes = 16;
  for (const [name, member] of Object.entries(value)) bytes += name.length + sizeOf(member as ConnectValue);
  return bytes;
}
