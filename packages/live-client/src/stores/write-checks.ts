/** What a store can write without changing a value by accident, and the errors of its writes (PW6, PW8). */
import { clientProblem, parseValue, valueJson } from "@vitrine/api";
import type { ConsumerRecord, Problem } from "../browser-types.ts";
import { typeName } from "../platform.ts";
import { ProblemError } from "../problem-error.ts";
import { envelopesJson } from "../produce-json.ts";
import type { LatestStoreOptions } from "./store-types.ts";

/** A value as JSON text, which a caller cannot mutate. Undefined if the key has no value. */
export type Json = string | undefined;

const PROBLEMS = {
  late: ["store-timeout", "it could not be sent for 40 s; check the connection and the cluster"],
  contended: ["too-many-conflicts", "other writers kept changing it first; spread the writes over more keys"],
  hidden: ["write-hidden", "another partition keeps getting records of this key with later timestamps"],
  full: ["too-many-requests", "10,000 writes are pending; await earlier ones"],
} as const;

export function writeProblem(reason: keyof typeof PROBLEMS, key: string): Problem {
  const [slug, cause] = PROBLEMS[reason];
  const outcome = reason === "hidden" ? "is stored, but hidden" : "did not complete";
  const detail = `the write of key ${JSON.stringify(key)} ${outcome}: ${cause}`;
  return clientProblem(slug, detail, { title: "Write failed" });
}

export function storeError(problem: Problem, isStored = false): ProblemError {
  return new ProblemError({ ...problem, side_effects: isStored ? "applied" : "none" });
}

export function clientClosed(): Problem {
  const detail = "the client is closed; await a store's calls before close()";
  return clientProblem("client-closed", detail);
}

export function valueOf<Value>(json: Json): Value | undefined {
  return json === undefined ? undefined : (parseValue(json) as Value);
}

export function jsonOf(method: string, value: unknown): Json {
  if (value === null) return undefined;
  const isBytes = typeName(value) === "ArrayBuffer" || ArrayBuffer.isView(value);
  const json: Json = isBytes || typeName(value) === "Promise" ? undefined : valueJson(value);
  if (!json) throw new TypeError(`${method}() requires a JSON value, but got ${Object.prototype.toString.call(value)}`);
  // It throws for the parts that JSON has lost.
  envelopesJson(method, { value });
  return json;
}

/** Calls `change` with a copy. Returns null if it wants no write. */
export function changedJson<Value>(
  method: string,
  json: Json,
  change: (value: Value | undefined) => unknown,
): Json | null {
  const value = valueOf<Value>(json);
  const result = change(value);
  if (result !== undefined) return jsonOf(method, result);
  if (valueJson(value) === json) return null;
  throw new TypeError(`the function of ${method}() changed its argument and returned nothing; return the new value`);
}

/** An update writes the whole value again, so parsing must have preserved it. */
export function checkEditable({ key, text, encoding, schemaError }: ConsumerRecord): void {
  const tokens = encoding === "json" ? text!.match(/"[^"\\]*(?:\\.[^"\\]*)*"|\d[\d.e+-]*/gi) : null;
  const rounded = tokens?.find(isRounded);
  if (encoding !== "json" || schemaError)
    throw new TypeError(
      `update() requires JSON, but key "${key}" has a text or binary value; ` +
        `${schemaError ?? "set() replaces it"}; or use produce() with ifMatch`,
    );
  if (rounded)
    throw new TypeError(`update() cannot preserve the number ${rounded} of key "${key}"; use produce() with ifMatch`);
}

/** Other languages print a double with up to 17 digits. An old browser cannot parse an integer exactly. */
function isRounded(token: string): boolean {
  if (/^\d+$/.test(token)) return String(parseValue(token)) !== token;
  return +token === Infinity || /^0*[1-9]\d{16,}[1-9]/.test(token.replace(".", ""));
}

/** Why the store cannot write this key, if there is a reason. */
export function obstacleOf(
  key: string,
  record: ConsumerRecord | undefined,
  options: LatestStoreOptions,
): string | undefined {
  if (typeof key !== "string" || record?.keyBase64 || record?.decodedKey !== undefined)
    return "it is not a plain string";
  if (!isInFilter(key, options)) return "it is outside the filter; use produce()";
}

export function isInFilter(key: string, { filter }: LatestStoreOptions): boolean {
  return key === (filter?.key ?? key) && key.startsWith(filter?.keyPrefix ?? "");
}
