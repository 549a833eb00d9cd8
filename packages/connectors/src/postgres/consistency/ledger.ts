/** The description that the topics correspond to, and what must be done for each table (CP13 to CP17). No I/O. */
import type { CatalogFacts } from "../database/catalog-facts.ts";
import { qualifiedName } from "../records/capture-rules.ts";
import type { DescribedTable, Description, SentTable } from "./description.ts";
import { type Difference, differencesOf } from "./differences.ts";
import type { ReadCut } from "./read-cut.ts";
import { type Sighting, isSameList } from "./sightings.ts";

/** A read that waits for an operator. */
export interface Repair {
  readonly id: number;
  readonly reason: string;
  /** A read removes no row, so the copies must be emptied first. */
  readonly needsEmptyCopy: boolean;
  /** A copy that has the old key cannot take the rows, even if it is empty. The task stops. */
  readonly needsNewKey?: boolean;
}

export interface Entry {
  readonly table: DescribedTable;
  readonly retiredColumns: readonly string[];
  readonly needsRead: boolean;
  /** Its next read or snapshot starts with a truncate. */
  readonly needsTruncate?: boolean;
  readonly repair: Repair | null;
  /** When a read last found no row (CP26). */
  readonly emptyAtMs?: number;
}

export interface Ledger extends Omit<Description, "tables"> {
  /** The description applies from this position of the log. */
  readonly lsn: string;
  readonly horizon: string;
  readonly entries: readonly Entry[];
  /** Names that are no longer sent, but whose copies may have rows. */
  readonly retiredTables: readonly string[];
  /** Since the description. */
  readonly sightings: readonly Sighting[];
  /** Of every table. */
  readonly repair: Repair | null;
  readonly lastRepairId: number;
  /** Of the reads that the stream has not passed yet. */
  readonly cuts?: readonly ReadCut[];
  /** Tables without a key of which rows were sent, although a read is still to come. */
  readonly startedOids?: readonly number[];
}

export interface Observation {
  readonly facts: CatalogFacts;
  readonly description: Description;
  readonly intact: ReadonlySet<number>;
  /** Every change that the description reflects is before this position. */
  readonly lsn: string;
}

export interface Policy {
  /** The settings explicitly request the read of every outdated table. */
  readonly rereads: boolean;
  /** Whether this table, named `schema.table`, is read when it is outdated even without that request. */
  readonly refreshes: (name: string) => boolean;
  /** Whether a truncate and a read may replace its copies. If so, they must be equal, or the task stops (CP27). */
  readonly replaces: (name: string) => boolean;
  /** Of a replica: every read empties the copy first, so it repairs every difference. */
  readonly replacesCopies: boolean;
  readonly reportsRemovedRows: boolean;
  readonly sendsTruncates: boolean;
  /** Whether the settings ask for the table's existing rows. */
  readonly wantsRows: (table: SentTable) => boolean;
  readonly requestedIds: readonly number[];
  readonly dismissedIds: readonly number[];
}

const RETIRED_TABLES_MAX = 1_000;
const RETIRED_COLUMNS_MAX = 100;
const SIGHTINGS_MAX = 10_000;
/** A problem names every table that its repair reads. */
const TABLES_PER_REPAIR_MAX = 10;

/** For copies that equal the tables as observed. */
export function newLedger({
  facts,
  description: { tables, ...rest },
}: Pick<Observation, "facts" | "description">): Ledger {
  const entries = tables.map((table) => ({ table, retiredColumns: [], needsRead: false, repair: null }));
  const empty = { retiredTables: [], sightings: [], repair: null, lastRepairId: 0 };
  return { ...rest, ...empty, lsn: "0/0", horizon: facts.horizon, entries };
}

export function isCurrent(ledger: Ledger, description: Description): boolean {
  const { lists, publication, types, entries, sightings } = ledger;
  const described: Description = { lists, publication, types, tables: entries.map(({ table }) => table) };
  return sightings.length === 0 && JSON.stringify(described) === JSON.stringify(description);
}

export function withSightings(ledger: Ledger, seen: readonly Sighting[], policy: Policy): Ledger {
  const all = new Map([...ledger.sightings, ...seen].map((one) => [JSON.stringify(one), one]));
  if (all.size === ledger.sightings.length) return ledger;
  if (all.size <= SIGHTINGS_MAX) return { ...ledger, sightings: [...all.values()] };
  return withGap({ ...ledger, sightings: [] }, "too many migrations happened between two checks", policy);
}

