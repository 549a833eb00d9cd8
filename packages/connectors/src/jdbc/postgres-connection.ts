/** Opens a connection as PostgreSQL's JDBC driver would for the same URL, and classifies its errors. */
import { readFileSync } from "node:fs";
import type { ConnectionOptions } from "node:tls";
import type { Client, ClientConfig } from "pg";
import { RetriableError } from "../retriable-error.ts";
import type { PostgresAddress } from "./connection-url.ts";
import type { ErrorClass } from "./database.ts";

export interface Account {
  readonly user: string | null;
  readonly password: string | null;
}

const CONNECT_TIMEOUT_SECONDS = 10;
/** A statement that takes longer is waiting for a lock, or for a server that has gone silent. */
const WRITE_TIMEOUT_SECONDS = 60;
/** The first fetch from a large table may have to sort it. */
const READ_TIMEOUT_SECONDS = 3_600;
/** Fixes the text form of values, whatever the server's defaults are. */
const SESSION = `SET timezone = 'UTC'; SET datestyle = 'ISO'; SET intervalstyle = 'iso_8601'; SET bytea_output = 'hex';
  SET extra_float_digits = 3; SET client_encoding = 'UTF8'`;

/**
 * SQLSTATE classes: connection, transaction state (read-only), rollback (deadlock), resources, object in use or
 * locked, operator intervention (shutdown, timeout), I/O.
 */
const TRANSIENT = /^(?:08|25|40|53|55P03|55006|57|58|72)/;
/** Unsupported value, cardinality, data, constraint, trigger, a name or type that does not fit, view check, size. */
const OF_RECORD = /^(?:0A|21|22|23|27|42(?!501)|44|54|P0)/;

export function classifyPostgresError(error: unknown): ErrorClass {
  const { code, message, severity } = error as { code?: unknown; message?: string; severity?: unknown };
  if (typeof code !== "string")
    return /connection|timeout|not queryable|socket/i.test(message ?? "") ? "transient" : "fatal";
  // Node's codes, such as ECONNRESET and EAI_AGAIN.
  if (severity === undefined) return /^E(?:AI_)?[A-Z]+$/.test(code) ? "transient" : "fatal";
  if (TRANSIENT.test(code)) return "transient";
  return OF_RECORD.test(code) ? "record" : "fatal";
}

/** Connects to the first host that is reachable and has the wanted role. */
export async function connectPostgres(
  address: PostgresAddress,
  account: Account,
  access: "read" | "write",
): Promise<Client> {
  const { parameters, hosts, database } = address;
  const seconds = (name: string, otherwise: number) => (Number(parameters.get(name)) || otherwise) * 1000;
  const user = parameters.get("user") ?? account.user;
  const password = parameters.get("password") ?? account.password;
  const options = parameters.get("options");
  const config: ClientConfig = {
    ...(database === "" ? {} : { database }),
    ...(user === null ? {} : { user }),
    ...(password === null ? {} : { password }),
    ...(options === undefined ? {} : { options }),
    connectionTimeoutMillis: seconds("connect_timeout", CONNECT_TIMEOUT_SECONDS),
    query_timeout: seconds("socketTimeout", access === "write" ? WRITE_TIMEOUT_SECONDS : READ_TIMEOUT_SECONDS),
    keepAlive: true,
    keepAliveInitialDelayMillis: 30_000,
    application_name: parameters.get("application_name") ?? "vitrine-connect",
    types: { getTypeParser: () => (text: string) => text },
  };
  const role = parameters.get("targetServerType") ?? (access === "write" && hosts.length > 1 ? "primary" : "any");
  const attempts = tlsAttempts(parameters);
  let failure: unknown;
  for (const host of hosts) {
    let client: Client | undefined;
    try {
      client = await connectWithFallback({ ...config, ...host }, attempts);
      await prepareSession(client, parameters, role);
      return client;
    } catch (error) {
      client?.end().catch(() => undefined);
      if (failure === undefined || classifyPostgresError(error) === "transient") failure = error;
    }
  }
  throw failure;
}

async function prepareSession(client: Client, parameters: ReadonlyMap<string, string>, role: string): Promise<void> {
  await client.query(SESSION);
  for (const name of ["currentSchema", "statement_timeout", "lock_timeout"]) {
    const value = parameters.get(name);
    const setting = name === "currentSchema" ? "search_path" : name;
    if (value !== undefined) await client.query("SELECT set_config($1, $2, false)", [setting, value]);
  }
  if (role === "any") return;
  const { rows } = await client.query<{ transaction_read_only: string }>("SHOW transaction_read_only");
  if ((rows[0]!.transaction_read_only === "off") !== (role === "primary" || role === "master"))
    throw new RetriableError(`no reachable host is a ${role} server`);
}

type Tls = ConnectionOptions | false;

function tlsAttempts(parameters: ReadonlyMap<string, string>): readonly Tls[] {
  const ssl = parameters.get("ssl");
  const mode = parameters.get("sslmode") ?? (["", "true", "1"].includes(ssl ?? "no") ? "verify-full" : "prefer");
  if (mode === "disable") return [false];
  const file = (name: string) => {
    const path = parameters.get(name);
    try {
      return path === undefined ? undefined : readFileSync(path);
    } catch (error) {
      throw new Error(`cannot read ${name}: ${(error as Error).message}`, { cause: error });
    }
  };
  const ca = file("sslrootcert");
  const tls: ConnectionOptions = {
    ca,
    cert: file("sslcert"),
    key: file("sslkey"),
    passphrase: parameters.get("sslpassword"),
    rejectUnauthorized: mode.startsWith("verify") || (mode === "require" && ca !== undefined),
    ...(mode === "verify-full" ? {} : { checkServerIdentity: () => undefined }),
  };
  if (mode === "allow") return [false, tls];
  return mode === "prefer" ? [tls, false] : [tls];
}

async function connectWithFallback(config: ClientConfig, [ssl = false, ...others]: readonly Tls[]): Promise<Client> {
  const { default: pg } = await import("pg");
  const client = new pg.Client({ ...config, ssl });
  // The next statement reports it.
  client.on("error", () => undefined);
  try {
    await client.connect();
    return client;
  } catch (error) {
    client.end().catch(() => undefined);
    const { code, message } = error as { code?: string; message: string };
    const hasNoTls = message.includes("does not support SSL");
    // 28000: pg_hba.conf has no entry for this kind of connection.
    if (others.length > 0 && (hasNoTls || code === "28000")) return connectWithFallback(config, others);
    throw hasNoTls ? new Error("the server has TLS turned off; turn it on, or change sslmode in the URL") : error;
  }
}
