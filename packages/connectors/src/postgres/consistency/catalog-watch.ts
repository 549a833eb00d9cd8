/** Checks the catalog and reads the rows that the log does not have, between the stream's batches (CP22, CP23). */
import type { Position, SourceRecord } from "@vitrine/connect/plugin";
import type { Client } from "pg";
import { RetriableError } from "../../retriable-error.ts";
import { INSUFFICIENT_PRIVILEGE, codeOf } from "../database/connection.ts";
import { lsnNumber } from "../database/lsn.ts";
import type { TableName } from "../database/pgoutput.ts";
import { type Publication, type PublicationPlan, preparePublication } from "../database/publication.ts";
import { beginSnapshot, readSnapshot } from "../database/snapshot-reader.ts";
import { type LogPosition, offsetOf } from "../position.ts";
import type { CaptureRules } from "../records/capture-rules.ts";
import type { RecordContext } from "../records/change-records.ts";
import { sentTables } from "./description.ts";
import type { LedgerKeeper } from "./ledger-keeper.ts";
import { afterGap, isCurrent, newLedger, truncatedTables, withReads, withReadsDone, withTruncates } from "./ledger.ts";
import { currentCut, isPrimary, writersOf } from "./log-queries.ts";
import { Observer } from "./observer.ts";
import { readProblem } from "./problems.ts";
import type { ReadCut } from "./read-cut.ts";
import { ReadOverlap } from "./read-overlap.ts";
import { afterUpgrade } from "./stored-ledger.ts";

/** The checks of a large catalog may take a fiftieth of the time, unless that would make them rarer than this. */
const CHECK_SHARE = 50;
const INTERVAL_FACTOR_MAX = 12;
/** Each attempt of a snapshot adds a cut, which covers those of the earlier attempts. */
const CUTS_MAX = 100;

export interface Opening {
  readonly plan: PublicationPlan;
  readonly takesSnapshot: boolean;
  /** The connector has no position. */
  readonly isNew: boolean;
  /** It has none because its offsets were reset, so copies exist. */
  readonly isReset?: boolean;
  /** Why changes before the new position are lost, if they are. */
  readonly gap: string | null;
}

interface Opened extends Publication {
  /** The tables that a snapshot must leave out. */
  readonly unreadable: ReadonlySet<number>;
  /** Those that it must start with a truncate. */
  readonly truncated: ReadonlySet<number>;
}

interface PlannedRead {
  readonly oids: ReadonlySet<number>;
  /** What they wrote before the table was published is in neither the stream nor an earlier snapshot. */
  readonly writers: readonly string[];
}

/** Per-connection state. */
interface Watch extends Publication {
  readonly client: Client;
  readonly observer: Observer;
  /** Where the first check applies. A read before it would miss the tables that it finds, or be repeated. */
  firstLsn: bigint | null;
  planned: PlannedRead | null;
  cut: ReadCut | null;
  rows: AsyncGenerator<SourceRecord[]> | null;
}

export class CatalogWatch {
  readonly keeper: LedgerKeeper;
  readonly overlap: ReadOverlap;
  readonly #rules: CaptureRules;
  readonly #context: RecordContext;
  readonly #stored: Position | null;
  #watch: Watch | null = null;
  #nextCheckMs = 0;
  /** The tables that the running snapshot truncates. */
  #truncated: ReadonlySet<number> = new Set();

  constructor(rules: CaptureRules, context: RecordContext, stored: Position | null, keeper: LedgerKeeper) {
    this.keeper = keeper;
    this.overlap = new ReadOverlap(keeper);
    this.#rules = rules;
    this.#context = context;
    this.#stored = stored;
  }