/** Changes of any table may have been lost. `names`: the tables that may have copies; null: all. */
export function withGap(
  ledger: Ledger,
  reason: string,
  policy: Policy,
  names: ReadonlySet<string> | null = null,
): Ledger {
  const all = ledger.entries.map(({ table }) => table);
  if (policy.replacesCopies) return withReads(ledger, new Set(all.map(({ oid }) => oid)), true);
  if (all.some(({ name }) => policy.replaces(name))) {
    const copied = all.filter(({ name }) => names?.has(name) !== false);
    return withDifferences(ledger, new Map(copied.map(({ name }) => [name, [{ effect: "diverged", reason }]])), policy);
  }
  const id = lastIdOf(ledger, policy) + 1;
  return { ...ledger, lastRepairId: id, repair: { id, reason, needsEmptyCopy: true } };
}

export function withReads(ledger: Ledger, oids: ReadonlySet<number>, needsRead: boolean): Ledger {
  return { ...ledger, entries: ledger.entries.map((one) => (oids.has(one.table.oid) ? { ...one, needsRead } : one)) };
}

/** For a snapshot whose copies may have any rows. */
export function withTruncates(ledger: Ledger, policy: Policy): Ledger {
  const entries = ledger.entries.map((one) =>
    policy.replaces(one.table.name) ? { ...one, needsTruncate: true } : one,
  );
  return { ...ledger, entries };
}

/** A read or a snapshot has sent every row of these tables, after a truncate if they needed one. */
export function withReadsDone(ledger: Ledger, oids: ReadonlySet<number>): Ledger {
  const done = ({ needsTruncate: _needsTruncate, ...entry }: Entry) => ({ ...entry, needsRead: false });
  return { ...ledger, entries: ledger.entries.map((one) => (oids.has(one.table.oid) ? done(one) : one)) };
}

/** The tables whose next read starts with a truncate. The settings may have changed since it was planned. */
export function truncatedTables({ entries }: Ledger, policy: Policy): Set<number> {
  const due = entries.filter(({ table, needsTruncate }) => needsTruncate === true && policy.replaces(table.name));
  return new Set(due.map(({ table }) => table.oid));
}

/** The names under which rows may have been sent. */
export function sentNames({ entries, retiredTables, sightings }: Ledger): Set<string> {
  return new Set([...retiredTables, ...entries.map(({ table }) => table.name), ...sightings.map(({ table }) => table)]);
}

/** For another server or a new slot, whose catalog cannot be compared with the earlier description. */
export function afterGap(earlier: Ledger | null, current: Ledger, reason: string, policy: Policy): Ledger {
  if (earlier === null) return withGap(current, reason, policy);
  const names = sentNames(earlier);
  const retiredTables = [...names.difference(sentNames(current))].slice(-RETIRED_TABLES_MAX);
  return withGap({ ...current, lastRepairId: earlier.lastRepairId, retiredTables }, reason, policy, names);
}

export function withEmptyRead(ledger: Ledger, name: string, emptyAtMs: number): Ledger {
  return { ...ledger, entries: ledger.entries.map((one) => (one.table.name === name ? { ...one, emptyAtMs } : one)) };
}

/** An incremental snapshot that was requested for this repair has sent every row. */
export function withRepairDone(ledger: Ledger, oid: number, id: number): Ledger {
  const isDone = ({ table, repair }: Entry) => table.oid === oid && repair?.id === id && !repair.needsEmptyCopy;
  return { ...ledger, entries: ledger.entries.map((one) => (isDone(one) ? { ...one, repair: null } : one)) };
}

