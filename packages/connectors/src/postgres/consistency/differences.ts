/** Compares two descriptions of a table. Only a change that is known to be harmless has no result (CP4 to CP12). */
import type { DescribedColumn, DescribedMember, DescribedTable, SentTable } from "./description.ts";
import { type Sighting, hasLabel, isSameList } from "./sightings.ts";

/**
 * - `outdated`: a copy lacks rows or values, so reading the table repairs it.
 * - `surplus`: a copy has rows that the table has lost.
 * - `diverged`: both.
 */
export type Effect = "outdated" | "surplus" | "diverged";

export interface Difference {
  readonly effect: Effect;
  readonly reason: string;
  /** The table had a key, and it no longer has the same columns. */
  readonly changesKey?: boolean;
}

export interface Comparison {
  readonly before: DescribedTable;
  readonly now: DescribedTable;
  readonly facts: SentTable;
  /** Names under which a copy may still have the values of an earlier column. */
  readonly retiredColumns: readonly string[];
  readonly typesBefore: ReadonlyMap<number, readonly string[]>;
  readonly typesNow: ReadonlyMap<number, readonly string[]>;
  /** The members whose new storage has a row from before the earlier description. */
  readonly intact: ReadonlySet<number>;
  /** Under the table's name or with its oid. */
  readonly sightings: readonly Sighting[];
  readonly publishesTruncates: boolean;
  readonly sendsTruncates: boolean;
}

const [TEXT, VARCHAR] = [25, 1043];
const isText = (type: number) => type === TEXT || type === VARCHAR;
const diverged = (reason: string): Difference => ({ effect: "diverged", reason });

export function differencesOf(comparison: Comparison): Difference[] {
  const { before, now, sightings } = comparison;
  const isStranger = (one: Sighting) => one.kind === "table" && (one.oid !== now.oid || one.table !== now.name);
  const keys = keyDifferences(comparison);
  if (before.oid !== now.oid) return [diverged("another table has taken the name"), ...keys];
  if (sightings.some(isStranger)) return [diverged("the table was renamed or replaced for a while"), ...keys];
  return [
    ...keys,
    ...streamDifferences(comparison),
    ...partitionDifferences(comparison),
    ...storageDifferences(comparison),
    ...columnDifferences(comparison),
  ];
}

function keyDifferences({ before, now, sightings }: Comparison): Difference[] {
  if (
    isSameList(before.key, now.key) &&
    !sightings.some((one) => one.kind === "key" && !isSameList(one.columns, now.key))
  )
    return [];
  if (before.key.length === 0 || isSameList(before.key.toSorted(), now.key.toSorted()))
    return [diverged("its key was changed")];
  const reason = `its key was changed from (${before.key.join(", ")}) to (${now.key.join(", ")})`;
  return [{ ...diverged(reason), changesKey: true }];
}

function* streamDifferences({ before, now, sightings, sendsTruncates }: Comparison): Generator<Difference> {
  if (!before.reasons.some((reason) => now.reasons.includes(reason)))
    yield diverged("its entry in the publication was changed");
  // With a second reason, PostgreSQL ignores the row filter of the first.
  else if (before.hasFilter !== now.hasFilter) yield diverged("its row filter was changed");
  if (now.isStreamed && (!before.isStreamed || sightings.some(({ kind }) => kind === "key-not-logged")))
    yield diverged("some changes were not logged, or had no unique key");
  if (!sendsTruncates && sightings.some(({ kind }) => kind === "truncate"))
    yield { effect: "surplus", reason: "it was truncated, and skipped.operations has t" };
}

function* partitionDifferences(comparison: Comparison): Generator<Difference> {
  const { before, now, facts, sightings } = comparison;
  const idOf = ({ oid, attachment }: DescribedMember) => `${oid}/${attachment}`;
  const [earlier, current] = [new Set(before.members.map(idOf)), new Set(now.members.map(idOf))];
  const removed = before.members.filter((member) => !current.has(idOf(member)));
  const added = now.members.filter((member) => !earlier.has(idOf(member)));
  const addedFacts = facts.members.filter(({ oid }) => added.some((member) => member.oid === oid));
  const isAttached = addedFacts.some(({ isBornAttached }) => !isBornAttached);
  const oids = new Set(now.members.map(({ oid }) => oid));
  // A partitioned partition that is detached and attached again takes its own partitions with it.
  const isRelinked = removed.some(({ oid, file }) => file === 0 && oids.has(oid));
  const isGone = (one: Sighting) => one.kind === "partition" && !oids.has(one.oid);
  if (isRelinked || removed.some((member) => hadRows(comparison, member)) || sightings.some(isGone))
    yield { effect: "surplus", reason: "a partition was detached or dropped" };
  if (isRelinked || (isAttached && added.some(({ isEmpty }) => !isEmpty)))
    yield { effect: "outdated", reason: "a partition with rows was attached" };
}

