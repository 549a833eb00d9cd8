/** Reads the catalog facts. Columns that only later versions of PostgreSQL have are read through JSON. */
import type { Client } from "pg";
import { RetriableError } from "../../retriable-error.ts";
import { qualifiedName } from "../records/capture-rules.ts";
import type { CatalogFacts, MemberFacts, PublicationEntry, TableFacts, TypeParts } from "./catalog-facts.ts";
import { FIRST_USER_OID, keyIndexSql } from "./catalog.ts";
import type { TableName } from "./pgoutput.ts";
import { type PublishedTable, publishedTables } from "./published-tables.ts";

type Server = Pick<CatalogFacts, "serverVersion" | "user" | "horizon" | "publication">;
type Listed = TableName & Pick<MemberFacts, "kind" | "attachment"> & { readonly parent: number | null };
type Details = Omit<TableFacts, keyof TableName | "members" | "entry"> & { readonly oid: number };

interface Listing {
  readonly id: string;
  readonly table: number;
  readonly hasColumnList: boolean;
  /** PostgreSQL's parse tree of the row filter. */
  readonly filterTree: string | null;
}

const SERVER = `
  SELECT json_build_object(
           'serverVersion', current_setting('server_version_num')::int, 'user', current_user,
           'horizon', (pg_snapshot_xmin(pg_current_snapshot())::text::numeric % 4294967296)::text,
           'publication', json_build_object(
             'name', pubname, 'version', p.oid || '/' || p.xmin, 'hasAllTables', puballtables, 'viaRoot', pubviaroot,
             'sendsGenerated', coalesce(to_jsonb(p) ->> 'pubgencols' = 's', false),
             'operations', array_remove(ARRAY[CASE WHEN pubinsert THEN 'c' END, CASE WHEN pubupdate THEN 'u' END,
               CASE WHEN pubdelete THEN 'd' END, CASE WHEN pubtruncate THEN 't' END], NULL)))
    FROM pg_publication p WHERE pubname = $1`;

const RELATIONS = `
  SELECT json_build_object('oid', c.oid::int8, 'schema', nspname, 'name', relname, 'kind', relkind,
                           'parent', inhparent::int8, 'attachment', i.xmin::text)
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    LEFT JOIN pg_inherits i ON relispartition AND inhrelid = c.oid
   WHERE (relkind IN ('r', 'p') OR (relkind = 'f' AND relispartition)) AND relpersistence <> 't'
     AND nspname NOT IN ('pg_catalog', 'information_schema') ORDER BY nspname, relname`;

const LISTED_TABLES = `
  SELECT json_build_object('id', 'table ' || r.oid, 'table', prrelid::int8, 'filterTree', to_jsonb(r) ->> 'prqual',
                           'hasColumnList', to_jsonb(r) ->> 'prattrs' IS NOT NULL)
    FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $1 ORDER BY r.oid`;

/** The dependency is rewritten when a table moves to another schema. */
const LISTED_SCHEMAS = `
  SELECT json_build_object('id', 'schema ' || s.oid || '/' || d.xmin, 'table', objid::int8, 'filterTree', NULL,
                           'hasColumnList', false)
    FROM pg_publication_namespace s JOIN pg_publication p ON p.oid = pnpubid
    JOIN pg_depend d ON refclassid = 'pg_namespace'::regclass AND refobjid = pnnspid
   WHERE pubname = $1 AND classid = 'pg_class'::regclass ORDER BY s.oid`;

const columnNames = (condition: string) => `
  ARRAY(SELECT attname FROM pg_attribute
         WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND ${condition} ORDER BY attnum)`;
const indexColumns = (condition: string) =>
  columnNames(`EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indimmediate AND ${condition}
                          AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]))`);

/**
 * The catalog row of the system column `ctid` dates from the table's creation. ATTACH PARTITION rewrites the row of
 * every other column, and a rename or a move rewrites that of the table's type.
 */
