/** Holds a task's ledger: updates it from the stream, adds it to offsets, and reports the problems. No I/O. */
import type { CapturedTables, SourceOffset } from "@vitrine/connect/plugin";
import type { CatalogFacts } from "../database/catalog-facts.ts";
import { lsnNumber } from "../database/lsn.ts";
import type { RowChange } from "../database/pgoutput.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import type { TableShape } from "../records/table-shape.ts";
import type { PostgresSourceConfig } from "../settings.ts";
import { type SentTable, sentTables } from "./description.ts";
import {
  type Ledger,
  type Observation,
  type Policy,
  afterObservation,
  withAnswers,
  withEmptyRead,
  withSightings,
} from "./ledger.ts";
import type { LedgerStore } from "./ledger-store.ts";
import { catalogProblems, readProblem, repairProblems } from "./problems.ts";
import { type Sighting, enumColumns, hasLabel, layoutSightings } from "./sightings.ts";
import { STORED_BYTES_MAX } from "./stored-ledger.ts";

const TOO_LARGE =
  `the description of the captured tables exceeds ${STORED_BYTES_MAX} bytes and is not stored, so a restart forgets ` +
  "problems and misses migrations; divide the tables among several connectors";

interface EnumColumn {
  readonly index: number;
  /** At most as many as the type has had. */
  readonly seen: Set<string>;
}

export class LedgerKeeper {
  readonly policy: Policy;
  /** Waits for the stream to reach it. */
  pending: Observation | null = null;
  readonly #rules: CaptureRules;
  readonly #config: PostgresSourceConfig;
  readonly #store: LedgerStore;
  readonly #report: (problems: readonly string[]) => void;
  readonly #reportTables: ((captured: CapturedTables) => void) | undefined;
  readonly #enums = new WeakMap<TableShape, readonly EnumColumn[]>();
  #ledger: Ledger | null = null;
  #marked: Ledger | null = null;
  #facts: CatalogFacts | null = null;
  #readable: ReadonlySet<number> = new Set();
  #catalogProblems: readonly string[] = [];
  #serverProblems: readonly string[] = [];
  #reportedTables = "";

  constructor(
    rules: CaptureRules,
    config: PostgresSourceConfig,
    store: LedgerStore,
    report: (problems: readonly string[]) => void,
    reportTables?: (captured: CapturedTables) => void,
  ) {
    const { "snapshot.mode": mode, "skipped.operations": skipped } = config;
    this.#rules = rules;
    this.#config = config;
    this.#store = store;
    this.#report = report;
    this.#reportTables = reportTables;
    this.policy = {
      rereads: config["snapshot.on.column.change"] || mode === "always",
      replacesCopies: mode === "replica",
      reportsRemovedRows: config["removed.rows.report.enabled"] && !skipped.includes("d"),
      sendsTruncates: !skipped.includes("t"),
      wantsRows: (table) => mode !== "no_data" && mode !== "never" && rules.isInSnapshot(table),
      requestedIds: config["snapshot.repair.ids"].map(Number),
      dismissedIds: config["snapshot.repair.dismissed.ids"].map(Number),
    };
    if (store.initial !== null) this.update(withAnswers(store.initial, this.policy));
  }

  /** null until the catalog has been described. */
  get ledger(): Ledger | null {
    return this.#ledger;
  }

  /** No offset has the current ledger yet. */
  get hasChanged(): boolean {
    return this.#ledger !== this.#marked;
  }

  update(ledger: Ledger): void {
    this.#ledger = ledger;
    this.#reportAll();
    this.#listTables(ledger);
  }

