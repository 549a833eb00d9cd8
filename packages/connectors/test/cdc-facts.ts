/** Catalogs and ledgers for tests of the CDC source's consistency rules. */
import { describe } from "../src/postgres/consistency/description.ts";
import { LedgerKeeper } from "../src/postgres/consistency/ledger-keeper.ts";
import { LedgerStore } from "../src/postgres/consistency/ledger-store.ts";
import {
  type Entry,
  type Ledger,
  type Policy,
  afterObservation,
  newLedger,
} from "../src/postgres/consistency/ledger.ts";
import type { Sighting } from "../src/postgres/consistency/sightings.ts";
import type {
  CatalogFacts,
  ColumnFacts,
  MemberFacts,
  PublicationEntry,
  TableFacts,
} from "../src/postgres/database/catalog-facts.ts";
import { captureRules } from "../src/postgres/records/capture-rules.ts";
import { type Settings, configOf } from "./cdc-samples.ts";

export const [INT, BIGINT, TEXT, VARCHAR, MOOD] = [23, 20, 25, 1043, 20_000];
export const RULES = captureRules(configOf());
export const POLICY: Policy = {
  replacesCopies: false,
  rereads: false,
  refreshes: () => false,
  replaces: () => false,
  reportsRemovedRows: true,
  sendsTruncates: false,
  wantsRows: () => true,
  requestedIds: [],
  dismissedIds: [],
};

export const column = (number: number, name: string | null, type = INT, version = "1"): ColumnFacts => ({
  number,
  name,
  type,
  version,
  modifier: -1,
  isReadable: true,
});
export const [ID, NOTE] = [column(1, "id"), column(2, "note", VARCHAR)];

export const member = (oid: number, changed: Partial<MemberFacts> = {}): MemberFacts => ({
  oid,
  schema: "public",
  name: `m${oid}`,
  kind: "r",
  isLogged: true,
  file: oid,
  isEmpty: false,
  attachment: null,
  isBornAttached: false,
  isPristine: true,
  identity: ["id"],
  primaryKey: ["id"],
  filled: [],
  generated: [],
  ...changed,
});

export type Changes = Partial<Omit<TableFacts, "entry">> & { readonly entry?: Partial<PublicationEntry> | null };

export function table({ entry = {}, ...changed }: Changes = {}): TableFacts {
  const { oid = 100, columns = [ID, NOTE] } = changed;
  const names = columns.flatMap(({ name }) => name ?? []);
  const plain = { hasColumnList: false, filter: null, filterColumns: [], reasons: ["table 1"], isListed: true };
  const access = { isOwned: true, hasSchemaUsage: true, hasRowSecurity: false };
  const own = {
    oid,
    schema: "public",
    name: "t",
    key: ["id"],
    isKeyDeferrable: false,
    columns,
    members: [member(oid)],
  };
  return { ...own, ...access, entry: entry && { ...plain, columns: names, ...entry }, ...changed };
}

export const partitioned = (...partitions: readonly MemberFacts[]) =>
  table({ members: [member(100, { kind: "p", file: 0, isEmpty: true }), ...partitions] });

export function catalog(tables: readonly TableFacts[], changed: Partial<CatalogFacts> = {}): CatalogFacts {
  const options = { hasAllTables: false, viaRoot: true, sendsGenerated: false, operations: ["c", "u", "d", "t"] };
  const publication = { name: "changes", version: "1/1", ...options };
  const server = { serverVersion: 150_000, user: "reader", horizon: "1", isTorn: false };
  return { ...server, publication, tables, bypassed: [], names: new Map([[100, "public.t"]]), types: [], ...changed };
}

export const observed = (facts: CatalogFacts, lists = [""]) => ({ facts, description: describe(facts, RULES, lists) });
export const ledgerOf = (...tables: readonly TableFacts[]) => newLedger(observed(catalog(tables)));

export interface Circumstances {
  readonly intact?: ReadonlySet<number>;
  readonly sightings?: readonly Sighting[];
  readonly policy?: Partial<Policy>;
  readonly lists?: string[];
}

export function compared(ledger: Ledger, now: TableFacts | CatalogFacts, more: Circumstances = {}): Ledger {
  const facts = "tables" in now ? now : catalog([now]);
  const observation = { ...observed(facts, more.lists), intact: more.intact ?? new Set<number>(), lsn: "0/10" };
  return afterObservation({ ...ledger, sightings: more.sightings ?? [] }, observation, { ...POLICY, ...more.policy });
}

/** What a table gets: `truncate`, `read`, and a repair that can `send` rows, or must `empty` or `rekey` copies. */
export function outcomeOf({ needsRead, needsTruncate, repair }: Entry): string {
  const manual = repair && (repair.needsNewKey ? "rekey" : repair.needsEmptyCopy ? "empty" : "send");
  return [needsTruncate && "truncate", needsRead && "read", manual].filter(Boolean).join(" ");
}

export const outcome = ({ entries }: Ledger) => outcomeOf(entries[0]!);

export const rewritten = (changed: Changes = {}) => table({ members: [member(100, { file: 200 })], ...changed });
export const sighting = (seen: Record<string, unknown>) => ({
  sightings: [{ table: "public.t", ...seen } as Sighting],
});
export const RENAMED = table({ columns: [ID, column(2, "memo", VARCHAR, "2")] });

/** A keeper that resumes from an offset with this ledger. */
export function keeperOf(ledger: Ledger | null, settings: Settings = {}) {
  const config = configOf(settings);
  const store = new LedgerStore({}, ledger && new LedgerStore({}, null, null).fieldsOf(ledger), null);
  let problems: readonly string[] = [];
  const keeper = new LedgerKeeper(captureRules(config), config, store, (all) => void (problems = all));
  return { keeper, problems: () => problems };
}