/** Turns the repairs that the settings request or allow into reads, and forgets those that they dismiss. */
export function withAnswers(ledger: Ledger, policy: Policy): Ledger {
  const { requestedIds, dismissedIds } = policy;
  const isRequested = ({ id, needsEmptyCopy, needsNewKey = false }: Repair, name: string) =>
    requestedIds.includes(id) || (needsEmptyCopy ? !needsNewKey && policy.replaces(name) : isRefreshed(name, policy));
  const open = (repair: Repair | null) => (repair === null || dismissedIds.includes(repair.id) ? null : repair);
  const [all, names] = [open(ledger.repair), ledger.entries.map(({ table }) => table.name)];
  const isAllRequested = all !== null && names.every((name) => isRequested(all, name));
  const entries = ledger.entries.map((entry): Entry => {
    const [{ name }, repair] = [entry.table, open(entry.repair)];
    const own = repair !== null && isRequested(repair, name) ? repair : null;
    if (own === null && !isAllRequested) return { ...entry, repair };
    const isDone = own !== null || (repair !== null && repair.id < all!.id && repair.needsNewKey !== true);
    const needsTruncate = (isAllRequested || own!.needsEmptyCopy) && policy.replaces(name);
    return { ...entry, needsRead: true, ...(needsTruncate && { needsTruncate }), repair: isDone ? null : repair };
  });
  return { ...ledger, entries, repair: isAllRequested ? null : all };
}

/** Call it once the stream has reached the observation. */
export function afterObservation(ledger: Ledger, observation: Observation, policy: Policy): Ledger {
  const { facts, description, intact, lsn } = observation;
  const { tables, ...rest } = description;
  const factsOf = new Map(facts.tables.map((table) => [table.oid, table as SentTable]));
  const earlier = new Map(ledger.entries.map((entry) => [entry.table.name, entry]));
  const byName = Map.groupBy(ledger.sightings, ({ table }) => table);
  const byOid = Map.groupBy(ledger.sightings, (one) => (one.kind === "table" ? one.oid : null));
  const common = {
    typesBefore: new Map(ledger.types),
    typesNow: new Map(description.types),
    intact,
    publishesTruncates: facts.publication.operations.includes("t"),
    sendsTruncates: policy.sendsTruncates,
  };
  const found = new Map<string, readonly Difference[]>();
  const entries = tables.map((now): Entry => {
    const [entry, own] = [earlier.get(now.name), factsOf.get(now.oid)!];
    const sightings = [...(byName.get(now.name) ?? []), ...(byOid.get(now.oid) ?? [])];
    const names = new Set(now.columns.map(([, name]) => name));
    const retiredColumns = [
      ...new Set([
        ...(entry?.retiredColumns ?? []),
        ...(entry?.table.columns.map(([, name]) => name) ?? []),
        ...sightings.flatMap((one) => (one.kind === "column" ? one.name : [])),
      ]).difference(names),
    ].slice(-RETIRED_COLUMNS_MAX);
    if (entry === undefined) {
      const { differences, needsRead } = arrivalOf(ledger, observation, { now, own, sightings }, policy);
      found.set(now.name, differences);
      return { table: now, retiredColumns, needsRead: needsRead || policy.replacesCopies, repair: null };
    }
    const before = { before: entry.table, retiredColumns: entry.retiredColumns };
    found.set(now.name, differencesOf({ ...common, ...before, now, facts: own, sightings }));
    return { ...entry, table: now, retiredColumns, needsRead: entry.needsRead || entry.table.oid !== now.oid };
  });
  const retiredTables = [...sentNames(ledger).difference(found)].slice(-RETIRED_TABLES_MAX);
  const next = { ...ledger, ...rest, lsn, horizon: facts.horizon, entries, retiredTables, sightings: [] };
  const isDue = (oid: number) => entries.some(({ table, needsRead }) => needsRead && table.oid === oid);
  if (next.startedOids !== undefined) next.startedOids = next.startedOids.filter(isDue);
  const judged = withDifferences(next, found, policy);
  if (ledger.publication === description.publication) return judged;
  return withGap(judged, "the publication was altered or replaced", policy, sentNames(ledger));
}

