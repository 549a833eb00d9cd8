/**
 * A read and the stream overlap. An upsert hides that, but a replica or a table without a key would get rows twice, so
 * their changes are left out if a read has them (CP24, CP25). No I/O.
 */
import { lsnNumber } from "../database/lsn.ts";
import type { RowChange } from "../database/pgoutput.ts";
import { qualifiedName } from "../records/capture-rules.ts";
import type { TableShape } from "../records/table-shape.ts";
import type { Difference } from "./differences.ts";
import type { LedgerKeeper } from "./ledger-keeper.ts";
import { type Entry, truncatedTables, withDifferences, withReadsDone } from "./ledger.ts";
import { type ReadCut, contains, hadEnded } from "./read-cut.ts";

/** Only the latest commits can be streamed but not yet visible: at most one for each connection. */
const AWAITED_MAX = 10_000;
const REPEATED: Difference = { effect: "diverged", reason: "it has no key, and a read has repeated rows" };

export class ReadOverlap {
  /** The connector publishes new tables itself. */
  isFollowed = false;
  /** A standby's snapshots do not list the running transactions. */
  isPrimary = false;
  readonly #keeper: LedgerKeeper;
  readonly #byOid = new WeakMap<readonly Entry[], ReadonlyMap<number, Entry>>();
  /** Streamed transactions. Their changes may have been left to a coming read, or be removed by its truncate. */
  readonly #awaited = new Set<number>();

  constructor(keeper: LedgerKeeper) {
    this.#keeper = keeper;
  }

  /** Call for every streamed change of a captured table. false: it is not to be sent. */
  admits(change: RowChange, shape: TableShape): boolean {
    const keeper = this.#keeper;
    const { replacesCopies } = keeper.policy;
    const isExact = replacesCopies || shape.key.length === 0;
    const entry = isExact ? this.#entryOf(change) : undefined;
    const mayBeRead = isExact && entry?.needsRead !== false;
    const isLeftToRead = mayBeRead && (replacesCopies || this.#willBeRead(change, entry));
    // A new table has no copy yet, so what the stream shows of it does not matter.
    if (!isLeftToRead || replacesCopies || entry !== undefined) keeper.observe(change, shape);
    this.#awaited.add(change.transaction.id);
    if (this.#awaited.size > AWAITED_MAX) this.#awaited.delete(this.#awaited.values().next().value!);
    if (isLeftToRead) return false;
    if (mayBeRead) this.#markStarted([change.relation.oid]);
    return keeper.ledger!.cuts?.some((cut) => contains(cut, change)) !== true;
  }

  /** Those of the tables whose reads need a cut. */
  exactAmong(oids: ReadonlySet<number>): number[] {
    const { ledger, policy } = this.#keeper;
    if (policy.replacesCopies) return ledger!.entries.map(({ table }) => table.oid).filter((oid) => oids.has(oid));
    return [...new Set(this.#keylessAmong(oids)).union(truncatedTables(ledger!, policy).intersection(oids))];
  }

  /** false: the read would lack a change that was left to it, so it must start later. */
  startRead(oids: ReadonlySet<number>, cut: ReadCut | null): boolean {
    if (cut !== null && !this.#awaited.values().every((id) => hadEnded(cut, id))) return false;
    this.#awaited.clear();
    this.reportRepeated(cut === null ? oids : oids.intersection(new Set(this.#keeper.ledger!.startedOids)));
    return true;
  }

  /** Call before a read's rows are returned, except for the last ones. */
  continueRead(oids: ReadonlySet<number>): void {
    if (!this.#keeper.policy.replacesCopies) this.#markStarted(this.#keylessAmong(oids));
  }

  finishRead(oids: ReadonlySet<number>, cut: ReadCut | null): void {
    const { cuts = [], startedOids = [], ...ledger } = withReadsDone(this.#keeper.ledger!, oids);
    const unfinished = startedOids.filter((oid) => !oids.has(oid));
    this.#keeper.update({ ...ledger, cuts: cut === null ? cuts : [...cuts, cut], startedOids: unfinished });
  }

  /** These tables are read although their copies may have rows. */
  reportRepeated(oids: ReadonlySet<number>): void {
    const { ledger, policy } = this.#keeper;
    const exact = new Set(policy.replacesCopies ? [] : this.#keylessAmong(oids));
    const repeated = ledger!.entries.filter(({ table, repair }) => exact.has(table.oid) && repair === null);
    const found = new Map(repeated.map(({ table }) => [table.name, [REPEATED]]));
    // Without a cut, the stream would repeat rows after the truncate too.
    const possible = this.isPrimary ? policy : { ...policy, replaces: () => false };
    if (found.size > 0) this.#keeper.update(withDifferences(ledger!, found, possible));
  }

  /** No change before `lsn` will be streamed again. */
  forgetBefore(lsn: bigint): void {
    const ledger = this.#keeper.ledger!;
    // Ids wrap around, so an old one would seem to be running again one day.
    for (const id of this.#awaited) if (((id - Number(ledger.horizon)) | 0) < 0) this.#awaited.delete(id);
    const cuts = ledger.cuts?.filter((cut) => lsn < lsnNumber(cut.lsn)) ?? [];
    if (cuts.length < (ledger.cuts?.length ?? 0)) this.#keeper.update({ ...ledger, cuts });
  }

  #keylessAmong(oids: ReadonlySet<number>): number[] {
    const tables = this.#keeper.ledger!.entries.map(({ table }) => table);
    return tables.filter(({ oid, key }) => oids.has(oid) && key.length === 0).map(({ oid }) => oid);
  }

  #entryOf({ relation }: RowChange): Entry | undefined {
    const { entries } = this.#keeper.ledger!;
    if (!this.#byOid.has(entries)) this.#byOid.set(entries, new Map(entries.map((one) => [one.table.oid, one])));
    const entry = this.#byOid.get(entries)!.get(relation.oid);
    return entry?.table.name === qualifiedName(relation) ? entry : undefined;
  }

  #willBeRead({ relation }: RowChange, entry: Entry | undefined): boolean {
    const { ledger, pending } = this.#keeper;
    if (!this.isPrimary || !this.#keeper.isReadable(relation.oid)) return false;
    if (entry !== undefined) return entry.table.key.length === 0 && !ledger!.startedOids?.includes(relation.oid);
    if (!this.isFollowed || pending?.description.lists !== ledger!.lists) return false;
    const isNew = !ledger!.entries.some(({ table }) => table.oid === relation.oid);
    return isNew && pending.description.tables.some(({ oid, key }) => oid === relation.oid && key.length === 0);
  }

  #markStarted(oids: readonly number[]): void {
    const ledger = this.#keeper.ledger!;
    const { startedOids = [] } = ledger;
    const added = oids.filter((oid) => !startedOids.includes(oid));
    if (added.length > 0) this.#keeper.update({ ...ledger, startedOids: [...startedOids, ...added] });
  }
}
