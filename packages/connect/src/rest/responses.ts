/** The response bodies of Kafka Connect's REST API. */
import { objectOf } from "@vitrine/core";
import type { UnitStatus } from "../cluster/status-table.ts";
import type { ValidatedSetting } from "../config/validate-config.ts";
import { HIDDEN } from "../secrets/find-secrets.ts";
import type { SettingDescription } from "../thread/describe-plugin.ts";
import type { ConnectorInfo, ConnectorStatus } from "../worker/connectors.ts";
import type { KnownPlugin } from "../worker/plugin-catalog.ts";

export function infoBody({ name, config, type, tasks }: ConnectorInfo) {
  return { name, config: objectOf(config), tasks: tasks.map((_config, task) => ({ connector: name, task })), type };
}

export function statusBody({ name, type, connector, tasks }: ConnectorStatus) {
  return { name, connector: unitBody(connector), tasks: tasks.map((task, id) => taskBody(task, id)), type };
}

export function taskBody(status: UnitStatus, id: number) {
  return { id, ...unitBody(status) };
}

function unitBody({ state, workerId, trace: failure, version, progress }: UnitStatus) {
  // Kafka has no state for a task that is retrying. It stays RUNNING, with the reason where existing tools show one.
  const trace = failure ?? (state === "RUNNING" ? (progress?.connectionError ?? null) : null);
  return {
    state,
    worker_id: workerId,
    ...(trace === null ? {} : { trace }),
    ...(version === null ? {} : { version }),
  };
}

/** Task counters, which Kafka's API does not report. */
export function progressBody({ tasks }: ConnectorStatus) {
  return tasks.map(({ progress }, task) =>
    progress === null
      ? { task }
      : {
          task,
          since: new Date(progress.sinceMs).toISOString(),
          read: progress.read,
          written: progress.written,
          filtered: progress.filtered,
          skipped: progress.skipped,
          retries: progress.retries,
          lag: progress.lag,
          last_error: progress.lastError,
          connection_error: progress.connectionError ?? null,
          ...(progress.problems && { problems: progress.problems }),
          ...(progress.lastFailedRecord && { last_failed_record: progress.lastFailedRecord }),
        },
  );
}

export function pluginBody({ name, type, version }: KnownPlugin) {
  return { class: name, type, version };
}

export function definitionBody(setting: SettingDescription, order: number) {
  return {
    name: setting.name,
    type: setting.type.toUpperCase(),
    required: setting.required,
    default_value: setting.defaultText,
    importance: (setting.importance ?? "medium").toUpperCase(),
    documentation: setting.doc,
    group: setting.group ?? "Connector",
    order_in_group: order,
    width: "NONE",
    display_name: setting.label ?? setting.name,
    dependents: [],
  };
}

export function validationBody(name: string, settings: readonly ValidatedSetting[]) {
  const configs = settings.map(({ definition, value, errors }, order) => ({
    definition: definitionBody(definition, order),
    value: {
      name: definition.name,
      value: definition.type === "password" && value !== null ? HIDDEN : value,
      recommended_values: definition.oneOf ?? (definition.type === "boolean" ? ["true", "false"] : []),
      errors,
      visible: true,
    },
  }));
  return {
    name,
    error_count: settings.filter(({ errors }) => errors.length > 0).length,
    groups: [...new Set(configs.map(({ definition }) => definition.group))],
    configs,
  };
}
