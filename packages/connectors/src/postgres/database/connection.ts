/** Connections to the source database: TLS modes, session settings, and which errors are transient. */
import { X509Certificate, createPrivateKey } from "node:crypto";
import { readFileSync } from "node:fs";
import type { ConnectionOptions } from "node:tls";
import type { Client, ClientConfig } from "pg";
import { firstOf } from "../../pause.ts";
import { RetriableError } from "../../retriable-error.ts";
import type { PostgresSourceConfig } from "../settings.ts";
import type { TableName } from "./pgoutput.ts";

/** Streaming waits for the queries between its batches, so they must not wait for a migration. */
export const LOCK_WAIT_MS = 100;
export const LOCK_NOT_AVAILABLE = "55P03";
export const UNDEFINED_TABLE = "42P01";
export const INSUFFICIENT_PRIVILEGE = "42501";

export const APPLICATION_NAME = "vitrine-connect";
const CONNECT_MS = 10_000;
const CLOSE_MS = 1_000;
const KEEPALIVE_MS = 30_000;

/** Values arrive as text in formats that do not depend on the server's settings, and a snapshot may take long. */
const SESSION_SETTINGS = [
  "timezone=UTC",
  "datestyle=ISO",
  "intervalstyle=iso_8601",
  "bytea_output=hex",
  "extra_float_digits=1",
  "standard_conforming_strings=on",
  // A query that a policy would filter fails instead, because the stream has every row.
  "row_security=off",
  "statement_timeout=0",
  "idle_in_transaction_session_timeout=0",
];

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

export const sqlName = ({ schema, name }: TableName): string => `${quoted(schema)}.${quoted(name)}`;

export const codeOf = (error: unknown): string => String((error as { code?: string }).code ?? "");

/** SQLSTATEs: connection, resources, shutdown, cancellation, deadlock, lock timeout, slot in use. */
const TRANSIENT_STATES = /^(?:08|53|57P|57014|40|55P03|55006)/;
const NETWORK_CODES = /^(?:E[A-Z]+|EAI_AGAIN)$/;
/** The driver's own errors have no code. */
const DRIVER_MESSAGES = /^(?:Connection terminated|timeout expired|Client .* not queryable)/;
/** Since PostgreSQL 16, listing a publication fails so if a table is dropped meanwhile. It is never translated. */
const DROPPED_MEANWHILE = /^could not open relation with OID/;

export function isTransient(error: unknown): boolean {
  if (error instanceof RetriableError || DROPPED_MEANWHILE.test((error as Error).message)) return true;
  const code = codeOf(error);
  return TRANSIENT_STATES.test(code) || NETWORK_CODES.test(code) || DRIVER_MESSAGES.test((error as Error).message);
}

/** The connections of one attempt to read the database. They are closed together. */
export class Connections {
  readonly #config: PostgresSourceConfig;
  readonly #clients = new Set<Client>();
  #isClosed = false;

  constructor(config: PostgresSourceConfig) {
    this.#config = config;
  }

  open(): Promise<Client> {
    return this.#negotiate({ application_name: APPLICATION_NAME });
  }

  openReplication(applicationName: string): Promise<Client> {
    return this.#negotiate({ application_name: applicationName, replication: "database" } as ClientConfig);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const clients = [...this.#clients];
    // An unreachable server never confirms the end.
    await firstOf([Promise.allSettled(clients.map((client) => client.end()))], AbortSignal.timeout(CLOSE_MS));
    for (const client of clients) client.connection.stream.destroy();
  }

  async #negotiate(own: ClientConfig): Promise<Client> {
    const mode = this.#config["database.sslmode"];
    const plain = () => this.#connect({ ...own, ssl: false });
    if (mode === "disable") return plain();
    const ssl = tlsOptions(this.#config);
    const encrypted = () => this.#connect({ ...own, ssl: { ...ssl } });
    if (mode !== "allow" && mode !== "prefer") return encrypted();
    const [first, second] = mode === "allow" ? [plain, encrypted] : [encrypted, plain];
    try {
      return await first();
    } catch (firstError) {
      if (isTransient(firstError)) throw firstError;
      return second().catch((error: Error) => {
        error.message += ` (${mode === "allow" ? "without" : "with"} TLS: ${(firstError as Error).message})`;
        throw error;
      });
    }
  }

  async #connect(own: ClientConfig): Promise<Client> {
    const { default: pg } = await import("pg");
    if (this.#isClosed) throw new RetriableError("the connection was closed");
    const config = this.#config;
    const password = config["database.password"];
    const client = new pg.Client({
      host: config["database.hostname"],
      port: config["database.port"],
      user: config["database.user"],
      database: config["database.dbname"],
      ...(password === null ? {} : { password }),
      connectionTimeoutMillis: CONNECT_MS,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEPALIVE_MS,
      options: SESSION_SETTINGS.map((setting) => `-c ${setting}`).join(" "),
      types: { getTypeParser: () => (text: unknown) => text },
      ...own,
    });
    // The next query reports it.
    client.on("error", () => undefined);
    this.#clients.add(client);
    try {
      await client.connect();
    } catch (error) {
      this.#clients.delete(client);
      client.connection.stream.destroy();
      throw error;
    }
    return client;
  }
}

function tlsOptions(config: PostgresSourceConfig): ConnectionOptions {
  const { "database.sslmode": mode, "database.sslpassword": password } = config;
  const passphrase = password === null ? {} : { passphrase: password };
  const load = (setting: string, file: string | null, use: (bytes: Buffer) => ConnectionOptions) => {
    try {
      return file === null || file === "" ? {} : use(readFileSync(file));
    } catch (error) {
      throw new Error(`${setting} ${file} cannot be loaded: ${(error as Error).message}`, { cause: error });
    }
  };
  const isPem = (bytes: Buffer) => bytes.includes("-----BEGIN ");
  const certificates = (bytes: Buffer) => (isPem(bytes) ? bytes : new X509Certificate(bytes).toString());
  const keyFile = config["database.sslkey"];
  return {
    // Without it, Node checks the certificate of a server that is given by its address against "localhost".
    host: config["database.hostname"],
    rejectUnauthorized: mode === "verify-ca" || mode === "verify-full",
    ...(mode === "verify-ca" ? { checkServerIdentity: () => undefined } : {}),
    ...load("database.sslrootcert", config["database.sslrootcert"], (bytes) => ({ ca: certificates(bytes) })),
    ...load("database.sslcert", config["database.sslcert"], (bytes) => ({ cert: certificates(bytes) })),
    ...load("database.sslkey", keyFile, (key) => {
      if (/\.(?:p12|pfx)$/i.test(keyFile!)) return { pfx: key, ...passphrase };
      const parsed = createPrivateKey({ key, format: isPem(key) ? "pem" : "der", type: "pkcs8", ...passphrase });
      return { key: parsed.export({ format: "pem", type: "pkcs8" }) };
    }),
  };
}
