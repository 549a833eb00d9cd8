/** Validates the options of `vitrine up` and fills in the defaults that do not depend on the data directory. */
import { isIPv6 } from "node:net";
import { isLoopback } from "@vitrine/core";
import type { RawAttachedOptions } from "../attach/attached-specs.ts";
import type { InitOptions } from "../init/load-declared.ts";
import { type Outcome, failure } from "../outcome.ts";
import { parseSecureOptions, type RawSecureOptions, type SecureOptions } from "../secure/secure-options.ts";
import { parseServerOptions, type RawServerOptions, type ServerOptions } from "../server-options.ts";

export interface UpOptions extends ServerOptions, SecureOptions {
  /** null: as in the data directory, or three for a new cluster. */
  readonly brokers: number | null;
  /** Dedicated controllers. null: as in the data directory, or none for a new cluster. */
  readonly controllers: number | null;
  readonly dataDir: string;
  /** Use a temporary directory without fsync, deleted on exit. `dataDir` is then ignored. */
  readonly ephemeral: boolean;
  /** The host that brokers advertise to Kafka clients. null: the bound host, or this machine's name for a wildcard. */
  readonly advertisedHost: string | null;
  /** Each broker's rack is this prefix plus its ID. null: no racks. */
  readonly rackPrefix: string | null;
  readonly restartOnCrash: boolean;
  readonly readyFile: string | null;
  readonly insecure: boolean;
  readonly json: boolean;
}

/** The options as parsed by commander: strings and flags. */
export interface RawUpOptions extends InitOptions, RawServerOptions, RawAttachedOptions, RawSecureOptions {
  readonly attach?: readonly string[];
  readonly brokers?: string;
  readonly controllers?: string;
  readonly port?: string;
  readonly dataDir?: string;
  readonly ephemeral?: boolean;
  readonly host?: string;
  readonly advertisedHost?: string;
  /** true: the flag without a prefix. */
  readonly rackPerBroker?: boolean | string;
  readonly restart?: string;
  readonly readyFile?: string;
  readonly json?: boolean;
  readonly forget?: readonly string[];
}

/** The most brokers that the port block (layout/ports.ts) allows. */
export const BROKERS_MAX = 32;
export const CONTROLLERS_MAX = 9;
/** The highest port of the block is 1312 above the gateway's (the last controller's). */
const PORT_MAX = 65_535 - 1_312;

/** `isSecured` reports whether a data directory is marked as secured. */
export function parseUpOptions(raw: RawUpOptions, isSecured = (_dataDir: string) => false): Outcome<UpOptions> {
  const brokers = integerInRange(raw.brokers, 1, BROKERS_MAX);
  if (brokers === undefined)
    return failure(`--brokers must be an integer from 1 to ${BROKERS_MAX}, not ${raw.brokers}.`);
  const controllers = integerInRange(raw.controllers, 0, CONTROLLERS_MAX);
  if (controllers === undefined) {
    return failure(
      `--controllers must be an integer from 0 to ${CONTROLLERS_MAX}, not ${raw.controllers}; ` +
        "with 0, the brokers are also the controllers.",
    );
  }
  const port = integerInRange(raw.port ?? "8080", 0, PORT_MAX);
  if (port === undefined || port === null)
    return failure(`--port must be an integer from 0 (pick free ports) to ${PORT_MAX}, not ${raw.port}.`);
  const restart = raw.restart ?? "never";
  if (restart !== "never" && restart !== "on-crash")
    return failure(`--restart must be never or on-crash, not ${restart}.`);
  const host = raw.host ?? "127.0.0.1";
  const insecure = raw.insecure ?? false;
  const dataDir = raw.dataDir ?? "data";
  const security = parseSecureOptions(raw, raw.ephemeral !== true && isSecured(dataDir));
  if (!security.ok) return security;
  if (!isLoopback(host) && !insecure && !security.value.secure) {
    return failure(
      `--host ${host} would accept connections from other machines without encryption or authentication; ` +
        "add --secure, bind to 127.0.0.1, or add --insecure to allow this.",
    );
  }
  const advertisedHost = raw.advertisedHost?.replace(/^\[(.*)\]$/, "$1") ?? null;
  if (advertisedHost !== null && !isAdvertisable(advertisedHost)) {
    return failure(
      "--advertised-host must be a host name or IP address that clients can connect to, without scheme or port, " +
        `not ${raw.advertisedHost}.`,
    );
  }
  const server = parseServerOptions(raw, host, port);
  if (!server.ok) return server;
  const { rackPerBroker = false, json = false, ephemeral = false } = raw;
  if (ephemeral && raw.dataDir !== undefined)
    return failure(
      "--ephemeral stores data in a temporary directory that is deleted on exit; " +
        `omit --data-dir ${raw.dataDir}, or omit --ephemeral to keep the data.`,
    );
  const rackPrefix = rackPerBroker === false ? null : rackPerBroker === true ? "rack-" : rackPerBroker;
  const readyFile = raw.readyFile ?? null;
  const restartOnCrash = restart === "on-crash";
  return {
    ok: true,
    value: {
      ...server.value,
      brokers,
      controllers,
      dataDir,
      ephemeral,
      advertisedHost,
      rackPrefix,
      restartOnCrash,
      readyFile,
      insecure,
      ...security.value,
      json,
    },
  };
}

export function isAdvertisable(host: string): boolean {
  return (/^\w[\w.-]{0,252}$/.test(host) || isIPv6(host)) && host !== "0.0.0.0" && host !== "::";
}

/** null if the option is absent; undefined if it is invalid. */
function integerInRange(text: string | undefined, min: number, max: number): number | null | undefined {
  if (text === undefined) return null;
  if (!/^\d{1,6}$/.test(text)) return undefined;
  const value = Number(text);
  return value >= min && value <= max ? value : undefined;
}
