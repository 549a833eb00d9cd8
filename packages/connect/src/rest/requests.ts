/** Strict parsing of Connect requests. As in Kafka, numbers and booleans in a configuration become strings. */
import { isObject } from "@vitrine/formats/json";
import type { Settings, TargetState } from "../cluster/connector-table.ts";
import type { OffsetEdit } from "../worker/connector-offsets.ts";
import { LOG_LEVELS, type LogLevel } from "./log-levels.ts";
import { RestError } from "./rest-error.ts";

type Members = Readonly<Record<string, unknown>>;

function membersOf(body: unknown, example: string): Members {
  if (isObject(body)) return body;
  throw new RestError(400, `expected a JSON object in the request body: ${example}`);
}

/** A null value removes the setting. */
export function readPatch(body: unknown): Map<string, string | null> {
  return new Map(
    Object.entries(membersOf(body, '{"tasks.max":"2"}')).map(([name, value]) => {
      if (value === null || typeof value === "string") return [name, value];
      if (typeof value === "number" || typeof value === "bigint" || typeof value === "boolean")
        return [name, String(value)];
      throw new RestError(400, `the value of ${name} must be a string`);
    }),
  );
}

export function readConfig(body: unknown): Settings {
  return new Map([...readPatch(body)].flatMap(([name, value]) => (value === null ? [] : [[name, value] as const])));
}

const STATES: ReadonlySet<unknown> = new Set(["RUNNING", "PAUSED", "STOPPED"] satisfies TargetState[]);

export function readCreation(body: unknown) {
  const { name, config, initial_state: state = null } = membersOf(body, '{"name":"...","config":{...}}');
  if (typeof name !== "string") throw new RestError(400, "name must be a string with the connector's name");
  const initial = typeof state === "string" ? state.toUpperCase() : state;
  if (initial !== null && !STATES.has(initial))
    throw new RestError(400, `initial_state must be RUNNING, PAUSED or STOPPED, not ${JSON.stringify(state)}`);
  return { name: name.trim(), config: readConfig(config ?? {}), initialState: initial as TargetState | null };
}

export function readOffsets(body: unknown): OffsetEdit[] {
  const { offsets } = membersOf(body, '{"offsets":[{"partition":{...},"offset":{...}}]}');
  if (!Array.isArray(offsets)) throw new RestError(400, "offsets must be an array of partitions, each with its offset");
  return offsets.map((row: unknown): OffsetEdit => {
    const { partition, offset = null } = membersOf(row, '{"partition":{...},"offset":{...}}');
    return {
      partition: membersOf(partition, '"partition":{...}') as OffsetEdit["partition"],
      offset: offset === null ? null : (membersOf(offset, '"offset":{...}') as OffsetEdit["offset"]),
    };
  });
}

export function readLogLevel(body: unknown): LogLevel {
  const { level } = membersOf(body, '{"level":"DEBUG"}');
  const known = LOG_LEVELS.find((name) => name === String(level).toUpperCase());
  if (known !== undefined) return known;
  throw new RestError(404, `${JSON.stringify(level)} is not a valid log level; use one of ${LOG_LEVELS.join(", ")}`);
}

export function readTaskId(segment: string): number {
  const id = Number(segment);
  if (!Number.isSafeInteger(id) || id < 0) throw new RestError(404, `${segment} is not a valid task number`);
  return id;
}

export function readFlag(query: URLSearchParams, name: string): boolean {
  return query.get(name)?.toLowerCase() === "true";
}
