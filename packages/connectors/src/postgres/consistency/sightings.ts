/**
 * What the stream shows of a table between two descriptions. It reveals a change that was undone before the catalog
 * was checked (CP12).
 */
import type { Relation, RowChange } from "../database/pgoutput.ts";
import { qualifiedName } from "../records/capture-rules.ts";
import type { TableShape } from "../records/table-shape.ts";
import type { DescribedTable } from "./description.ts";

export type Sighting = { readonly table: string } & (
  | { readonly kind: "table"; readonly oid: number }
  | { readonly kind: "column"; readonly name: string }
  | { readonly kind: "key"; readonly columns: readonly string[] }
  | { readonly kind: "key-not-logged" }
  | { readonly kind: "partition"; readonly oid: number }
  | { readonly kind: "label"; readonly column: string; readonly label: string }
  | { readonly kind: "truncate" }
);

export const isSameList = (one: readonly unknown[], other: readonly unknown[]): boolean =>
  one.length === other.length && one.every((item, at) => item === other[at]);

export const hasLabel = (parts: readonly string[] | undefined, label: string): boolean =>
  parts?.some((part) => part.slice(part.indexOf("=") + 1) === label) === true;

/** What a change shows that `known` does not. Call it when PostgreSQL has described the table or a partition. */
export function layoutSightings(
  { relation, partition }: RowChange,
  shape: TableShape,
  known: DescribedTable | undefined,
): Sighting[] {
  const table = qualifiedName(relation);
  const namesOf = (fields: TableShape["key"]) => fields.map(({ index }) => relation.columns[index]!.name);
  const key = namesOf(shape.key);
  const sightings: Sighting[] = [];
  if (known?.oid !== relation.oid) sightings.push({ table, kind: "table", oid: relation.oid });
  if (known === undefined || !isSameList(known.key, key)) sightings.push({ table, kind: "key", columns: key });
  for (const name of namesOf(shape.value))
    if (known?.columns.some((column) => column[1] === name) !== true) sightings.push({ table, kind: "column", name });
  // Without an identity, a table has no updates or deletes, unless its partitions have their own.
  const stored = partition ?? relation;
  const hasIdentity = stored.identity === "f" || stored.columns.some(({ isIdentity }) => isIdentity);
  if (hasIdentity && !(logs(stored, key) && logs(relation, key))) sightings.push({ table, kind: "key-not-logged" });
  if (partition !== undefined && known?.members.find(({ oid }) => oid === partition.oid)?.isEmpty !== false)
    sightings.push({ table, kind: "partition", oid: partition.oid });
  return sightings;
}

/** The positions of the enum columns that records have. */
export function enumColumns({ key, value, table }: TableShape): number[] {
  const { columns } = table;
  return [...new Set([...key, ...value].map(({ index }) => index))].filter((at) => columns[at]!.type.labels);
}

function logs({ identity, columns }: Relation, key: readonly string[]): boolean {
  return identity === "f" || key.every((name) => columns.some((column) => column.name === name && column.isIdentity));
}
