/** Whether a table's replica identity lets PostgreSQL publish its updates and deletes (CP2). It does no I/O. */
import type { CatalogFacts, MemberFacts, TableFacts } from "./catalog-facts.ts";

type Identity = MemberFacts["identity"];
type Server = Pick<CatalogFacts, "serverVersion" | "publication">;

export const covers = (identity: Identity, columns: readonly string[]): boolean =>
  identity === "full" || columns.every((column) => identity.includes(column));

/** Why PostgreSQL rejects updates and deletes of a member with this identity, once the table is published. */
export function rejectionOf(
  { serverVersion, publication }: Server,
  { entry }: TableFacts,
  member: MemberFacts,
  identity: Identity = member.identity,
): string | null {
  if (member.kind !== "r" || !member.isLogged) return null;
  if (!publication.operations.some((operation) => operation === "u" || operation === "d")) return null;
  if (identity.length === 0) return "it has no replica identity";
  if (entry?.hasColumnList && (identity === "full" || !covers(entry.columns, identity)))
    return "the publication's column list does not cover its replica identity";
  if (entry !== null && !covers(identity, entry.filterColumns))
    return "the publication's row filter uses a column outside its replica identity";
  const isSent = (column: string) => entry?.columns.includes(column) ?? publication.sendsGenerated;
  if (serverVersion >= 180_000 && member.generated.some((column) => covers(identity, [column]) && !isSent(column)))
    return "its replica identity has a generated column that is not published";
  return null;
}

export const blocksWrites = (server: Server, table: TableFacts): boolean =>
  table.members.some((member) => rejectionOf(server, table, member) !== null);

/** The members whose updates and deletes succeed, but are sent without the key. */
export function membersWithoutKey({ oid, members }: TableFacts, key: readonly string[]): MemberFacts[] {
  // Changes that are published through a partitioned table have only the old values that its own identity names.
  const isSent = ({ kind, oid: own, identity }: MemberFacts) => (kind === "r" ? identity.length > 0 : own === oid);
  return members.filter((member) => isSent(member) && !covers(member.identity, key));
}
