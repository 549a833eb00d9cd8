/** Runs a script's queries on `TopologyTestDriver`: every topic has one partition, and every update is emitted. */
import { type DropReason, type Header, serdes, type Topology, TopologyTestDriver, type Window } from "@vitrine/streams";
import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import { SqlError } from "../language/errors.ts";
import type { Semantics } from "../language/expression.ts";
import { parseStatement, splitScript } from "../language/parse.ts";
import type { Statement } from "../language/statement.ts";
import type { SqlType } from "../language/types.ts";
import { defineSource } from "../planner/define-source.ts";
import { planInsertValues } from "../planner/plan-insert.ts";
import { planCreateAs, planInsertSelect } from "../planner/plan-persistent.ts";
import { planTransient } from "../planner/plan-query.ts";
import type { PersistentPlan, ResultColumn, Step } from "../planner/plan.ts";
import { sourcesOf } from "../planner/sources.ts";
import type { Notice, ResultRow } from "../queries/query-result.ts";
import { buildPersistent, buildTransient } from "../topology/build.ts";
import { columnsOfKey, isWindowed } from "../topology/flows.ts";
import { QueryNotices } from "../topology/notices.ts";
import { exceptionHandlers } from "../topology/problems.ts";
import { layoutKeySerde, layoutValueSerde } from "../topology/source-rows.ts";
import { resultRowsOf } from "../transient/result-rows.ts";
import type { Row } from "../values/value.ts";

/** A record of a stream or table: its key columns and value columns, in the order of their declaration. */
export interface TestRecord {
  readonly key: Row | null;
  readonly window: Window | null;
  /** Null for a tombstone. */
  readonly value: Row | null;
  readonly timestampMs: number;
  readonly headers: readonly Header[];
}

/** A string is written as UTF-8. */
export interface RawRecord<Bytes = Uint8Array | string> {
  readonly key: Bytes | null;
  readonly value: Bytes | null;
  readonly timestampMs: number;
  readonly headers: readonly Header[];
}

export interface TestQuery {
  readonly columns: readonly ResultColumn[];
  /** It grows as records arrive. */
  readonly rows: readonly ResultRow[];
}

interface DriverOptions {
  readonly registry?: RegistryAccess;
  /** It is passed only to the planner, and decides which sides of a join are repartitioned. */
  readonly partitions?: ReadonlyMap<string, number>;
  /** Gives persistent queries the semantics of a stored plan. */
  readonly semantics?: Semantics;
}

interface RunningQuery {
  readonly driver: TopologyTestDriver;
  readonly notices: QueryNotices;
  readonly sourceTopics: readonly string[];
  readonly sinkTopic: string | null;
}

type StoredRecord = RawRecord<Uint8Array>;

const BYTES = { key: serdes.bytes(), value: serdes.bytes() };

const bytesOf = (given: Uint8Array | string | null) => (typeof given === "string" ? Buffer.from(given) : given);

/** A new query first reads the existing records, in the order in which they were written. */
export class SqlTestDriver {
  readonly catalog: Catalog;
  readonly #registry: RegistryAccess;
  readonly #sources = new Map<string, SourceDefinition>();
  readonly #types = new Map<string, SqlType>();
  readonly #log: (readonly [topic: string, record: StoredRecord])[] = [];
  readonly #queries: RunningQuery[] = [];

  constructor(script = "", options: DriverOptions = {}) {
    this.#registry = options.registry ?? null;
    this.catalog = {
      source: (name) => this.#sources.get(name),
      sourceNames: () => this.#sources.keys(),
      customType: (name) => this.#types.get(name),
      partitionCount: (topic) => options.partitions?.get(topic) ?? 1,
      ...(options.semantics && { semantics: options.semantics }),
    };
    this.run(script);
  }

  /** Accepts CREATE STREAM, TABLE and TYPE, and INSERT. INSERT VALUES without a ROWTIME has the timestamp 0. */
  run(script: string): void {
    for (const text of splitScript(script))
      this.#execute(parseStatement(text, { customType: (name) => this.#types.get(name) }));
  }

