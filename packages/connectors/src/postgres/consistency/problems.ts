/** Words what an operator must do: for the catalog as it is, and for the open repairs (CP20, CP21). No I/O. */
import type { CatalogFacts, MemberFacts, TableFacts } from "../database/catalog-facts.ts";
import { quoted, sqlName } from "../database/connection.ts";
import { blocksWrites, covers, membersWithoutKey, rejectionOf } from "../database/replica-identity.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import { unmatchedPatterns } from "../records/name-lists.ts";
import { type PostgresSourceConfig, isReplica } from "../settings.ts";
import { type SentTable, hasAmbiguousKey, keyOf, sentColumns, sentTables } from "./description.ts";
import type { Ledger, Repair } from "./ledger.ts";

const STATEMENTS_MAX = 5;
const REKEY = "give it a primary key that is not deferrable and has no generated column";
const OPERATIONS = new Map([
  ["c", "insert"],
  ["u", "update"],
  ["d", "delete"],
]);

export function repairProblems({ entries, repair }: Ledger): string[] {
  const open = entries.filter((entry) => entry.repair !== null);
  const groups = [...Map.groupBy(open, (entry) => entry.repair!.id).values()];
  return [
    ...(repair === null ? [] : [repairProblem("all captured tables", repair)]),
    ...groups.map((group) => {
      const { reason, ...own } = group[0]!.repair!;
      const tables = group.map(({ table }) => table.name).join(", ");
      const problem = repairProblem(tables, { ...own, reason: group.length > 1 ? `in each case ${reason}` : reason });
      // Rows that are streamed into the emptied copy would be read again.
      const hasKeys = group.every(({ table }) => table.key.length > 0);
      return hasKeys || own.needsNewKey ? problem : `${problem}, all while this connector is stopped`;
    }),
  ];
}

function repairProblem(tables: string, { id, reason, needsEmptyCopy, needsNewKey }: Repair): string {
  const request = `add ${id} to snapshot.repair.ids`;
  if (needsNewKey)
    return (
      `copies of ${tables} cannot follow, because ${reason}; let the sinks catch up, drop the copies or give them ` +
      `the new key, and ${request}`
    );
  return needsEmptyCopy
    ? `copies of ${tables} may have wrong rows, because ${reason}; let the sinks catch up, empty the copies ` +
        `(drop any whose primary key differs from the table's), and ${request}`
    : `copies of ${tables} lack rows or values, because ${reason}; to send the rows again, ${request}, ` +
        `or set snapshot.on.column.change=true`;
}

/** Why a snapshot would not have all rows of the table, with the fix; null: it would. */
export function readProblem({ user }: CatalogFacts, table: SentTable, rules: CaptureRules): string | null {
  // A statement of the user's own may read something else.
  if (rules.snapshotSelect(table) !== undefined) return null;
  const [start, role] = [`the existing rows of ${qualifiedName(table)} are not sent, because`, quoted(user)];
  const needed = new Set<string | null>([...sentColumns(table, rules), ...table.entry.filterColumns]);
  if (!table.hasSchemaUsage)
    return `${start} ${user} may not use its schema; run GRANT USAGE ON SCHEMA ${quoted(table.schema)} TO ${role}`;
  if (table.columns.some(({ name, isReadable }) => needed.has(name) && !isReadable))
    return `${start} ${user} may not read them; run GRANT SELECT ON ${sqlName(table)} TO ${role}`;
  if (table.hasRowSecurity) return `${start} row-level security applies to ${user}; run ALTER ROLE ${role} BYPASSRLS`;
  return null;
}

/** Why the copies of this captured table cannot stay equal to it, with the fix; null: they can (CP27). */
export function copyProblem(
  facts: CatalogFacts,
  table: TableFacts,
  rules: CaptureRules,
  config: PostgresSourceConfig,
): string | null {
  const { entry } = table;
  if (entry === null) return captureProblem(facts, table) ?? writeProblem(facts, table, rules, true);
  // Such a key often only selects the partition, and does not identify a row.
  const hasCustomKey = rules.customKey(table, entry.columns).length > 0;
  const ofKey = hasCustomKey ? null : keyProblem(facts, { ...table, entry }, rules);
  return operationProblem(facts, config) ?? captureProblem(facts, table) ?? ofKey;
}

/** A table that had the name `earlier` still gets changes, but they no longer reach its copies. */
export const renameProblem = (earlier: string, name: string): string =>
  `the table ${earlier} was renamed to ${name}, which is not captured; rename it ` +
  "back, add it to the table lists, or restart the task to continue without it";

/** Each of these lasts only as long as its cause. */
export function catalogProblems(facts: CatalogFacts, rules: CaptureRules, config: PostgresSourceConfig): string[] {
  const publication = facts.publication.name;
  const captured = facts.tables.filter(rules.isCaptured);
  const needsKeys = !isReplica(config);
  return [
    ...[operationProblem(facts, config)].filter((problem) => problem !== null),
    ...facts.tables.flatMap((table) => writeProblem(facts, table, rules, needsKeys) ?? []),
    ...captured.flatMap((table) => captureProblem(facts, table) ?? []),
    ...(needsKeys ? sentTables(facts, rules) : []).flatMap((table) => keyProblem(facts, table, rules) ?? []),
    ...facts.bypassed.map(
      (table) =>
        `the table ${qualifiedName(table)} is not captured, because the publication ${publication} has its ` +
        `partitions instead; select them in the settings, or run ALTER PUBLICATION ${quoted(publication)} ` +
        `SET (publish_via_partition_root = true)`,
    ),
    ...unmatchedPatterns(config["table.include.list"], [...facts.names.values()]).map(
      (pattern) => `the entry ${pattern} of table.include.list matches no table; create one, or correct the list`,
    ),
  ];
}

