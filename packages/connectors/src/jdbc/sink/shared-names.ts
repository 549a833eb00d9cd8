/**
 * Keeps two sources from sharing a table by accident. A name can lose its difference in two places:
 *
 *     source tables        topics                         table
 *     a.b and a_b          both public.a_b                public_a_b      `checkNameIsFree`
 *     Items and items      public.Items, public.items     public_items    `admitName`, also without source tables
 */
import type { FeedShape } from "./feed-shape.ts";
import type { RowChange } from "./row-change.ts";
import { StopError } from "./sink-options.ts";
import type { TableProgress } from "./table-progress.ts";

/** What a name keeps on its way through a topic's name to a table's. */
const blurred = (name: string) => name.replaceAll(/\W/g, "_").toLowerCase();

/**
 * Throws if the table has rows of another source table only because their names became equal, as do "Items" and items,
 * or any two names of two Chinese characters (IO42c). A table that is not named after them was chosen to merge them.
 */
export function checkNameIsFree({ feeds }: TableProgress, source: string | null, table: string): void {
  if (source === null) return;
  for (const { sources } of feeds)
    for (const other of sources) {
      if (other === null || other === source || blurred(other) !== blurred(source)) continue;
      if (!blurred(table).includes(blurred(source.slice(source.indexOf(".") + 1)))) continue;
      throw new StopError(
        `the source tables ${other} and ${source} both get this name, so their rows would replace each other; ` +
          "rename or exclude one in the source and copy again, or write their topics to other tables. If one was " +
          "renamed to the other, delete the table's row in the sink's progress table",
      );
    }
}

/** Throws if the change reaches the table only because the sink or the database has altered its name (IO43b). */
export function admitName(feeds: readonly FeedShape[], own: FeedShape, change: RowChange, format: string): void {
  const { givenTable: name, event } = change;
  for (const feed of feeds) {
    const { naming } = feed;
    if (naming?.format !== format || naming.name === name) continue;
    // The same rows, under a name that a new transform gives them.
    if (feed === own && naming.source === event.table) continue;
    throw new StopError(
      `it has the rows of ${naming.name}, and ${name} would get the same table, because names lose their case, ` +
        "their dots or what follows 63 bytes; rename that topic with the RegexRouter transform, or give it a sink " +
        `with another table name. To merge the rows, rename it to ${naming.name}`,
    );
  }
  if (own.naming?.name !== name || own.naming.format !== format) own.naming = { format, name, source: event.table };
}
