/** Validates an init document and collects all its errors, each with its position. Performs no I/O of its own. */
import { errorMessageOf } from "@vitrine/core";
import type { DeclaredConnector, DeclaredSchema, DeclaredState, DeclaredTopic, InitSource } from "./declared-state.ts";
import { parseAcl, parseUser } from "./parse-access.ts";
import { parseQueue } from "./parse-queue.ts";
import { parseTopic } from "./parse-topics.ts";
import { ExpansionError, parseYaml, type YamlValue } from "./yaml-value.ts";

const SECTIONS = ["topics", "schemas", "sql", "queues", "connectors", "users", "acls"];
const SCHEMA_TYPES = ["AVRO", "JSON", "PROTOBUF"];
const COMPATIBILITIES = ["NONE", ...["BACKWARD", "FORWARD", "FULL"].flatMap((level) => [level, `${level}_TRANSITIVE`])];
const VERSION_MAX = 2 ** 31 - 1;

/** The result is meaningful only if nothing was added to `errors`. */
export async function parseInit(source: InitSource, errors: string[]): Promise<DeclaredState> {
  try {
    const fields = parseYaml(source.text, source.name ?? { at: "init" }, errors)?.fields([], SECTIONS);
    const list = (name: string) => fields?.get(name)?.items() ?? [];
    const schemas = list("schemas").map((item) => parseSchema(item, source));
    const subjects = new Set(schemas.map(({ subject }) => subject));
    const topics: DeclaredTopic[] = [];
    for (const item of list("topics")) topics.push(await parseTopic(item, subjects, source, errors));
    const script = fields?.get("sql");
    const sql = script === undefined ? [] : (await import("./parse-sql.ts")).parseSql(script, source, errors);
    const queues = list("queues").map(parseQueue);
    const connectors = list("connectors").map(parseConnector);
    const users = list("users").map((item) => parseUser(item, source));
    return { schemas, topics, sql, queues, connectors, users, acls: list("acls").map(parseAcl) };
  } catch (error) {
    if (!(error instanceof ExpansionError)) throw error;
    errors.push(error.message);
    return { schemas: [], topics: [], sql: [], queues: [], connectors: [], users: [], acls: [] };
  }
}

function parseSchema(item: YamlValue, source: InitSource): DeclaredSchema {
  const fields = item.fields(["subject"], ["type", "schema", "file", "compatibility", "references"]);
  const [inline, file] = [fields.get("schema"), fields.get("file")];
  if (item.isMapping && (inline === undefined) === (file === undefined)) item.fail("needs either schema or file");
  const path = file?.text() ?? null;
  const read = path === null ? null : source.readFile(path);
  if (read?.ok === false) file?.fail(read.message);
  const schema = read?.ok ? read.value : inline?.isString ? inline.text() : inline?.json();
  const type = fields.get("type")?.oneOf(SCHEMA_TYPES) ?? (path?.endsWith(".proto") ? "PROTOBUF" : "AVRO");
  if (schema !== undefined && type !== "PROTOBUF") {
    try {
      JSON.parse(schema);
    } catch (error) {
      (file ?? inline)?.fail(`is not valid JSON, which type ${type} requires: ${errorMessageOf(error)}`);
    }
  }
  return {
    at: item.at,
    subject: parseName(fields.get("subject")),
    type,
    schema: schema ?? "",
    compatibility: fields.get("compatibility")?.oneOf(COMPATIBILITIES) ?? null,
    references: (fields.get("references")?.items() ?? []).map((reference) => {
      const parts = reference.fields(["name", "subject", "version"], []);
      const version = parts.get("version")?.integer(1, VERSION_MAX) ?? 1;
      return { name: parseName(parts.get("name")), subject: parseName(parts.get("subject")), version };
    }),
  };
}

function parseConnector(item: YamlValue): DeclaredConnector {
  const fields = item.fields(["name", "config"], []);
  const config = fields.get("config")?.entries();
  if (config?.has("connector.class") === false) fields.get("config")?.fail("needs connector.class");
  return {
    at: item.at,
    name: parseName(fields.get("name")),
    config: Array.from(config ?? [], ([key, value]) => [key, value.text()]),
  };
}

function parseName(field: YamlValue | undefined): string {
  const name = field?.text() ?? "";
  if (field?.isString && /^\.{0,2}$/.test(name)) field.fail(`cannot be "${name}"`);
  return name;
}
