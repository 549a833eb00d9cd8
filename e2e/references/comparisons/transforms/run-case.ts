/** Runs a case through our plugins, and through Kafka's and Debezium's classes. */
import { execFileSync } from "node:child_process";
import { objectOf } from "@vitrine/core";
import type { ConnectRecord } from "@vitrine/connect/plugin";
import { parseSettings } from "../../../../packages/connect/src/config/parse-settings.ts";
import { findPlugin } from "../../../../packages/connect/src/thread/load-plugins.ts";
import { JAVA_FLAGS } from "../../clients/available.ts";

export interface Plugin {
  readonly name: string;
  readonly settings: Readonly<Record<string, string>>;
}

/** A sink record: its value is read with one converter, passes an optional step, and is written with another. */
export interface Case {
  readonly group: string;
  readonly read: Plugin;
  readonly step?: Plugin;
  readonly write: Plugin;
  readonly topic: string;
  readonly timestampMs: number | null;
  readonly value: string | Buffer | null;
  /** The key and the headers are in the format of `TYPED`. */
  readonly key: string | null;
  readonly headers: readonly (readonly [string, string])[];
  /** The type and JSON text of the value or field that the case is about. */
  readonly type: string;
  readonly text: string;
}

/**
 * A predicate that does not match counts as dropping the record. Bytes are base64 until they are normalized: then JSON
 * has sorted members and one notation for numbers, with all their digits, and other bytes are Latin-1.
 */
export interface Outcome {
  readonly error?: string;
  readonly dropped?: true;
  readonly topic?: string;
  readonly partition?: number | null;
  readonly timestampMs?: number | null;
  readonly key?: string | null;
  readonly value?: string | null;
  readonly headers?: readonly (readonly [string, string | null])[];
}

export function json(settings: Plugin["settings"] = {}): Plugin {
  return { name: "org.apache.kafka.connect.json.JsonConverter", settings };
}

/** Shows schemas and nulls as they are. */
export const TYPED = json({ "replace.null.with.default": "false" });

const base64 = (data: string | Uint8Array | null) => (data === null ? null : Buffer.from(data).toString("base64"));

export function runReference(classPath: string, cases: readonly Case[]): Outcome[] {
  const lines = cases.map(({ key, value, headers, ...rest }) =>
    JSON.stringify({
      ...rest,
      typed: TYPED,
      key: base64(key),
      value: base64(value),
      headers: headers.map(([name, text]) => [name, base64(text)]),
    }),
  );
  const flags = ["-Duser.language=en", "-Duser.country=US", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"];
  const output = execFileSync("java", [...JAVA_FLAGS, ...flags, "-cp", classPath, "TransformReference"], {
    input: lines.join("\n"),
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  return output
    .trimEnd()
    .split("\n")
    .map((line, at) => normalized(JSON.parse(line) as Outcome, cases[at]!));
}

/** Kafka's defaults replace a null with its field's default, and write decimals as base64 and times as numbers. */
const withKafkaDefaults = (settings: Plugin["settings"]) =>
  new Map(Object.entries({ "vitrine.defaults": "0.6", ...settings }));

export async function runOurs(given: Case): Promise<Outcome> {
  const open = async ({ name, settings }: Plugin) =>
    (await findPlugin({ name, module: null }, "converter")).create(withKafkaDefaults(settings), "value");
  const bytes = (data: string | Buffer | null) => (data === null ? null : Buffer.from(data));
  try {
    const [typed, read, write] = [await open(TYPED), await open(given.read), await open(given.write)];
    const headers = given.headers.map(async ([key, text]) => ({ key, ...(await typed.toConnect("t", bytes(text))) }));
    const record = await applyStep(given.step, {
      topic: given.topic,
      partition: 3,
      timestampMs: given.timestampMs,
      headers: await Promise.all(headers),
      key: await typed.toConnect("t", bytes(given.key)),
      value: await read.toConnect("t", bytes(given.value)),
      original: { topic: given.topic, partition: 3, offset: 42 },
    });
    if (record === null) return { dropped: true };
    const { topic, partition, timestampMs } = record;
    const written = {
      topic,
      partition,
      timestampMs,
      key: base64(await typed.fromConnect("t", record.key)),
      value: base64(await write.fromConnect("t", record.value)),
      headers: await Promise.all(
        record.headers.map(async (header) => [header.key, base64(await typed.fromConnect("t", header))] as const),
      ),
    };
    return normalized(written, given);
  } catch (error) {
    // A TypeError is a bug, not a rejection with a reason.
    if (error instanceof TypeError) throw error;
    return { error: (error as Error).message };
  }
}

async function applyStep(step: Plugin | undefined, record: ConnectRecord): Promise<ConnectRecord | null> {
  if (step === undefined) return record;
  const plugin = await findPlugin({ name: step.name, module: null }, "transformation", "predicate");
  const { config, errors } = parseSettings(plugin.config, withKafkaDefaults(step.settings));
  if (errors.size > 0) throw new Error([...errors.values()].join("; "));
  if (plugin.type === "transformation") return plugin.create(config)(record);
  return plugin.create(config)(record) ? record : null;
}

function normalized(written: Outcome, { write }: Case): Outcome {
  const { key = null, value = null, headers } = written;
  if (headers === undefined) return written;
  const ofJson = (data: string | null) => data && normalizedJson(Buffer.from(data, "base64").toString());
  return {
    ...written,
    key: ofJson(key),
    value: write.name === TYPED.name ? ofJson(value) : value && Buffer.from(value, "base64").toString("latin1"),
    headers: headers.map(([name, data]) => [name, ofJson(data)]),
  };
}

export function normalizedJson(text: string): string {
  const reviver = (_name: string, value: unknown, context?: { readonly source: string }) => {
    if (typeof value === "number") return JSON.rawJSON(normalizedNumber(context!.source));
    if (value === null || typeof value !== "object" || Array.isArray(value)) return value;
    return objectOf(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  };
  return JSON.stringify(JSON.parse(text, reviver));
}

function normalizedNumber(literal: string): string {
  const [, sign, whole, fraction = "", exponent = "0"] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(literal)!;
  const all = (whole! + fraction).replace(/^0+/, "");
  const digits = all.replace(/0+$/, "");
  const power = Number(exponent) - fraction.length + all.length - digits.length;
  if (digits === "") return "0";
  return sign + (power >= 0 && power < 30 ? digits + "0".repeat(power) : `${digits}e${power}`);
}