  /** Starts a push query. */
  query(sql: string): TestQuery {
    const statement = parseStatement(splitScript(sql)[0]!, { customType: (name) => this.#types.get(name) });
    if (statement.kind !== "select") throw new SqlError("query() needs a SELECT; use run()", statement.at);
    const plan = planTransient(statement.query, this.catalog);
    const resultOf = resultRowsOf(plan);
    const rows: ResultRow[] = [];
    this.#start(plan.root, null, ({ onProblem }) =>
      buildTransient(plan, { registry: this.#registry, onProblem }, (key, row) => {
        if (rows.length < (plan.limit ?? Infinity)) rows.push(resultOf(key, row));
      }),
    );
    return { columns: plan.columns, rows };
  }

  /** Writes to a stream or table, by its name in the catalog. Omitted fields are null, 0 or empty. */
  write(name: string, { key = null, window = null, value = null, ...rest }: Partial<TestRecord>): void {
    const source = this.#source(name);
    const { topic } = source;
    const rowKey = key === null || window === null ? key : { key, window };
    this.writeRaw(topic, {
      ...rest,
      key: rowKey && layoutKeySerde(source, this.#registry).serialize(rowKey, { topic, isKey: true, headers: [] }),
      value: value && layoutValueSerde(source, this.#registry).serialize(value, { topic, isKey: false, headers: [] }),
    });
  }

  writeRaw(topic: string, { key = null, value = null, timestampMs = 0, headers = [] }: Partial<RawRecord>): void {
    const record = { key: bytesOf(key), value: bytesOf(value), timestampMs, headers };
    this.#log.push([topic, record]);
    for (const query of this.#queries) this.#pipe(query, topic, record);
  }

  /** All records of a stream or table so far. */
  read(name: string): TestRecord[] {
    const source = this.#source(name);
    const { topic } = source;
    const [keys, values] = [layoutKeySerde(source, this.#registry), layoutValueSerde(source, this.#registry)];
    return this.readRaw(topic).map(({ key: keyBytes, value, timestampMs, headers }) => {
      const key = keyBytes && keys.deserialize(keyBytes, { topic, isKey: true, headers });
      return {
        key: key && columnsOfKey(key),
        window: key !== null && isWindowed(key) ? key.window : null,
        value: value && values.deserialize(value, { topic, isKey: false, headers }),
        timestampMs,
        headers,
      };
    });
  }

  readRaw(topic: string): StoredRecord[] {
    return this.#log.filter(([name]) => name === topic).map(([, record]) => record);
  }

  /** What all queries have skipped. */
  notices(): Notice[] {
    return this.#queries.flatMap(({ driver, notices }) => {
      const counts = [...driver.metrics().values()].flatMap(({ dropped }) => Object.entries(dropped));
      return notices.skipped(counts.map(([reason, count]) => ({ reason: reason as DropReason, count, last: null })));
    });
  }

  /** Restores the state of all queries from their changelogs. */
  restart(): void {
    for (const { driver } of this.#queries) driver.restart();
  }

  #source(name: string): SourceDefinition {
    const source = this.#sources.get(name);
    if (source === undefined)
      throw new SqlError(`stream or table ${name} does not exist; unquoted names are in upper case`);
    return source;
  }

  #execute(statement: Statement): void {
    if (statement.kind === "create") this.#sources.set(statement.name.name, defineSource(statement).source);
    else if (statement.kind === "createType") this.#types.set(statement.name.name, statement.type);
    else if (statement.kind === "createAs") this.#startPersistent(planCreateAs(statement, this.catalog).plan);
    else if (statement.kind === "insertSelect") this.#startPersistent(planInsertSelect(statement, this.catalog).plan);
    else if (statement.kind === "insertValues") {
      const { target, rows } = planInsertValues(statement, this.catalog);
      for (const { key, value, timestampMs } of rows)
        this.write(target.name, { key, value, timestampMs: timestampMs ?? 0 });
    } else throw new SqlError("the test driver runs only CREATE and INSERT; use query() for SELECT", statement.at);
  }

  /** The plan takes the same round trip as through the command topic. */
  #startPersistent(planned: PersistentPlan): void {
    const plan = JSON.parse(JSON.stringify(planned)) as PersistentPlan;
    this.#sources.set(plan.sink.name, plan.sink);
    this.#start(plan.root, plan.sink.topic, ({ onProblem }) =>
      buildPersistent(plan, { registry: this.#registry, onProblem }),
    );
  }

  #start(root: Step, sinkTopic: string | null, build: (notices: QueryNotices) => Topology): void {
    const notices = new QueryNotices(root);
    const driver = new TopologyTestDriver(build(notices), exceptionHandlers(notices.onProblem));
    const query = { driver, notices, sinkTopic, sourceTopics: sourcesOf(root).map(({ topic }) => topic) };
    const existing = [...this.#log];
    this.#queries.push(query);
    for (const [topic, record] of existing) this.#pipe(query, topic, record);
  }

  #pipe({ driver, sourceTopics, sinkTopic }: RunningQuery, topic: string, record: StoredRecord): void {
    if (!sourceTopics.includes(topic)) return;
    driver.createInputTopic(topic, BYTES).pipeRecord(record);
    if (sinkTopic === null) return;
    for (const output of driver.createOutputTopic(sinkTopic, BYTES).readRecords()) this.writeRaw(sinkTopic, output);
  }
}
