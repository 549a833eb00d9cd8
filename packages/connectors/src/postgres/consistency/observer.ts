/** Reads and describes the catalog on one connection, and publishes new tables (CP2, CP22). */
import type { Client } from "pg";
import type { CatalogFacts, TableFacts } from "../database/catalog-facts.ts";
import { LOCK_NOT_AVAILABLE, LOCK_WAIT_MS, UNDEFINED_TABLE, codeOf } from "../database/connection.ts";
import { type PublicationPlan, isPublishable, preparePublication } from "../database/publication.ts";
import { readFacts } from "../database/read-facts.ts";
import type { CaptureRules } from "../records/capture-rules.ts";
import { tableLists } from "../settings.ts";
import { describe, sentTables } from "./description.ts";
import type { Ledger, Observation } from "./ledger.ts";
import { hasRowBefore, logEnd } from "./log-queries.ts";

export type Described = Pick<Observation, "facts" | "description">;

/** A catalog that never rests is compared anyway; that can only add a difference. */
const ATTEMPTS_MAX = 3;

export class Observer {
  readonly #client: Client;
  readonly #plan: PublicationPlan;
  readonly #rules: CaptureRules;

  /** The plan's rules select the signal table too. */
  constructor(client: Client, plan: PublicationPlan, rules: CaptureRules) {
    this.#client = client;
    this.#plan = plan;
    this.#rules = rules;
  }

  /** null: a table is locked or was just dropped. Streaming must not wait for a migration. */
  async unlessLocked<Result>(work: () => Promise<Result>): Promise<Result | null> {
    const client = this.#client;
    let result: Result | null = null;
    const { rows } = await client.query<{ lock_timeout: string }>("SHOW lock_timeout");
    await client.query(`SET lock_timeout = ${LOCK_WAIT_MS}`);
    try {
      result = await work();
    } catch (error) {
      if (codeOf(error) !== LOCK_NOT_AVAILABLE && codeOf(error) !== UNDEFINED_TABLE) throw error;
      await client.query("ROLLBACK");
    }
    await client.query("SELECT set_config('lock_timeout', $1, false)", [rows[0]!.lock_timeout]);
    return result;
  }

  async describe(): Promise<Described> {
    const { config, rules } = this.#plan;
    for (let attempt = 1; ; attempt += 1) {
      await this.#client.query("BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY");
      const facts = await readFacts(this.#client, config["publication.name"], rules.isCaptured);
      await this.#client.query("COMMIT");
      // Torn facts would fail the task for a table that seems unpublished, with a fix that PostgreSQL rejects.
      if (facts.isTorn && attempt < ATTEMPTS_MAX) continue;
      return { facts, description: describe(facts, this.#rules, tableLists(config)) };
    }
  }

  /** Returns whether it has added tables to the publication. */
  async publishNew(facts: CatalogFacts): Promise<boolean> {
    const isNew = (table: TableFacts) => table.isOwned && isPublishable(facts, table);
    if (!facts.tables.some(isNew)) return false;
    await preparePublication(this.#client, { ...this.#plan, isOwnedOnly: true });
    return true;
  }

  /** Finds the position in the log at which the description applied, and the new storage that has old rows. */
  async locate(first: Described, ledger: Ledger): Promise<Observation> {
    let described = first;
    for (let attempt = 1; ; attempt += 1) {
      const intact = await this.#intactMembers(described.facts, ledger);
      const observation = { ...described, intact, lsn: await logEnd(this.#client) };
      if (attempt === ATTEMPTS_MAX) return observation;
      described = await this.describe();
      if (JSON.stringify(described.description) === JSON.stringify(observation.description)) return observation;
    }
  }

  async #intactMembers(facts: CatalogFacts, { entries, horizon }: Ledger): Promise<Set<number>> {
    const files = new Map(entries.flatMap(({ table }) => table.members.map(({ oid, file }) => [oid, file])));
    const intact = new Set<number>();
    for (const member of sentTables(facts, this.#rules).flatMap(({ members }) => members)) {
      if ((files.get(member.oid) ?? member.file) === member.file) continue;
      if (await hasRowBefore(this.#client, member, horizon)) intact.add(member.oid);
    }
    return intact;
  }
}
