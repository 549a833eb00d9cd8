/** Creates the publication, keeps its tables in step with the settings, and removes it after the last reader (IO59). */
import type { Client } from "pg";
import { RetriableError } from "../../retriable-error.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import type { CatalogFacts, TableFacts } from "./catalog-facts.ts";
import { listTables } from "./catalog.ts";
import { type Claim, type ClaimHistory, claimsOf, hasUnknownReader, storeClaims } from "./claims.ts";
import { codeOf, INSUFFICIENT_PRIVILEGE, quoted, sqlName, UNDEFINED_TABLE } from "./connection.ts";
import type { TableName } from "./pgoutput.ts";
import { readFacts } from "./read-facts.ts";
import { blocksWrites } from "./replica-identity.ts";
import type { PostgresSourceConfig } from "../settings.ts";

export interface PublicationPlan {
  readonly config: PostgresSourceConfig;
  readonly rules: CaptureRules;
  readonly connector: string;
  readonly slot: string;
  readonly history?: ClaimHistory;
  /** Another user's table is left out, instead of failing the task. */
  readonly isOwnedOnly?: boolean;
}

export interface Publication {
  /** The changes of partitions are published as changes of their partitioned table. */
  readonly viaRoot: boolean;
  /** The connector adds captured tables to it as they are created. */
  readonly isFollowed: boolean;
}

interface PublicationRow {
  readonly oid: string;
  readonly all_tables: string;
  readonly via_root: string;
  readonly writable: string;
  readonly comment: string | null;
}

const NAMES_SHOWN_MAX = 20;

/** Whether the connector may add the table without blocking the application's writes (CP2). */
export const isPublishable = (facts: CatalogFacts, table: TableFacts): boolean =>
  table.entry === null && table.members[0]!.isLogged && !blocksWrites(facts, table);

