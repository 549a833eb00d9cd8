/** The sink task of `insert.mode=replica`. It skips no record, because later ones depend on it (IO163). */
import type { SettingFault, SinkContext, SinkRecord, SinkTask } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { counted } from "@vitrine/core";
import type { Client } from "pg";
import type { ReplicaEvent } from "../../replica-event.ts";
import { type PostgresAddress, describeAddress, parseConnectionUrl } from "../connection-url.ts";
import { classifyError, databaseError } from "../open-database.ts";
import { type Account, connectPostgres } from "../postgres-connection.ts";
import type { Delivery } from "./progress.ts";
import { ReplicaError, applyAll, prepareTarget } from "./replica-target.ts";

/** Emptying a large table takes longer than any other write. */
const TIMEOUT_SECONDS = "3600";
const UNIQUE_VIOLATION = "23505";

/** `used`: settings that select or route data, and whether each is set. */
export function replicaErrors(url: string, used: Readonly<Record<string, boolean>>): SettingFault[] {
  const errors = Object.entries(used)
    .filter(([, isUsed]) => isUsed)
    .map(([setting]) => ({
      setting,
      message: `insert.mode=replica writes to existing tables with the source's names and columns; remove ${setting}`,
    }));
  if (parseConnectionUrl(url).dialect === "postgresql") return errors;
  return [...errors, { setting: "connection.url", message: "insert.mode=replica needs a postgresql:// URL" }];
}

export class ReplicaTask implements SinkTask {
  readonly #address: PostgresAddress;
  readonly #account: Account;
  #context: SinkContext | null = null;
  #client: Client | null = null;
  #missed = 0;

  constructor(url: string, account: Account) {
    const address = parseConnectionUrl(url) as PostgresAddress;
    this.#address = { ...address, parameters: new Map([["socketTimeout", TIMEOUT_SECONDS], ...address.parameters]) };
    this.#account = account;
  }

  start(context: SinkContext): void {
    this.#context = context;
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    const deliveries = records.map(deliveryOf);
    if (deliveries.length === 0) return;
    try {
      if (this.#client === null) {
        this.#client = await connectPostgres(this.#address, this.#account, "write");
        await prepareTarget(this.#client, deliveries[0]!.event.source.slot);
      }
      this.#reportMissed(await applyAll(this.#client, deliveries));
    } catch (error) {
      await this.stop();
      throw this.#failure(error as Error);
    }
  }

  async stop(): Promise<void> {
    const client = this.#client;
    this.#client = null;
    await client?.end().catch(() => undefined);
  }

  /** Not a failure: the read that repairs a migrated table is further on in the topic. */
  #reportMissed(tables: readonly string[]): void {
    if (tables.length === 0) return;
    this.#missed += tables.length;
    this.#context!.log(
      "error",
      `${counted(this.#missed, "change")} found no row, the last in ${tables.at(-1)}; compare the databases, and if ` +
        "they differ, reset the source connector's offsets to copy the tables again",
    );
  }

  #failure(error: Error): Error {
    const message = `${describeAddress(this.#address)} cannot be written: ${error.message}`;
    if (error instanceof ReplicaError) return new Error(message);
    if (classifyError(this.#address, error) !== "record")
      return databaseError(this.#address, "cannot be written", error);
    const isDuplicate = (error as { code?: string }).code === UNIQUE_VIOLATION;
    const fix = isDuplicate
      ? "delete the conflicting row, which the server's log names"
      : "alter the table as in the source";
    return new Error(`${message}; ${fix}, and restart the task`, { cause: error });
  }
}

function deliveryOf({ value: { value }, original }: SinkRecord): Delivery {
  const source = isMembers(value) ? (value["source"] ?? null) : null;
  if (isMembers(source) && typeof source["position"] === "string" && original.partition === 0)
    return { event: value as ReplicaEvent, original };
  throw new Error(
    `${original.topic}-${original.partition}@${original.offset} is not a record for insert.mode=replica; read only ` +
      "the topic of a PostgresConnector with snapshot.mode=replica, with the default converters and no transforms",
  );
}