function operationProblem(facts: CatalogFacts, config: PostgresSourceConfig): string | null {
  const { name: publication, operations } = facts.publication;
  const skipped: readonly string[] = config["skipped.operations"];
  const lacking = [...OPERATIONS].filter(([op]) => !operations.includes(op) && !skipped.includes(op));
  if (lacking.length === 0) return null;
  const [codes, names] = [lacking.map(([op]) => op).join(), lacking.map(([, name]) => name).join(", ")];
  const statement = `ALTER PUBLICATION ${quoted(publication)} SET (publish = 'insert, update, delete, truncate')`;
  const fix = `add ${codes} to skipped.operations, or run ${statement}`;
  return `the publication ${publication} does not publish ${names} for any table; ${fix}`;
}

function writeProblem(facts: CatalogFacts, table: TableFacts, rules: CaptureRules, needsKeys: boolean): string | null {
  const rejected = table.members.filter((member) => rejectionOf(facts, table, member) !== null);
  if (rejected.length === 0 || (table.entry === null && !rules.isCaptured(table))) return null;
  const [name, reason] = [qualifiedName(table), rejectionOf(facts, table, rejected[0]!)!];
  const fix = identityFix(facts, table, rejected, table.key);
  // A full identity lets PostgreSQL publish the table, but gives a sink no key for its rows.
  const hasKey = table.key.length > 0 && !table.isKeyDeferrable;
  const choices = hasKey || !needsKeys || fix === REKEY ? fix : `for a copy, ${REKEY}; otherwise ${fix}`;
  return table.entry === null
    ? `the table ${name} is not captured, because PostgreSQL would reject its updates and deletes: ${reason}; ` +
        choices
    : `PostgreSQL rejects updates and deletes of ${name} in the publication ${facts.publication.name}: ` +
        `${reason}; ${choices}`;
}

function captureProblem(facts: CatalogFacts, table: TableFacts): string | null {
  const name = qualifiedName(table);
  const unlogged = table.members.filter(({ isLogged, oid, kind }) => !isLogged && (kind === "r" || oid === table.oid));
  if (unlogged.length > 0) {
    const fix = statementsFor(unlogged, (member) => `ALTER TABLE ${sqlName(member)} SET LOGGED`);
    return `changes of ${name} are not captured, because it or a partition is unlogged; ${fix}`;
  }
  const foreign = table.members.find(({ kind }) => kind === "f");
  if (foreign !== undefined)
    return `changes of ${name} in the foreign table ${qualifiedName(foreign)} are not captured; detach that partition`;
  if (table.entry !== null || blocksWrites(facts, table)) return null;
  const statement = `ALTER PUBLICATION ${quoted(facts.publication.name)} ADD TABLE ONLY ${sqlName(table)}`;
  const fix = `exclude it in the settings, or run ${statement}`;
  return `the table ${name} is not in the publication ${facts.publication.name}; ${fix}`;
}

function keyProblem(facts: CatalogFacts, table: SentTable, rules: CaptureRules): string | null {
  if (blocksWrites(facts, table)) return null;
  const [name, key] = [qualifiedName(table), keyOf(table, rules)];
  if (!covers(table.entry.columns, key))
    return (
      `records of ${name} have no key, because the publication lacks one of ${key.join(", ")}; publish ` +
      `these columns, or choose others with message.key.columns`
    );
  if (hasAmbiguousKey(table, rules))
    return (
      `copies of ${name} can lose rows that swap keys, because its key is deferrable; name other unique columns ` +
      `in message.key.columns, or ${REKEY}`
    );
  const members = membersWithoutKey(table, key);
  if (members.length === 0) return null;
  const fix = identityFix(facts, table, members, key);
  return (
    `deletes of ${name} are sent without a key, because the replica identity lacks one of ` +
    `${key.join(", ")}; ${fix}`
  );
}

/** Proposes only an identity that PostgreSQL accepts for the table as it is published. */
function identityFix(
  facts: CatalogFacts,
  table: TableFacts,
  members: readonly MemberFacts[],
  key: readonly string[],
): string {
  const works = (member: MemberFacts, identity: MemberFacts["identity"]) =>
    identity.length > 0 && covers(identity, key) && rejectionOf(facts, table, member, identity) === null;
  const choiceFor = (member: MemberFacts) =>
    works(member, member.primaryKey) ? "DEFAULT" : works(member, "full") ? "FULL" : null;
  if (members.every((member) => choiceFor(member) !== null))
    return statementsFor(members, (member) => `ALTER TABLE ${sqlName(member)} REPLICA IDENTITY ${choiceFor(member)}`);
  if (table.entry !== null && (table.entry.hasColumnList || table.entry.filter !== null))
    return "publish the table without a column list and row filter, or with ones that fit its primary key";
  return REKEY;
}

/** The problem names the remaining members once these are fixed. */
function statementsFor(members: readonly MemberFacts[], statementOf: (member: MemberFacts) => string): string {
  const statements = members.slice(0, STATEMENTS_MAX).map(statementOf).join("; ");
  return members.length > STATEMENTS_MAX ? `for each partition, as for these, run ${statements}` : `run ${statements}`;
}
