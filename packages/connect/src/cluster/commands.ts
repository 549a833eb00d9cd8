/** Connector commands. Each returns the records to write to the config topic, or an error with a message. */
import { objectOf } from "@vitrine/core";
import { DEFAULTS } from "../plugin/setting.ts";
import { nameError } from "./connector-name.ts";
import { type ConnectorTable, defaultsOf, RESTORE_KEY, type Settings, type TargetState } from "./connector-table.ts";
import type { StateRecord } from "./state-record.ts";

export interface CommandFailure {
  readonly ok: false;
  readonly kind: "unknown" | "exists" | "conflict" | "changed" | "invalid" | "state";
  readonly message: string;
}

export type Decision = { readonly ok: true; readonly records: readonly StateRecord[] } | CommandFailure;

export function commandFailure(kind: CommandFailure["kind"], message: string): CommandFailure {
  return { ok: false, kind, message };
}

export function unknownConnector(name: string): CommandFailure {
  return commandFailure("unknown", `connector ${name} not found`);
}

/** Whether the caller expects this version of the connector, which is the offset of its configuration (CN30). */
export type Expectation = (version: number) => boolean;

/** Null if the connector is as expected, or if nothing is expected. */
export function unmetExpectation(table: ConnectorTable, name: string, expects?: Expectation): CommandFailure | null {
  const row = table.row(name);
  if (expects === undefined || (row !== undefined && expects(row.configAt))) return null;
  return commandFailure(
    "changed",
    row === undefined
      ? `connector ${name} was deleted after you read it, so nothing was changed`
      : `connector ${name} was reconfigured after you read it, so nothing was changed; read it again`,
  );
}

export interface Configure {
  readonly name: string;
  readonly config: Settings;
  /** Fails if a connector with this name exists. */
  readonly mustBeNew: boolean;
  readonly initialState: TargetState | null;
}

export function configure(table: ConnectorTable, { name, config, mustBeNew, initialState }: Configure): Decision {
  const error = nameError(name);
  if (error !== null) return commandFailure("invalid", error);
  if (mustBeNew && table.row(name) !== undefined) return commandFailure("exists", `connector ${name} already exists`);
  const named = config.get("name");
  if (named !== undefined && named !== name)
    return commandFailure(
      "invalid",
      `name=${named} in the configuration does not match the connector name ${name} in the request`,
    );
  const properties = propertiesOf(new Map(config).set("name", name));
  const defaults = defaultsOf(config, table.row(name));
  // Release 0.6.0 and Apache Kafka write only `properties`.
  const value = defaults === "0.6" ? { properties } : { properties, [DEFAULTS]: defaults };
  const record = { key: `connector-${name}`, value };
  const targetRecords = initialState === null ? [] : [targetRecord(name, initialState)];
  // The target state is written first, so that no worker starts the connector in another state.
  return { ok: true, records: [...targetRecords, record] };
}

/** A null value removes the setting (KIP-477). */
export function patchOf(config: Settings, patch: ReadonlyMap<string, string | null>): Settings {
  const patched = new Map(config);
  for (const [name, value] of patch)
    if (value === null) patched.delete(name);
    else patched.set(name, value);
  return patched;
}

export function remove(table: ConnectorTable, name: string): Decision {
  const row = table.row(name);
  if (row === undefined) return unknownConnector(name);
  const keys = [...row.tasks.keys().map((task) => `task-${name}-${task}`), `commit-${name}`, `target-state-${name}`];
  return { ok: true, records: [...keys, `connector-${name}`].map((key) => ({ key, value: null })) };
}

export function setTarget(table: ConnectorTable, name: string, target: TargetState): Decision {
  const row = table.row(name);
  if (row === undefined) return unknownConnector(name);
  const isSet = row.target === target && !table.isStoppedByRestore(name);
  return { ok: true, records: isSet ? [] : [targetRecord(name, target)] };
}

/**
 * Stops the connectors of a restored cluster, once for each restore (CN17). Pausing would not do, because a paused task
 * still connects to its system, where it may take the original's replication slot.
 */
export function stopAfterRestore(table: ConnectorTable, restoredMs: number | null): StateRecord[] {
  if (restoredMs === null || table.hasHandledRestore(restoredMs)) return [];
  const stops = [...table.rows]
    .filter(({ target }) => target !== "STOPPED")
    .map(({ name }) => targetRecord(name, "STOPPED"))
    .map(({ key, value }) => ({ key, value: { ...value, [RESTORE_KEY]: true } }));
  return [...stops, { key: RESTORE_KEY, value: { time: restoredMs } }];
}

/** The task configurations, followed by the commit record that activates them. */
export function planRecords(name: string, tasks: readonly Settings[]): StateRecord[] {
  return [
    ...tasks.map((task, at) => ({ key: `task-${name}-${at}`, value: { properties: propertiesOf(task) } })),
    { key: `commit-${name}`, value: { tasks: tasks.length } },
  ];
}

export interface RestartRequest {
  readonly includeTasks: boolean;
  readonly onlyFailed: boolean;
}

export function restartConnector(table: ConnectorTable, name: string, request: RestartRequest): Decision {
  if (table.row(name) === undefined) return unknownConnector(name);
  const value = { "include-tasks": request.includeTasks, "only-failed": request.onlyFailed };
  return { ok: true, records: [{ key: `restart-connector-${name}`, value }] };
}

export function restartTask(table: ConnectorTable, name: string, task: number): Decision {
  const row = table.row(name);
  if (row === undefined) return unknownConnector(name);
  if (row.tasks[task] === undefined) return commandFailure("unknown", `connector ${name} has no task ${task}`);
  return { ok: true, records: [{ key: `restart-task-${name}-${task}`, value: {} }] };
}

function targetRecord(name: string, target: TargetState): StateRecord {
  const key = `target-state-${name}`;
  if (target === "STOPPED") return { key, value: { state: "PAUSED", "state.v2": "STOPPED" } };
  return { key, value: { state: target === "RUNNING" ? "STARTED" : target } };
}

function propertiesOf(settings: Settings): Record<string, string> {
  return objectOf(settings);
}
