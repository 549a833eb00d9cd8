/** Chooses what Datagen generates: a quickstart, or the records of an Avro schema. */
import { readFile, stat } from "node:fs/promises";
import { MORE_QUICKSTARTS } from "./more-quickstarts.ts";
import { BASIC_QUICKSTARTS, type RecordSet } from "./quickstarts.ts";

export const QUICKSTARTS = [...BASIC_QUICKSTARTS, ...MORE_QUICKSTARTS];

const SCHEMA_BYTES_MAX = 4 * 1024 * 1024;

export interface RecordSetConfig {
  readonly quickstart: string | null;
  readonly "schema.string": string | null;
  readonly "schema.filename": string | null;
  readonly "schema.keyfield": string | null;
}

/** An error that names the setting at fault. */
export class RecordSetError extends Error {
  readonly setting: keyof RecordSetConfig;

  constructor(setting: keyof RecordSetConfig, message: string) {
    super(message);
    this.setting = setting;
  }
}

export async function recordSetOf(config: RecordSetConfig): Promise<RecordSet> {
  const { quickstart, "schema.string": text, "schema.filename": filename } = config;
  if ([quickstart, text, filename].filter(Boolean).length !== 1)
    throw new RecordSetError("quickstart", "set exactly one of quickstart, schema.string and schema.filename");
  const set = QUICKSTARTS.find(({ name }) => name === quickstart) ?? (await fromSchema(text, filename));
  const keyField = config["schema.keyfield"] || set.keyField;
  const fields = set.schema.fields!.map(({ field }) => field);
  if (keyField === null || fields.includes(keyField)) return { ...set, keyField };
  throw new RecordSetError("schema.keyfield", `the schema has no field ${keyField}; it has ${fields.join(", ")}`);
}

async function fromSchema(text: string | null, filename: string | null): Promise<RecordSet> {
  // The schema parsers are slow to load, and quickstarts do not need them.
  const { avroRecordSet } = await import("./avro-generator.ts");
  const setting = text ? "schema.string" : "schema.filename";
  try {
    return { ...avroRecordSet(text || (await readSchema(filename!))), keyField: null };
  } catch (error) {
    throw new RecordSetError(setting, `${setting}: ${(error as Error).message}`);
  }
}

async function readSchema(path: string): Promise<string> {
  const stats = await stat(path);
  if (!stats.isFile() || stats.size > SCHEMA_BYTES_MAX)
    throw new Error(`${path} must be a file of at most ${SCHEMA_BYTES_MAX} bytes`);
  const text = await readFile(path, "utf8");
  // A parser's error would quote the file, which may be any file of the worker.
  if (!/"fields"\s*:/.test(text)) throw new Error(`${path} does not contain an Avro record schema`);
  return text;
}
