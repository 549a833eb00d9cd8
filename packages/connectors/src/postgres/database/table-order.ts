/** Orders the tables of a snapshot so that a copy with the same foreign keys accepts their rows (IO50). */
import type { Client } from "pg";
import type { TableName } from "./pgoutput.ts";

/**
 * Lists the pairs of tables that a foreign key links. Partitions and their ancestors are included, because a snapshot
 * can read either.
 */
const REFERENCES = `
  SELECT child, parent FROM pg_constraint,
    LATERAL (SELECT conrelid UNION SELECT relid::oid FROM pg_partition_tree(conrelid)
              UNION SELECT relid::oid FROM pg_partition_ancestors(conrelid)) children(child),
    LATERAL (SELECT confrelid UNION SELECT relid::oid FROM pg_partition_ancestors(confrelid)) parents(parent)
   WHERE contype = 'f' AND child = ANY ($1) AND parent = ANY ($1) GROUP BY 1, 2 ORDER BY 1, 2`;

/** Referenced tables come first, except within a cycle. Others keep their order. */
export async function referencedFirst<Table extends TableName>(
  client: Client,
  tables: readonly Table[],
): Promise<Table[]> {
  const unvisited = new Map(tables.map((table) => [table.oid, table]));
  const { rows } = await client.query<{ child: string; parent: string }>(REFERENCES, [[...unvisited.keys()]]);
  const references = Map.groupBy(rows, ({ child }) => Number(child));
  const ordered: Table[] = [];
  const visit = (oid: number) => {
    const table = unvisited.get(oid);
    if (table === undefined) return;
    unvisited.delete(oid);
    for (const { parent } of references.get(oid) ?? []) visit(Number(parent));
    ordered.push(table);
  };
  for (const { oid } of tables) visit(oid);
  return ordered;
}