const MEMBERS = `
  SELECT json_build_object(
           'oid', c.oid::int8, 'isLogged', relpersistence = 'p', 'file', relfilenode::int8,
           'isEmpty', coalesce(pg_relation_size(c.oid) = 0, false),
           'isBornAttached', relispartition AND EXISTS (
             SELECT FROM pg_attribute a WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
                AND a.xmin = created.xmin AND a.cmin = created.cmin),
           'isPristine', relfilenode IN (0, c.oid) AND (SELECT xmin FROM pg_type WHERE oid = reltype) = created.xmin
             AND NOT EXISTS (SELECT FROM pg_attribute a WHERE attrelid = c.oid
                                AND (atthasmissing OR attisdropped OR NOT a.xmin = created.xmin)),
           'identity', CASE relreplident WHEN 'f' THEN '"full"' ELSE to_json(${indexColumns(
             "CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END",
           )}) END,
           'primaryKey', ${indexColumns("indisprimary")},
           'filled', ${columnNames("atthasmissing")}, 'generated', ${columnNames("attgenerated <> ''")})
    FROM pg_class c JOIN pg_attribute created ON created.attrelid = c.oid AND created.attnum = -1
   WHERE c.oid = ANY ($1)`;

const DETAILS = `
  SELECT json_build_object(
           'oid', c.oid::int8, 'isOwned', pg_has_role(relowner, 'USAGE'), 'hasRowSecurity', row_security_active(c.oid),
           'hasSchemaUsage', has_schema_privilege(relnamespace, 'USAGE'),
           'key', ARRAY(SELECT attname FROM unnest((${keyIndexSql("c.oid")})) WITH ORDINALITY k (number, place)
                          JOIN pg_attribute ON attrelid = c.oid AND attnum = number ORDER BY place),
           'isKeyDeferrable', (${keyIndexSql("c.oid", "indimmediate")}) IS FALSE,
           'columns', ARRAY(
             SELECT json_build_object('number', attnum, 'name', CASE WHEN NOT attisdropped THEN attname END,
                                      'type', atttypid::int8, 'modifier', atttypmod, 'version', a.xmin::text,
                                      'isReadable', has_column_privilege(c.oid, attnum, 'SELECT') IS TRUE)
               FROM pg_attribute a WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum))
    FROM pg_class c WHERE c.oid = ANY ($1)`;

const TYPES = `
  WITH RECURSIVE reached (root, type) AS (
    SELECT oid, oid FROM pg_type WHERE oid = ANY ($1)
     UNION
    SELECT root, part FROM reached JOIN pg_type t ON t.oid = type, LATERAL (
      VALUES (typbasetype), (typelem)
       UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0
       UNION ALL SELECT rngsubtype FROM pg_range r
                  WHERE typtype IN ('r', 'm') AND t.oid IN (rngtypid, (to_jsonb(r) ->> 'rngmultitypid')::oid)
    ) parts (part) WHERE part >= ${FIRST_USER_OID}
  )
  SELECT json_build_array(root::int8, json_agg(part ORDER BY part))
    FROM reached JOIN pg_type t ON t.oid = type, LATERAL (
      SELECT e.xmin || '=' || enumlabel FROM pg_enum e WHERE enumtypid = t.oid
       UNION ALL
      SELECT t.oid || ':' || string_agg(atttypid::text, ',' ORDER BY attnum)
        FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0 HAVING count(*) > 0
    ) parts (part) GROUP BY root ORDER BY root`;

