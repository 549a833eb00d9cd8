/** Validates the options of `vitrine attach` and applies their defaults. */
import { type AttachedSpec, parseAttached, type RawAttachedOptions } from "./attached-specs.ts";
import { parseConnectConfig, type RawConnectOptions } from "../connect/worker-properties.ts";
import { type Outcome, refused } from "../outcome.ts";
import { parsePort } from "../layout/ports.ts";
import {
  type HttpAccessOptions,
  isLoopback,
  parseHttpAccessOptions,
  type RawHttpAccessOptions,
} from "../up/up-options.ts";

export interface RawAttachOptions extends RawHttpAccessOptions, RawAttachedOptions, RawConnectOptions {
  readonly port: string;
  readonly host: string;
  readonly readyFile?: string;
  readonly insecure?: boolean;
  readonly json?: boolean;
}

export interface AttachOptions {
  /** At least one. The first is served at the root path. */
  readonly clusters: readonly AttachedSpec[];
  readonly port: number;
  readonly host: string;
  readonly readyFile: string | null;
  readonly httpAccess: HttpAccessOptions;
  /** The Kafka Connect worker properties file; null for the defaults. */
  readonly connectConfig: string | null;
}

export function parseAttachOptions(clusters: readonly string[], raw: RawAttachOptions): Outcome<AttachOptions> {
  const specs = parseAttached(clusters, raw);
  if (!specs.ok) return specs;
  const port = parsePort(raw.port, 0);
  if (!port.ok) return port;
  if (!isLoopback(raw.host) && raw.insecure !== true)
    return refused(
      `--host ${raw.host} would expose the gateway to other machines without TLS or authentication; ` +
        "add --insecure to allow it.",
    );
  const httpAccess = parseHttpAccessOptions(raw);
  if (!httpAccess.ok) return httpAccess;
  if (raw.readOnly === true && raw.connectConfig !== undefined)
    return refused("--connect-config cannot be combined with --read-only: Kafka Connect writes to the cluster.");
  const connectConfig = parseConnectConfig(raw);
  if (!connectConfig.ok) return connectConfig;
  const { host, readyFile = null } = raw;
  const value = {
    clusters: specs.value,
    port: port.value,
    host,
    readyFile,
    httpAccess: httpAccess.value,
    connectConfig: connectConfig.value,
  };
  return { ok: true, value };
}
