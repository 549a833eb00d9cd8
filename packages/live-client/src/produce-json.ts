/** Converts between the public types of producing and the JSON of the produce route. */
import { ABSENT_VERSION, type Problem, type ProduceFrame, type ProduceReply, valueJson } from "@vitrine/api";
import type { ProducedRange, ProducerRecord } from "./browser-types.ts";
import { isDate, typeName } from "./platform.ts";
import { ProblemError } from "./problem-error.ts";

/** A call of `produce()` as a frame's write. Throws a TypeError for an invalid condition, which must not be dropped. */
export function writeOf(records: ProducerRecord | readonly ProducerRecord[]): ProduceFrame["writes"][number] {
  const all = [records].flat();
  if (!all.some((one) => isRecord(one) && ("ifMatch" in one || "ifNoneMatch" in one)))
    return { body: envelopesJson("produce", all) };
  const { ifMatch, ifNoneMatch, ...record } = all[0]!;
  const isValid = ifMatch ? typeof ifMatch === "string" && !ifNoneMatch : ifNoneMatch === "*";
  if (!isValid || all.length > 1)
    throw new TypeError(
      'a conditional produce() requires one record, with a version as ifMatch or with ifNoneMatch: "*", but got ' +
        (all.length > 1 ? `${all.length} records` : `ifMatch: ${ifMatch}, ifNoneMatch: ${ifNoneMatch}`),
    );
  // The queue treats this form differently: absence can hold again later.
  const hasValue = ifMatch && ifMatch.replaceAll('"', "") !== ABSENT_VERSION;
  return { body: envelopesJson("produce", record), ...(hasValue ? { if_match: ifMatch } : { if_none_match: "*" }) };
}

/** Takes one record or an array. `method` names the caller in the TypeError for an invalid record. */
export function envelopesJson(method: string, records: unknown): string {
  const envelopes = [records].flat().map((record) => envelopeOf(method, record));
  const text = valueJson(envelopes);
  // A replacer is slow, and a lost value leaves one of these behind.
  if ((text.includes("{}") || text.includes("null") || text.includes('{"0":')) && !isPlainData(envelopes))
    JSON.stringify(envelopes, function (this: object, name, value: unknown) {
      // An invalid Date has already become null.
      if (value === null && isDate(Reflect.get(this, name))) rejectLost(method, name, "an invalid Date");
      return typeof value === "bigint" ? 0 : preserved(method, name, value);
    });
  return text;
}

/** Throws if only some partitions were written, which a 0.6.0 server reports with status 207. */
export function producedRanges({
  offsets,
  errors,
  version,
}: Pick<ProduceReply, "offsets" | "version"> & { errors?: Problem[] }): ProducedRange[] {
  if (errors) throw new ProblemError({ ...errors[0]!, side_effects: "possible" });
  return offsets.map((range) => ({
    partition: range.partition,
    firstOffset: range.first_offset,
    lastOffset: range.last_offset,
    ...(version && { version }),
  }));
}

/** Whether it has only plain objects, arrays and values that JSON can hold. It must have no cycle. */
function isPlainData(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return typeof value !== "number" || Number.isFinite(value);
  if ("toJSON" in value) return isDate(value) && !Number.isNaN(Number(value));
  if (Array.isArray(value)) return value.every(isPlainData);
  return Object.getPrototypeOf(value) === Object.prototype && Object.values(value).every(isPlainData);
}

/** Callers may use plain JavaScript, without type checks. */
function isRecord(given: unknown): given is ProducerRecord {
  return (given as Partial<ProducerRecord> | null | undefined)?.value !== undefined;
}

function envelopeOf(method: string, given: unknown): object {
  if (!isRecord(given))
    throw new TypeError(
      `${method}() requires records such as { key: "7", value: "hello" }, but got ${valueJson(given)}`,
    );
  const { timestampMs, value, ...record } = given;
  const bytes = typeName(value) === "ArrayBuffer" ? new Uint8Array(value as ArrayBuffer) : value;
  return {
    ...record,
    ...(typeName(bytes) === "Uint8Array" ? { value_b64: base64Of(bytes as Uint8Array) } : { value }),
    ...(value === null && { tombstone: true }),
    ...(timestampMs === undefined ? {} : { timestamp: timestampMs }),
  };
}

function preserved(method: string, name: string, value: unknown): unknown {
  const type = typeName(value);
  const isLost =
    type === "Number"
      ? !Number.isFinite(Number(value))
      : ArrayBuffer.isView(value) ||
        (typeof value === "object" && !/^(Object|Array|Null|String|Boolean)$/.test(type) && isEmpty(value!));
  return isLost ? rejectLost(method, name, type === "Number" ? String(value) : `a ${type}`) : value;
}

function rejectLost(method: string, name: string, what: string): never {
  throw new TypeError(
    `${method}() cannot store ${what} in "${name}" as JSON; convert it to an object, array or string, or pass bytes ` +
      "as the whole value",
  );
}

function isEmpty(value: object): boolean {
  return Object.keys(value).length === 0;
}

function base64Of(bytes: Uint8Array): string {
  // Older browsers lack the method.
  return (
    (bytes as { toBase64?(): string }).toBase64?.() ??
    btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""))
  );
}