/** Call it in a transaction. Since it takes the size of each table, it waits for exclusive locks. */
export async function readFacts(
  client: Client,
  publicationName: string,
  isWanted: (table: TableName) => boolean,
): Promise<CatalogFacts> {
  const select = async <Row>(text: string, ...values: unknown[]) =>
    (await client.query<[string]>({ text, values, rowMode: "array" })).rows.map(([json]) => JSON.parse(json) as Row);
  const [server] = await select<Server>(SERVER, publicationName);
  if (server === undefined) throw new RetriableError(`the publication ${publicationName} was dropped or renamed`);
  const { hasAllTables, viaRoot } = server.publication;
  const relations = await select<Listed>(RELATIONS);
  const published = byOid(await publishedTables(client, publicationName));
  const listings = Map.groupBy(
    [
      ...(await select<Listing>(LISTED_TABLES, publicationName)),
      ...(server.serverVersion < 150_000 ? [] : await select<Listing>(LISTED_SCHEMAS, publicationName)),
    ],
    ({ table }) => table,
  );
  const [listed, children] = [byOid(relations), Map.groupBy(relations, ({ parent }) => parent)];
  const treeOf = (table: Listed): Listed[] => [table, ...(children.get(table.oid) ?? []).flatMap(treeOf)];
  const reasonsOf = ({ oid, parent, attachment }: Listed): string[] => [
    ...(listings.get(oid) ?? []).map(({ id }) => id),
    ...(parent === null ? [] : reasonsOf(listed.get(parent)!).map((reason) => `${reason} through ${attachment}`)),
  ];
  const standsAlone = ({ kind, parent }: Listed) => (viaRoot ? parent === null : kind === "r");
  const selected = relations.filter((table) => published.has(table.oid) || (standsAlone(table) && isWanted(table)));
  const details = byOid(await select<Details>(DETAILS, oidsOf(selected)));
  const members = byOid(await select<MemberFacts>(MEMBERS, oidsOf(selected.flatMap(treeOf))));
  if (!selected.flatMap(treeOf).every(({ oid }) => members.has(oid)) || details.size < selected.length)
    throw new RetriableError("a table was dropped while the catalog was being read");
  const tables = selected.map((table): TableFacts => {
    const [own, reasons] = [details.get(table.oid)!, hasAllTables ? ["all"] : reasonsOf(table)];
    const listing = listings.get(table.oid)?.find(({ id }) => id.startsWith("table"));
    // The list of published tables is current, so it can be ahead of the transaction's snapshot.
    const selection = reasons.length === 0 ? undefined : published.get(table.oid);
    return {
      ...own,
      schema: table.schema,
      name: table.name,
      members: treeOf(table).map((member) => ({ ...member, ...members.get(member.oid)! })),
      entry: selection === undefined ? null : entryOf(selection, listing, reasons, own),
    };
  });
  const types = new Set(tables.flatMap(({ columns }) => columns.map(({ type }) => type)));
  const userTypes = [...types].filter((type) => type >= FIRST_USER_OID);
  const parts = userTypes.length === 0 ? [] : await select<TypeParts[number]>(TYPES, userTypes);
  const isBypassed = (root: Listed) => {
    const leaves = treeOf(root).filter(({ kind }) => kind === "r");
    return leaves.length > 0 && !leaves.some(isWanted);
  };
  const bypassed = viaRoot
    ? []
    : relations.filter((table) => table.kind === "p" && isWanted(table) && isBypassed(table));
  const names = new Map(relations.map((table) => [table.oid, qualifiedName(table)]));
  const belongsInList = (table: Listed) =>
    standsAlone(table) && members.get(table.oid)!.isLogged && (hasAllTables || reasonsOf(table).length > 0);
  const isTorn = selected.some((table) => !published.has(table.oid) && belongsInList(table));
  return { ...server, tables, bypassed, names, types: parts, isTorn };
}

function entryOf(
  { columns, filter }: PublishedTable,
  listing: Listing | undefined,
  reasons: readonly string[],
  table: Details,
): PublicationEntry {
  const numbers = Array.from((listing?.filterTree ?? "").matchAll(/:varattno (\d+)/g), (match) => Number(match[1]));
  const filterColumns = table.columns.flatMap(({ number, name }) => (numbers.includes(number) && name) || []);
  const hasColumnList = listing?.hasColumnList ?? false;
  return { columns, hasColumnList, filter, filterColumns, reasons, isListed: listing !== undefined };
}

const oidsOf = (tables: readonly { readonly oid: number }[]) => tables.map(({ oid }) => oid);

function byOid<Row extends { readonly oid: number }>(rows: readonly Row[]): Map<number, Row> {
  return new Map(rows.map((row) => [row.oid, row]));
}
