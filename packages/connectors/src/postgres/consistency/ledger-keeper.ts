/** Holds a task's ledger: updates it from the stream, adds it to offsets, and reports the problems. No I/O. */
import type { CapturedTables, SourceOffset } from "@vitrine/connect/plugin";
import type { CatalogFacts } from "../database/catalog-facts.ts";
import { isPublishable } from "../database/publication.ts";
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
  sentNames,
  withAnswers,
  withEmptyRead,
  withSightings,
} from "./ledger.ts";
import type { LedgerStore } from "./ledger-store.ts";
import { policyOf, tableNamed } from "./policy.ts";
import { catalogProblems, copyProblem, readProblem, renameProblem, repairProblems } from "./problems.ts";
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
  #copyProblem: string | null = null;
  #reportedTables = "";

  constructor(
    rules: CaptureRules,
    config: PostgresSourceConfig,
    store: LedgerStore,
    report: (problems: readonly string[]) => void,
    reportTables?: (captured: CapturedTables) => void,
  ) {
    this.#rules = rules;
    this.#config = config;
    this.#store = store;
    this.#report = report;
    this.#reportTables = reportTables;
    this.policy = policyOf(config, rules);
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

  /**
   * Why the task must stop: a copy cannot follow its table (CP27). It waits for a pending comparison, so that the
   * ledger records what is to be repaired afterwards.
   */
  get failure(): string | null {
    const ledger = this.#ledger;
    if (ledger === null || this.pending !== null) return null;
    const entries = ledger.entries.filter(
      ({ table, repair }) => repair?.needsNewKey && this.policy.replaces(table.name),
    );
    const unread = this.dueTables().find(({ table, problem }) => problem && this.policy.replaces(qualifiedName(table)));
    return this.#copyProblem ?? unread?.problem ?? repairProblems({ ...ledger, entries, repair: null })[0] ?? null;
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

  /** `isFollowed`: the connector publishes new tables itself. */
  setFacts(facts: CatalogFacts, isFollowed = false): void {
    this.#facts = facts;
    this.#copyProblem = this.#ledger && this.#findCopyProblem(facts, this.#ledger, isFollowed);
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

  /** A table that has never been sent has no copy that could be wrong, so its problems do not stop the others. */
  #findCopyProblem(facts: CatalogFacts, ledger: Ledger, isFollowed: boolean): string | null {
    const [rules, { replaces }, sent] = [this.#rules, this.policy, sentNames(ledger)];
    const captured = facts.tables.filter(rules.isCaptured);
    const [oids, names] = [new Set(captured.map(({ oid }) => oid)), new Set(facts.names.values())];
    for (const { oid, name } of ledger.entries.map(({ table }) => table)) {
      const current = facts.names.get(oid);
      const isLost = current !== undefined && !oids.has(oid) && !names.has(name);
      if (isLost && replaces(name) && rules.isCaptured(tableNamed(name))) return renameProblem(name, current);
    }
    for (const table of captured) {
      const name = qualifiedName(table);
      const isAboutToBePublished = isFollowed && table.isOwned && isPublishable(facts, table);
      const hasCopy = (table.entry !== null || sent.has(name)) && replaces(name);
      const problem = hasCopy && !isAboutToBePublished ? copyProblem(facts, table, rules, this.#config) : null;
      if (problem !== null) return problem;
    }
    return null;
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
