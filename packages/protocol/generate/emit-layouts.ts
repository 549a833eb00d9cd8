/** Derives from the tables which lists of a response repeat those of its request, and where the error codes are. */
import { type ApiTable, type FieldTable, isPrimitive, type MessageTable } from "../messages/notation.ts";
import { BANNER } from "./emit-types.ts";
import { structOf, structType } from "./shape.ts";

const CODE = /^(?:errorCode|partitionErrorCode)$/;
/** The fields that identify an item, by entity type or name. */
const ROLES = Object.entries({
  topic: /^topicName$/,
  partition: /^(?:index|partition|partitionIndex|partitionId)$/,
  group: /^groupId$/,
  key: /^(?:key|name|user|feature|entity|resourceName)$/,
});
const OWN_ROLE = /^(?:topicId|transactionalId|memberId|groupInstanceId|producerId|keyType|resourceType)$/;
/** Their default of 0 would be a valid value. */
const UNKNOWN_IF_FAILED = /^(?:(?:base|committed|start)Offset|(?:high|low)Watermark|nodeId|port|producerEpoch)$/;

/** `layouts.ts`, pure: see `MessageLevel`. A version is listed only if it differs from the one before. */
export function emitLayouts(apis: readonly ApiTable[]): string {
  let out = `${BANNER}import type { MessageLevel } from "../message-level.ts";\nimport * as types from "./types.ts";\n`;
  out += "\nexport function layoutOf(apiKey: number, version: number): readonly MessageLevel[] {\n";
  for (const api of apis.filter(({ listeners }) => listeners.includes("broker")))
    for (let version = api.versions.max; version >= api.versions.min; version--) {
      const levels = levelsOf(api, version);
      if (version === api.versions.min || levels !== levelsOf(api, version - 1))
        out += `  if (apiKey === ${api.key} && version >= ${version}) return [\n${levels}  ];\n`;
    }
  return `${out}  return [];\n}\n`;
}

/** Emits the level of the items of these lists, or without lists the top level, and then the levels within it. */
function levelsOf(api: ApiTable, version: number, sources: readonly FieldTable[] = [], list?: FieldTable): string {
  const fieldsOf = (message: MessageTable, of?: FieldTable) =>
    (of === undefined ? message.fields : isPrimitive(of.type) ? [] : structOf(message, of.type).fields).filter(
      ({ versions }) => versions.min <= version && version <= versions.max,
    );
  const hasCode = (field: FieldTable): boolean => CODE.test(field.name) || fieldsOf(api.response, field).some(hasCode);
  const [source] = sources;
  const requested = list && !source ? [] : fieldsOf(api.request, source);
  const fields = fieldsOf(api.response, list);
  // At the top level, only JoinGroup repeats a field of its request.
  const responseKeys = list || api.name === "JoinGroup" ? keysOf(fields) : {};
  const requestKeys = source && isPrimitive(source.type) ? { [Object.keys(responseKeys)[0]!]: "" } : keysOf(requested);
  const request = JSON.stringify({ lists: sources.map(({ name }) => name), keys: requestKeys });
  const response = JSON.stringify({ lists: list ? [list.name] : [], keys: responseKeys });
  const make = `types.new${structType(api.response, list?.type ?? "")}`;
  const canFail = fields.some(({ name }) => CODE.test(name));
  const fail = canFail ? `(error) => ${make}({ ${fields.flatMap(failedField).join(", ")} })` : "null";
  const level = `    { request: ${request}, response: ${response}, make: ${make}, fail: ${fail} },\n`;

  const inner = fields.find((field) => field.isArray && hasCode(field));
  const lists = requested.filter(({ isArray }) => isArray);
  // A ShareFetch lists only the changes to its session, so it fails as a whole.
  if (inner === undefined || lists.length === 0 || api.name === "ShareFetch") return level;
  // DescribeLogDirs requests topics but returns directories. Deleted and changed credentials share a list of results.
  const sourceCount = api.name === "DescribeLogDirs" ? 0 : api.name === "AlterUserScramCredentials" ? 2 : 1;
  return level + levelsOf(api, version, lists.slice(0, sourceCount), inner);
}

function keysOf(fields: readonly FieldTable[]): Record<string, string> {
  const keys = fields.flatMap(({ name, entity, isArray, type }) => {
    const kind = entity ?? name;
    const role = OWN_ROLE.test(kind) ? kind : ROLES.find(([, pattern]) => pattern.test(kind))?.[0];
    return role === undefined || (isArray && isPrimitive(type)) ? [] : [[role, name] as const];
  });
  return Object.fromEntries(keys);
}

function failedField({ name, type }: FieldTable): string[] {
  if (CODE.test(name)) return [`${name}: error.errorCode`];
  if (name === "errorMessage") return [`${name}: error.errorMessage`];
  // Some client versions treat null records as corruption.
  if (type === "records") return [`${name}: new Uint8Array(0)`];
  return UNKNOWN_IF_FAILED.test(name) ? [`${name}: -1`] : [];
}