  /** Call when a read has found no row in the table (CP26). */
  readonly noteEmpty = (name: string): void => {
    if (this.#ledger !== null) this.update(withEmptyRead(this.#ledger, name, Date.now()));
  };

  setFacts(facts: CatalogFacts): void {
    this.#facts = facts;
    const readable = sentTables(facts, this.#rules).filter((table) => readProblem(facts, table, this.#rules) === null);
    this.#readable = new Set(readable.map(({ oid }) => oid));
    this.#catalogProblems = catalogProblems(facts, this.#rules, this.#config);
    this.#reportAll();
  }

  isReadable(oid: number): boolean {
    return this.#readable.has(oid);
  }

  setServerProblems(problems: readonly string[]): void {
    this.#serverProblems = problems;
    this.#reportAll();
  }

  /** The tables that need a read, each with what prevents it. */
  dueTables(): { readonly table: SentTable; readonly problem: string | null }[] {
    const facts = this.#facts;
    const due = new Set(this.#ledger?.entries.flatMap(({ table, needsRead }) => (needsRead ? table.oid : [])));
    if (facts === null || due.size === 0) return [];
    const tables = sentTables(facts, this.#rules).filter(({ oid }) => due.has(oid));
    return tables.map((table) => ({ table, problem: readProblem(facts, table, this.#rules) }));
  }

  /** Adds the ledger to an offset. */
  marked<Located extends SourceOffset>(located: Located): Located {
    const ledger = (this.#marked = this.#ledger);
    if (ledger === null) return located;
    return { ...located, sourceOffset: { ...located.sourceOffset, ...this.#store.fieldsOf(ledger) } };
  }

  /** Every transaction that committed before `lsn` has been streamed, and no later one. */
  reach(lsn: bigint): void {
    const { pending } = this;
    if (pending === null || lsn < lsnNumber(pending.lsn)) return;
    this.pending = null;
    this.update(afterObservation(this.#ledger!, pending, this.policy));
  }

  /** Call for the first change of a table that is not captured: it may be a captured one under another name. */
  observeOther(change: RowChange): void {
    const { oid } = change.relation;
    if (this.#ledger!.entries.some(({ table }) => table.oid === oid))
      this.#record(change, [{ table: qualifiedName(change.relation), kind: "table", oid }]);
  }

  /** Call for every streamed change of a captured table. */
  observe(change: RowChange, shape: TableShape): void {
    const { relation, partition, op, after } = change;
    const ledger = this.#ledger!;
    let enums = this.#enums.get(shape);
    if (enums?.length === 0 && partition === undefined && op !== "t") return;
    const [table, sightings]: [string, Sighting[]] = [qualifiedName(relation), []];
    if (enums === undefined || partition !== undefined)
      sightings.push(...layoutSightings(change, shape, ledger.entries.find((one) => one.table.name === table)?.table));
    if (enums === undefined)
      this.#enums.set(shape, (enums = enumColumns(shape).map((index) => ({ index, seen: new Set() }))));
    if (op === "t") sightings.push({ table, kind: "truncate" });
    for (const { index, seen } of enums) {
      const [label, { name: column, typeOid }] = [after?.[index], relation.columns[index]!];
      if (typeof label !== "string" || seen.has(label)) continue;
      seen.add(label);
      const parts = ledger.types.find(([type]) => type === typeOid)?.[1];
      if (!hasLabel(parts, label)) sightings.push({ table, kind: "label", column, label });
    }
    if (sightings.length > 0) this.#record(change, sightings);
  }

  #record({ transaction }: RowChange, sightings: readonly Sighting[]): void {
    const ledger = this.#ledger!;
    // After a lost connection, changes from before the description may be streamed again.
    if (transaction.commitLsn < lsnNumber(ledger.lsn)) return;
    this.#ledger = withSightings(ledger, sightings, this.policy);
    // Otherwise a table that is created, written and dropped between two checks would not change the list.
    if (this.#ledger !== ledger) this.#listTables(this.#ledger);
  }

  /** A new table is in the sightings from its first change until the next check gives it an entry. */
  #listTables({ entries, sightings }: Ledger): void {
    const emptyAtMs = new Map<string, number | null>(sightings.map(({ table }) => [table, null]));
    for (const entry of entries) emptyAtMs.set(entry.table.name, entry.emptyAtMs ?? null);
    const tables = [...emptyAtMs];
    const listed = JSON.stringify(tables);
    if (listed === this.#reportedTables) return;
    this.#reportedTables = listed;
    this.#reportTables?.({ tables, listedAtMs: Date.now() });
  }

  #reportAll(): void {
    const ledger = this.#ledger;
    this.#report([
      ...this.#serverProblems,
      ...(ledger !== null && !this.#store.fits(ledger) ? [TOO_LARGE] : []),
      ...this.#catalogProblems,
      ...this.dueTables().flatMap(({ problem }) => problem ?? []),
      ...(ledger === null ? [] : repairProblems(ledger)),
    ]);
  }
}