export async function preparePublication(client: Client, plan: PublicationPlan): Promise<Publication> {
  const name = plan.config["publication.name"];
  await beginLocked(client, name);
  try {
    const found = await find(client, name);
    const publication = found ?? (await create(client, plan));
    const isManaged = await updateTables(client, publication, plan, found === undefined);
    await client.query("COMMIT");
    const isFollowed = isManaged && publication.writable === "t";
    return { viaRoot: publication.via_root === "t", isFollowed };
  } catch (error) {
    if (codeOf(error) === UNDEFINED_TABLE) throw new RetriableError("a table was dropped while it was being published");
    if (codeOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
    throw new Error(
      `the user may not create or alter the publication ${name}: ${(error as Error).message}; use publication.autocreate.mode=filtered as the owner of the tables, or create the publication yourself and use disabled`,
      { cause: error },
    );
  }
}

/** Withdraws a deleted connector's claim, and drops the publication if a connector created it and none can need it. */
export async function releasePublication(client: Client, name: string, slot: string, connector: string): Promise<void> {
  await beginLocked(client, name);
  const publication = await find(client, name);
  const claims = (publication?.writable === "t" && claimsOf(publication.comment)) || [];
  const own = claims.find((claim) => claim.slot === slot && claim.connector === connector);
  if (own !== undefined) {
    const others = claims.filter((claim) => claim !== own && !claim.isDeleted);
    const { tables, createdPublication } = own;
    const trace: Claim = {
      slot,
      connector,
      tables,
      ...(createdPublication && { createdPublication }),
      isDeleted: true,
    };
    const remaining = others.some((claim) => claim.tables.length > 0) ? others : [...others, trace];
    if (createdPublication && others.length === 0 && !(await hasUnknownReader(client, slot, others)))
      await client.query(`DROP PUBLICATION ${quoted(name)}`);
    else await storeClaims(client, name, remaining, publication!.comment);
  }
  await client.query("COMMIT");
}

async function beginLocked(client: Client, name: string): Promise<void> {
  await client.query("BEGIN");
  await client.query("SELECT pg_advisory_xact_lock(hashtext('vitrine-connect publication'), hashtext($1))", [name]);
}

async function find(client: Client, name: string): Promise<PublicationRow | undefined> {
  const { rows } = await client.query<PublicationRow>(
    `SELECT oid, puballtables AS all_tables, pubviaroot AS via_root, obj_description(oid, 'pg_publication') AS comment,
            pg_has_role(pubowner, 'USAGE') AND current_setting('transaction_read_only') = 'off' AS writable
       FROM pg_publication WHERE pubname = $1`,
    [name],
  );
  return rows[0];
}

async function create(client: Client, { config }: PublicationPlan): Promise<PublicationRow> {
  const { "publication.name": name, "publication.autocreate.mode": mode } = config;
  if (mode === "disabled")
    throw new Error(`the publication ${name} does not exist; create it, or set publication.autocreate.mode=filtered`);
  const options = `publish_via_partition_root = ${config["publish.via.partition.root"]}`;
  // PostgreSQL rejects updates of a published table without a key, so tables are added one by one by default.
  const tables = mode === "all_tables" ? "FOR ALL TABLES" : "";
  await client.query(`CREATE PUBLICATION ${quoted(name)} ${tables} WITH (${options})`);
  if (mode === "all_tables") await checkWritable(client, name);
  return (await find(client, name))!;
}

/** The error rolls back the creation of the publication. */
async function checkWritable(client: Client, publication: string): Promise<void> {
  const facts = await readFacts(client, publication, () => false);
  const blocked = facts.tables.filter((table) => blocksWrites(facts, table));
  if (blocked.length === 0) return;
  const names = blocked.slice(0, NAMES_SHOWN_MAX).map(qualifiedName).join(", ");
  throw new Error(
    `a publication of all tables would make PostgreSQL reject updates and deletes of ${names}; give ` +
      `each a primary key as its replica identity, or remove publication.autocreate.mode=all_tables`,
  );
}

/** Returns whether the connector manages the list of tables. */
async function updateTables(
  client: Client,
  publication: PublicationRow,
  plan: PublicationPlan,
  isNew: boolean,
): Promise<boolean> {
  const { config, rules, connector, slot } = plan;
  const { "publication.name": name, "publication.autocreate.mode": mode } = config;
  const claims = claimsOf(publication.comment);
  const isWritable = publication.writable === "t" && mode !== "disabled";
  const others = (claims ?? []).filter((claim) => claim.slot !== slot && !claim.isDeleted);
  let isManaged = false;
  let claimed: number[] = [];
  if (publication.all_tables !== "t") {
    const tables = await listTables(client, publication.via_root === "t");
    const wanted = tables.filter(rules.isCaptured);
    const oids = async (sql: string, value: string) =>
      new Set((await client.query<{ oid: string }>(sql, [value])).rows.map(({ oid }) => Number(oid)));
    const published = await oids("SELECT relid AS oid FROM pg_get_publication_tables($1)", name);
    const missing = wanted.filter(({ oid }) => !published.has(oid));
    if (mode === "filtered" && wanted.length === 0 && published.size === 0)
      throw new Error("no table matches the schema and table lists, so there is nothing to publish");
    // A publication that a user has filled is left alone, unless the mode is filtered.
    const isClaimed = claims?.some((one) => one.tables.length > 0) ?? false;
    const isUnused = isWritable && claims !== null && published.size === 0;
    isManaged =
      mode === "filtered" || (mode === "all_tables" && isClaimed) || (mode === null && (isClaimed || isUnused));
    if (isManaged) {
      const listed = await oids("SELECT prrelid AS oid FROM pg_publication_rel WHERE prpubid = $1", publication.oid);
      const released = new Set(claims?.find((claim) => claim.slot === slot)?.tables);
      claimed = wanted.map(({ oid }) => oid);
      for (const oid of [...claimed, ...others.flatMap((claim) => claim.tables)]) released.delete(oid);
      const mayDrop = isWritable && released.size > 0 && !(await hasUnknownReader(client, slot, others));
      const unused = mayDrop ? tables.filter(({ oid }) => released.has(oid) && listed.has(oid)) : [];
      await alter(client, name, "ADD", missing.length === 0 ? [] : await tablesToAdd(client, plan));
      await alter(client, name, "DROP", unused);
    }
  }
  if (claims === null || !isWritable) return isManaged;
  const isCreated = isNew || claims.some(({ createdPublication }) => createdPublication);
  const own: Claim = {
    slot,
    connector,
    tables: claimed,
    ...plan.history,
    ...(isCreated && { createdPublication: true }),
  };
  await storeClaims(client, name, [...others, own], publication.comment);
  return isManaged;
}

async function tablesToAdd(client: Client, { config, rules, isOwnedOnly }: PublicationPlan): Promise<TableName[]> {
  const facts = await readFacts(client, config["publication.name"], rules.isCaptured);
  return facts.tables.filter((table) => isPublishable(facts, table) && (table.isOwned || !isOwnedOnly));
}

async function alter(client: Client, name: string, verb: "ADD" | "DROP", tables: readonly TableName[]): Promise<void> {
  const list = tables.map((table) => `ONLY ${sqlName(table)}`).join(", ");
  if (tables.length > 0) await client.query(`ALTER PUBLICATION ${quoted(name)} ${verb} TABLE ${list}`);
}