/** Gives each table with differences a read or a repair. */
export function withDifferences(
  ledger: Ledger,
  found: ReadonlyMap<string, readonly Difference[]>,
  policy: Policy,
): Ledger {
  let lastRepairId = lastIdOf(ledger, policy);
  const shared = new Map<string, { readonly repair: Repair; tables: number }>();
  const entries = ledger.entries.map((entry): Entry => {
    const differences = (found.get(entry.table.name) ?? []).filter(
      ({ effect }) => effect !== "surplus" || policy.reportsRemovedRows,
    );
    // Without a key, the rows that are read cannot replace those in the copy.
    const hasKey = entry.table.key.length > 0;
    const removing = differences.find(({ effect }) => effect !== "outdated" || !hasKey);
    const replaces = policy.replaces(entry.table.name);
    const rekeying = replaces ? differences.find(({ changesKey }) => changesKey) : undefined;
    const cause = rekeying ?? removing ?? differences[0];
    if (cause === undefined) return entry;
    if (policy.replacesCopies) return { ...entry, needsRead: true };
    if (replaces && rekeying === undefined)
      return { ...entry, needsRead: true, ...(removing !== undefined && { needsTruncate: true }) };
    const refreshes = rekeying === undefined && hasKey && isRefreshed(entry.table.name, policy);
    const needsRead = entry.needsRead || (refreshes && differences.some(({ effect }) => effect !== "surplus"));
    if (removing === undefined && (needsRead || entry.repair?.needsEmptyCopy)) return { ...entry, needsRead };
    const [needsEmptyCopy, { reason }] = [removing !== undefined, cause];
    const kind = `${needsEmptyCopy} ${reason}`;
    let group = shared.get(kind);
    if (group === undefined || group.tables === TABLES_PER_REPAIR_MAX) {
      const repair = { id: (lastRepairId += 1), reason, needsEmptyCopy, ...(rekeying && { needsNewKey: true }) };
      shared.set(kind, (group = { repair, tables: 0 }));
    }
    group.tables += 1;
    return { ...entry, needsRead, repair: group.repair };
  });
  return { ...ledger, entries, lastRepairId };
}

/** A table whose name the ledger does not have. */
function arrivalOf(
  ledger: Ledger,
  { facts, description }: Observation,
  { now, own, sightings }: { now: DescribedTable; own: SentTable; sightings: readonly Sighting[] },
  policy: Policy,
): { differences: Difference[]; needsRead: boolean } {
  const isSelected = ledger.lists !== description.lists;
  const isWhole =
    own.members.every((member) => member.isPristine && (member.oid === own.oid || member.isBornAttached)) &&
    now.columns.every(([, , type]) => !description.types.some(([described]) => described === type));
  // The stream has all rows of a table that was created under such a publication, and not migrated since.
  const isStreamed = facts.publication.hasAllTables && !isSelected && isWhole;
  if (ledger.retiredTables.includes(qualifiedName(own))) {
    const reason = "it was replaced, or was not captured for a while";
    return { differences: [{ effect: "diverged", reason }], needsRead: !isSelected };
  }
  const isForeign = (one: Sighting) =>
    (one.kind === "table" && one.table === now.name && one.oid !== now.oid) ||
    (one.kind === "key" && !isSameList(one.columns, now.key)) ||
    (one.kind === "partition" && !now.members.some(({ oid }) => oid === one.oid)) ||
    (one.kind === "truncate" && !policy.sendsTruncates) ||
    (one.kind === "key-not-logged" && now.isStreamed);
  // Rows that were streamed before a rewrite may have had other keys.
  const mayBeRekeyed = sightings.some(({ table }) => table === now.name) && own.members.some(isRewritten);
  if (mayBeRekeyed || sightings.some(isForeign))
    return { differences: [{ effect: "diverged", reason: "it was migrated before its first check" }], needsRead: true };
  if (isSelected) {
    const lacksRows = policy.wantsRows(own) && now.members.some(({ isEmpty }) => !isEmpty);
    // It has no copy yet, so even a table without a key needs no truncate.
    if (policy.replaces(now.name)) return { differences: [], needsRead: lacksRows };
    const reason = "the settings did not select it before";
    return { differences: lacksRows ? [{ effect: "outdated", reason }] : [], needsRead: false };
  }
  const isRenamed = (one: Sighting) =>
    one.table !== now.name || (one.kind === "column" && !now.columns.some(([, name]) => name === one.name));
  return { differences: [], needsRead: !isStreamed || sightings.some(isRenamed) };
}

const isRefreshed = (name: string, { rereads, refreshes }: Policy) => rereads || refreshes(name);

/** A table's first file has the number of its oid. */
const isRewritten = ({ oid, file }: { readonly oid: number; readonly file: number }) => file !== 0 && file !== oid;

/** Ids in the settings are never used again, even after the offsets were reset. */
function lastIdOf({ lastRepairId }: Ledger, { requestedIds, dismissedIds }: Policy): number {
  return Math.max(lastRepairId, ...requestedIds, ...dismissedIds);
}
