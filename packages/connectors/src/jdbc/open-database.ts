/** Connects to the database of a `connection.url`. Each client library is loaded on first use. */
import type { SettingDefs } from "@vitrine/connect/plugin";
import { RetriableError } from "../retriable-error.ts";
import { type DatabaseAddress, connectionUrlProblem, describeAddress } from "./connection-url.ts";
import type { Database, ErrorClass } from "./database.ts";
import { classifyPostgresError } from "./postgres-connection.ts";
import { openPostgres } from "./postgres-database.ts";

export interface Connection {
  readonly address: DatabaseAddress;
  readonly user: string | null;
  readonly password: string | null;
}

export const CONNECTION_URL = {
  "connection.url": {
    type: "string",
    doc: "The database: sqlite:/path/shop.db or postgresql://host:5432/shop, optionally prefixed with jdbc:.",
    importance: "high",
    check: connectionUrlProblem,
  },
} as const satisfies SettingDefs;

export const CONNECTION_USER = { type: "string", doc: "The PostgreSQL user.", default: null } as const;
export const CONNECTION_PASSWORD = { type: "password", doc: "The password of that user.", default: null } as const;

export async function openDatabase(connection: Connection, access: "read" | "write"): Promise<Database> {
  const { address, user, password } = connection;
  try {
    if (address.dialect === "postgresql") return await openPostgres(address, { user, password }, access);
    const { openSqlite } = await import("./sqlite-database.ts");
    return openSqlite(address, access);
  } catch (error) {
    throw databaseError(address, "cannot be opened", error);
  }
}

export function classifyError({ dialect }: DatabaseAddress, error: unknown): ErrorClass {
  if (error instanceof RetriableError) return "transient";
  if (dialect === "postgresql") return classifyPostgresError(error);
  const code = String((error as { code?: unknown }).code);
  if (/^SQLITE_(?:BUSY|LOCKED|FULL|IOERR|CANTOPEN|READONLY|NOMEM|PROTOCOL|SCHEMA|INTERRUPT)/.test(code))
    return "transient";
  return /^SQLITE_(?:ERROR|CONSTRAINT|MISMATCH|TOOBIG|RANGE)/.test(code) ? "record" : "fatal";
}

/** The error that fails the task, or makes the runtime retry. */
export function databaseError(address: DatabaseAddress, what: string, error: unknown): Error {
  const message = `${describeAddress(address)} ${what}: ${(error as Error).message || String(error)}`;
  const Type = classifyError(address, error) === "transient" ? RetriableError : Error;
  return new Type(message, { cause: error });
}
