import type { RecordLocation } from "@vitrine/api";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { readTagged } from "../../rest/read-tagged.ts";

/** The state of a connector or task in Kafka Connect's REST API. */
export type UnitState = "RUNNING" | "PAUSED" | "STOPPED" | "FAILED" | "UNASSIGNED" | "RESTARTING";

interface UnitStatus {
  readonly state: UnitState;
  readonly worker_id: string;
  readonly trace?: string;
}

export interface TaskProgress {
  readonly task: number;
  readonly since?: string;
  readonly read?: number;
  readonly written?: number;
  readonly skipped?: number;
  readonly lag?: number | null;
  readonly last_error?: string | null;
  readonly last_failed_record?: RecordLocation;
}

export interface ExpandedConnector {
  readonly info: { readonly config: Readonly<Record<string, string>> };
  readonly status: {
    readonly type: "source" | "sink" | "unknown";
    readonly connector: UnitStatus;
    readonly tasks: readonly (UnitStatus & { readonly id: number })[];
  };
  readonly progress: readonly TaskProgress[];
}

export interface ConnectorPlugin {
  readonly class: string;
  readonly type: string;
  readonly version: string;
}

export interface ValidatedSetting {
  readonly definition: {
    readonly name: string;
    readonly type: string;
    readonly required: boolean;
    readonly default_value: string | null;
    readonly importance: "HIGH" | "MEDIUM" | "LOW";
    readonly documentation: string;
    readonly group: string;
    readonly display_name: string;
  };
  readonly value: {
    readonly name: string;
    readonly value: string | null;
    readonly recommended_values: readonly string[];
    readonly errors: readonly string[];
  };
}

export const CONNECT = "/services/connect";

/** The curl command for a Kafka Connect request. */
export function connectCommand(method: string, at: string, json?: unknown): string {
  return curl({ method, path: `${CONNECT}${at}`, json });
}

/** The first request starts Kafka Connect and can take several seconds. */
export function readConnect<Reply>(at: string): Promise<Reply> {
  return http.json("GET", `${CONNECT}${at}`);
}

/** A connector's configuration and type, for the preview of a change. */
export async function readConnector(name: string, signal: AbortSignal) {
  type Info = ExpandedConnector["info"] & Pick<ExpandedConnector["status"], "type">;
  const { data, unchanged } = await readTagged<Info>(`${CONNECT}${pathOf(name)}`, signal);
  return { config: data.config, type: data.type, unchanged };
}

export function readStatus(name: string): Promise<ExpandedConnector["status"]> {
  return readConnect(`${pathOf(name)}/status`);
}

export function pathOf(name: string): string {
  return `/connectors/${encodeURIComponent(name)}`;
}