function hadRows({ sightings }: Comparison, { oid, isEmpty }: DescribedMember): boolean {
  return !isEmpty || sightings.some((one) => one.kind === "partition" && one.oid === oid);
}

type StoredMember = readonly [old: DescribedMember, current: DescribedMember];

/** The members that were described before and have storage, each with its earlier description. */
function storedMembers({ before, now }: Comparison): StoredMember[] {
  const earlier = new Map(before.members.map((member) => [member.oid, member]));
  return now.members.flatMap((member) => {
    const old = earlier.get(member.oid);
    return old === undefined || member.file === 0 ? [] : [[old, member] as const];
  });
}

function hasNewRows({ intact }: Comparison, [old, { oid, file }]: StoredMember): boolean {
  return old.file !== file && !intact.has(oid);
}

/** Whether ALTER TABLE can have computed new values for the rows. It rewrites every partition. */
function mayBeRewritten(comparison: Comparison): boolean {
  const hasRows = comparison.now.members.some(({ isEmpty }) => !isEmpty);
  return hasRows && storedMembers(comparison).every((member) => hasNewRows(comparison, member));
}

/**
 * A rewrite erases the traces of earlier ones, so a changed column does not show that nothing else happened. Only a row
 * that outlasted them all does: a truncate removes it, and SET UNLOGGED writes it again.
 */
function* storageDifferences(comparison: Comparison): Generator<Difference> {
  const { facts, sightings, publishesTruncates } = comparison;
  // Such a table cannot be made unlogged, and its truncation is in the stream.
  if (facts.entry.isListed && facts.members[0]!.kind === "r" && publishesTruncates) return;
  if (sightings.some(({ kind }) => kind === "truncate")) return;
  const replaced = storedMembers(comparison).filter((member) => hasNewRows(comparison, member));
  const hasRows = replaced.some(([, { isEmpty }]) => !isEmpty);
  const reason = "it or a partition was rewritten, or truncated without a change event";
  if (hasRows || replaced.some(([old]) => hadRows(comparison, old))) yield { effect: "surplus", reason };
  if (hasRows) yield { effect: "outdated", reason };
}

function* columnDifferences(comparison: Comparison): Generator<Difference> {
  const { before, now, sightings } = comparison;
  const earlier = new Map(before.columns.map((column) => [column[0], column]));
  const isRewritten = mayBeRewritten(comparison);
  for (const column of now.columns) {
    const [number, name] = column;
    const old = earlier.get(number);
    const change = old === undefined ? addition(comparison, column) : alteration(comparison, old, column, isRewritten);
    if (change !== null)
      yield { effect: now.key.includes(name) ? "diverged" : "outdated", reason: `the column ${name} ${change}` };
  }
  const names = new Set(now.columns.map(([, name]) => name));
  for (const one of sightings)
    if (one.kind === "column" && !names.has(one.name))
      yield { effect: "outdated", reason: `a column was named ${one.name} for a while` };
}

function alteration(
  { typesBefore, typesNow, sightings }: Comparison,
  [, oldName, oldType, oldVersion]: DescribedColumn,
  [, name, type, version]: DescribedColumn,
  isRewritten: boolean,
): string | null {
  if (name !== oldName) return `was renamed from ${oldName}`;
  if (type !== oldType && !(isText(type) && isText(oldType))) return "has another type";
  if (isRewritten && version !== oldVersion) return "was rewritten";
  const parts = typesNow.get(type);
  const isRenamed = (one: Sighting) => one.kind === "label" && one.column === name && !hasLabel(parts, one.label);
  if (sightings.some(isRenamed) || !containsAll(parts, typesBefore.get(type))) return "has a type that was altered";
  return null;
}

function addition(comparison: Comparison, [number, name, type]: DescribedColumn): string | null {
  const { before, facts, retiredColumns, sightings, typesBefore, typesNow } = comparison;
  if (number <= before.columnCount) return "was not sent before";
  const hadName = retiredColumns.includes(name) || before.columns.some((column) => column[1] === name);
  const followsDropped = facts.columns.some((one) => one.number > before.columnCount && one.name === null);
  if (hadName || followsDropped) return "replaces an earlier one";
  if (comparison.now.members.every(({ isEmpty }) => isEmpty)) return null;
  // New storage has the added column's default in every row, and the catalog no longer records that there was one.
  const members = storedMembers(comparison);
  const hasNewFile = members.length === 0 || members.some(([old, { file }]) => old.file !== file);
  if (hasNewFile || facts.members.some(({ filled }) => filled.includes(name))) return "was added with values";
  // A type that was not described before may have been altered since the column was written.
  const wasSent = sightings.some((one) => one.kind === "column" && one.name === name);
  const [parts, earlierParts] = [typesNow.get(type), typesBefore.get(type)];
  return wasSent && !isSameList(parts ?? [], earlierParts ?? []) ? "has a type that may have been altered" : null;
}

function containsAll(parts: readonly string[] = [], earlier: readonly string[] = []): boolean {
  const current = new Set(parts);
  return earlier.every((part) => current.has(part));
}
