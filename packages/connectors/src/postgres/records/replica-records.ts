/** The records of `snapshot.mode=replica`: all tables in one partition, with values as PostgreSQL's text (IO160). */
import { randomBytes } from "node:crypto";
import type { Position, SourceRecord } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import type { ReplicaEvent, ReplicaRow } from "../../replica-event.ts";
import { type RowChange, type Tuple, UNCHANGED } from "../database/pgoutput.ts";
import { positionOf } from "../position.ts";
import { isReplica, topicPrefix } from "../settings.ts";
import { ChangeRecords, READ_START, type RecordContext, type TableRecords } from "./change-records.ts";
import type { TableShape } from "./table-shape.ts";

export function tableRecords(shape: TableShape, context: RecordContext): TableRecords {
  return new (isReplica(context.config) ? ReplicaRecords : ChangeRecords)(shape, context);
}

const hex = (value: number | bigint, digits: number) => value.toString(16).padStart(digits, "0");

class ReplicaRecords implements TableRecords {
  readonly shape: TableShape;
  readonly #context: RecordContext;
  /** Each read has its own instance. */
  readonly #readId = randomBytes(8).toString("hex");
  #readCount = 0;

  constructor(shape: TableShape, context: RecordContext) {
    this.shape = shape;
    this.#context = context;
  }

  read(row: Tuple, _source: unknown, offset: Position): SourceRecord {
    const read = { id: this.#readId, index: this.#readCount++ };
    const after = row === READ_START ? null : this.#row(row);
    return this.#record({ op: after === null ? "t" : "r", before: null, after, key: [] }, read, offset);
  }

  of({ op, relation: { columns }, before: logged, after }: RowChange, offset: Position): SourceRecord[] {
    // PostgreSQL logs no old values if the replica identity is unchanged.
    const old = logged ?? (op === "u" ? after!.map((one, at) => (columns[at]!.isIdentity ? one : undefined)) : null);
    const before = old && this.#row(old);
    const indexed = old?.includes(undefined) ? Object.keys(before!) : this.shape.table.key;
    return [this.#record({ op, before, after: after && this.#row(after), key: old ? indexed : [] }, null, offset)];
  }

  #row(tuple: Tuple): ReplicaRow {
    return objectOf(
      this.shape.table.columns.flatMap(({ name }, at) => {
        const value = tuple[at];
        return value === undefined || value === UNCHANGED ? [] : [[name, value] as const];
      }),
    );
  }

  #record(body: Omit<ReplicaEvent, "source">, read: ReplicaEvent["source"]["read"], offset: Position): SourceRecord {
    const { config, sourcePartition, slotName } = this.#context;
    const [{ schema, name: table }, { lsn, change }] = [this.shape.table, positionOf(offset)];
    const source = { schema, table, slot: slotName(), position: `${hex(lsn, 16)}-${hex(change, 10)}`, read };
    const value: ReplicaEvent = { ...body, source };
    return { topic: topicPrefix(config), partition: 0, value: { value }, sourcePartition, sourceOffset: offset };
  }
}