  /** The connection is in the transaction of a read. */
  get isReading(): boolean {
    return Boolean(this.#watch?.rows);
  }

  /** How long the stream may be read before `next` is due. */
  get waitMs(): number {
    return this.isReading ? 0 : Math.max(0, this.#nextCheckMs - performance.now());
  }

  /** Prepares the publication on a new connection. */
  async open(client: Client, opening: Opening): Promise<Opened> {
    const { keeper, overlap } = this;
    const { plan, takesSnapshot, isNew, gap } = opening;
    overlap.isPrimary = await isPrimary(client);
    if (keeper.policy.replacesCopies && !overlap.isPrimary)
      throw new Error("snapshot.mode=replica cannot read a standby; set database.hostname to the primary");
    const publication = await preparePublication(client, plan);
    overlap.isFollowed = publication.isFollowed;
    const observer = new Observer(client, plan, this.#rules);
    let unreadable = new Set<number>();
    // Otherwise the first check describes the catalog, so that a lock does not delay streaming.
    if (keeper.ledger === null || takesSnapshot || gap !== null) {
      const described = await observer.describe();
      const tables = sentTables(described.facts, this.#rules);
      let ledger = keeper.ledger ?? newLedger(described);
      if (gap !== null) ledger = afterGap(keeper.ledger, newLedger(described), gap, keeper.policy);
      else if (keeper.ledger === null && !isNew && !takesSnapshot)
        ledger = afterUpgrade(ledger, this.#stored, tables, keeper.policy);
      if (opening.isReset === true && takesSnapshot) ledger = withTruncates(ledger, keeper.policy);
      const wanted = takesSnapshot ? tables.filter(this.#rules.isInSnapshot) : [];
      const blocked = wanted.filter((table) => readProblem(described.facts, table, this.#rules) !== null);
      unreadable = new Set(blocked.map(({ oid }) => oid));
      keeper.update(withReads(ledger, unreadable, true));
      const filled = wanted.filter(({ members }) => members.some(({ isEmpty }) => !isEmpty));
      if (!isNew && gap === null) overlap.reportRepeated(new Set(filled.map(({ oid }) => oid)).difference(unreadable));
      // The snapshot is their read. If it is interrupted, they still need their truncate.
      const readable = new Set(wanted.map(({ oid }) => oid)).difference(unreadable);
      this.#truncated = truncatedTables(keeper.ledger!, keeper.policy).intersection(readable);
      const covered = keeper.policy.replacesCopies && gap !== null ? readable : this.#truncated;
      if (covered.size > 0) keeper.update(withReads(keeper.ledger!, covered, false));
      keeper.setFacts(described.facts, publication.isFollowed);
    }
    keeper.pending = null;
    // Before there is a slot that would retain the log.
    if (isNew && keeper.failure !== null) throw new Error(keeper.failure);
    this.#watch = { ...publication, client, observer, firstLsn: null, planned: null, cut: null, rows: null };
    this.#nextCheckMs = 0;
    return { ...publication, unreadable, truncated: this.#truncated };
  }

  /** Call it in the transaction of a snapshot that is later than the slot's position. */
  async cutSnapshot(client: Client): Promise<void> {
    const { keeper } = this;
    if (keeper.policy.replacesCopies)
      return keeper.update({ ...keeper.ledger!, cuts: [await currentCut(client, null)] });
    if (this.#truncated.size === 0 || !this.overlap.isPrimary) return;
    const cut = await currentCut(client, [...this.#truncated]);
    keeper.update({ ...keeper.ledger!, cuts: [...(keeper.ledger!.cuts ?? []).slice(1 - CUTS_MAX), cut] });
  }

  /** Call it before the snapshot's last rows are returned. */
  finishSnapshot(): void {
    if (this.#truncated.size > 0) this.keeper.update(withReadsDone(this.keeper.ledger!, this.#truncated));
    this.#truncated = new Set();
  }

  /** Checks the catalog, or returns the next rows of a read. */
  async next(position: LogPosition): Promise<SourceRecord[]> {
    const watch = this.#watch!;
    if (watch.rows === null) {
      const [startedMs, intervalMs] = [performance.now(), this.#context.config["table.poll.interval.ms"]];
      await this.#check(watch, position);
      const pauseMs = Math.min((performance.now() - startedMs) * CHECK_SHARE, intervalMs * INTERVAL_FACTOR_MAX);
      this.#nextCheckMs = performance.now() + Math.max(intervalMs, pauseMs);
      return [];
    }
    const { value, done } = await watch.rows.next().catch((error: Error) => {
      // The next check lists the missing privilege or the new policy as a problem.
      throw codeOf(error) === INSUFFICIENT_PRIVILEGE ? new RetriableError(error.message, { cause: error }) : error;
    });
    if (watch !== this.#watch) return [];
    if (done || value.at(-1)!.sourceOffset["snapshot"] !== true) {
      this.overlap.finishRead(watch.planned!.oids, watch.cut);
      watch.rows = watch.planned = null;
    } else this.overlap.continueRead(watch.planned!.oids);
    // A snapshot's own offsets would make the next task read every table.
    const sourceOffset = offsetOf(position);
    return done ? [] : value.map((record) => ({ ...record, sourceOffset }));
  }

  /** Rows that are still being fetched will not be delivered. */
  close(): void {
    this.#watch = null;
  }

  async #check(watch: Watch, position: LogPosition): Promise<void> {
    const { keeper } = this;
    const { observer, isFollowed } = watch;
    keeper.reach(position.lsn);
    this.overlap.forgetBefore(position.lsn);
    const isChecked = await observer.unlessLocked(async () => {
      let described = await observer.describe();
      if (isFollowed && (await observer.publishNew(described.facts))) described = await observer.describe();
      const ledger = keeper.ledger!;
      const isSame = isCurrent(ledger, described.description);
      const observation = keeper.pending ?? (isSame ? null : await observer.locate(described, ledger));
      if (watch !== this.#watch) return false;
      const { horizon } = described.facts;
      keeper.pending = observation;
      watch.firstLsn ??= lsnNumber((observation ?? ledger).lsn);
      if (observation === null && horizon !== ledger.horizon) keeper.update({ ...ledger, horizon });
      keeper.setFacts(described.facts, isFollowed);
      return true;
    });
    // Earlier changes have the old columns, and would overwrite the rows that are read.
    if (!isChecked || position.lsn < watch.firstLsn! || position.lsn < lsnNumber(keeper.ledger!.lsn)) return;
    if (keeper.failure === null) await this.#startRead(watch, position);
  }

  async #startRead(watch: Watch, position: LogPosition): Promise<void> {
    const { client } = watch;
    const due = this.keeper.dueTables().filter(({ problem }) => problem === null);
    const oids = new Set(due.map(({ table }) => table.oid));
    if (watch.planned !== null && !watch.planned.oids.isSubsetOf(oids)) watch.planned = null;
    if (oids.size === 0) return;
    const writers = await writersOf(client, [...(watch.planned?.oids ?? oids)]);
    const planned = (watch.planned ??= { oids, writers });
    if (writers.some((id) => planned.writers.includes(id))) return;
    await beginSnapshot(client, null);
    const exact = this.overlap.exactAmong(planned.oids);
    watch.cut = exact.length > 0 && this.overlap.isPrimary ? await currentCut(client, exact) : null;
    if (watch !== this.#watch) return;
    if (!this.overlap.startRead(planned.oids, watch.cut)) {
      await client.query("ROLLBACK");
      return;
    }
    const rules = { ...this.#rules, isInSnapshot: ({ oid }: TableName) => planned.oids.has(oid) };
    const publication = this.#context.config["publication.name"];
    const { noteEmpty: onEmpty, ledger, policy } = this.keeper;
    const truncated = truncatedTables(ledger!, policy);
    watch.rows = readSnapshot(client, { rules, context: this.#context, publication, position, truncated, onEmpty });
  }
}
