/**
 * The options that `vitrine up`, `attach` and `gateway` share. They are validated once, and the same object is passed
 * to the gateway and to every service. It is sent over IPC, so it must be plain JSON.
 */
import { resolve } from "node:path";
import { readHostName, readOriginRule, readPathPrefix } from "@vitrine/api";
import { bracketed, isLoopback } from "@vitrine/core";
import type { HttpApiOptions } from "@vitrine/http-api";
import { INSTALLATION } from "./installation.ts";
import { replacementMessage } from "./replaced-installation.ts";
import { type Outcome, failure } from "./outcome.ts";
import { readSqlProperties, readWorkerProperties } from "./properties-file.ts";
import { CONNECTION_SETTING } from "./sql/sql-properties.ts";

export interface ServerOptions {
  readonly host: string;
  /** The requested gateway port; the other ports shift with it. 0 picks free ports. */
  readonly port: number;
  readonly httpAccess: HttpAccessOptions;
  /** Absolute path of the Connect worker's properties file; null for the defaults. */
  readonly connectConfig: string | null;
  /** Absolute path of the SQL server's properties file; null for the defaults. */
  readonly sqlConfig: string | null;
}

/** The hosts, origins and path through which clients reach a gateway. */
export interface HttpAccessOptions {
  /** Host names besides loopback. */
  readonly allowedHosts: readonly string[];
  /** On a bundle's host, the file with the names that were added and removed since. */
  readonly allowedHostsFile?: string;
  /** Other origins whose pages may call: `http://localhost:5173`. */
  readonly allowedOrigins: readonly string[];
  /** A reverse proxy's path, such as `/kafka`; empty if there is none. */
  readonly pathPrefix: string;
}

/** The options as parsed by commander. */
export interface RawServerOptions {
  readonly insecure?: boolean;
  readonly allowedHost?: readonly string[];
  readonly allowOrigin?: readonly string[];
  readonly pathPrefix?: string;
  readonly connectConfig?: string;
  readonly sqlConfig?: string;
}

/** The caller validates `host` and `port`, because each command has its own defaults and limits for them. */
export function parseServerOptions(raw: RawServerOptions, host: string, port: number): Outcome<ServerOptions> {
  const httpAccess = parseHttpAccessOptions(raw);
  if (!httpAccess.ok) return httpAccess;
  const { connectConfig = null, sqlConfig = null } = raw;
  const worker = readWorkerProperties(connectConfig);
  if (!worker.ok) return worker;
  const sql = readSqlProperties(sqlConfig);
  if (!sql.ok) return sql;
  const unused = [...sql.value.keys()].find((name) => CONNECTION_SETTING.test(name));
  if (unused !== undefined) return failure(`${unused} in ${sqlConfig} applies only to vitrine sql server; remove it.`);
  const value = {
    host,
    port,
    httpAccess: httpAccess.value,
    connectConfig: connectConfig && resolve(connectConfig),
    sqlConfig: sqlConfig && resolve(sqlConfig),
  };
  return { ok: true, value };
}

export function parseHttpAccessOptions(raw: RawServerOptions): Outcome<HttpAccessOptions> {
  const allowedHosts: string[] = [];
  for (const text of raw.allowedHost ?? []) {
    const name = readHostName(text);
    if (name === null)
      return failure(
        `--allowed-host must be one host name, such as kafka.example.org, without scheme, port or *, not ${text}.`,
      );
    allowedHosts.push(name);
  }
  const allowedOrigins: string[] = [];
  for (const text of raw.allowOrigin ?? []) {
    const origin = readOriginRule(text);
    if (origin === null)
      return failure(
        "--allow-origin must be one origin, such as http://localhost:5173, https://*.example.org or " +
          `capacitor://localhost, without a path and optionally after "admin:", not ${text}.`,
      );
    allowedOrigins.push(origin);
  }
  const pathPrefix = readPathPrefix(raw.pathPrefix ?? "");
  if (pathPrefix === null) return failure(`--path-prefix must be a path such as /kafka, not ${raw.pathPrefix}.`);
  return { ok: true, value: { allowedHosts, allowedOrigins, pathPrefix } };
}

/** The Host and Origin check. With a non-loopback host and no `--allowed-host`, any Host header is accepted. */
export function accessOf({ host, httpAccess: { allowedHosts, allowedHostsFile, allowedOrigins } }: ServerOptions) {
  const acceptsAll = !isLoopback(host) && allowedHosts.length === 0;
  return {
    allowedHosts: acceptsAll ? ["*"] : [host, ...allowedHosts].map(bracketed),
    allowedHostsFile,
    allowedOrigins,
  };
}

/** The HTTP settings of every gateway: the gateway process, a single-process cluster and each attached cluster. */
export function gatewayHttpOptions(
  options: ServerOptions,
  clusterId: string,
  { token, ticket }: { readonly token: string | null; readonly ticket: string | null },
) {
  return {
    role: "gateway",
    guard: { clusterId, token, tickets: ticket === null ? [] : [ticket], ...accessOf(options) },
    pathPrefix: options.httpAccess.pathPrefix,
    consoleDir: INSTALLATION.consoleDir,
    clientFile: INSTALLATION.clientFile,
    docsDir: INSTALLATION.docsDir,
    installationFailure: replacementMessage,
  } satisfies Partial<HttpApiOptions>;
}
