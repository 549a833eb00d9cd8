/** Tells which streamed changes a read already contains (CP24). No I/O. */
import { lsnNumber } from "../database/lsn.ts";
import type { RowChange } from "../database/pgoutput.ts";

/** The moment of a read. Transaction ids have 32 bits, as in the stream. */
export interface ReadCut {
  /** The tables to which it applies; null: all. */
  readonly oids: readonly number[] | null;
  /** The first transaction id that had not ended, and the earlier ones that were running. */
  readonly nextId: number;
  readonly runningIds: readonly number[];
  /** Every transaction that the read contains committed before it. */
  readonly lsn: string;
}

/** `snapshot` is the text of `pg_current_snapshot()`. */
export function readCut(snapshot: string, lsn: string, oids: ReadCut["oids"]): ReadCut {
  const [, nextId, ...runningIds] = snapshot.match(/\d+/g)!.map((id) => Number(BigInt.asUintN(32, BigInt(id))));
  return { oids, nextId: nextId!, runningIds, lsn };
}

/** Ids wrap around, so their difference decides. */
export const hadEnded = ({ nextId, runningIds }: ReadCut, id: number): boolean =>
  ((id - nextId) | 0) < 0 && !runningIds.includes(id);

export function contains(cut: ReadCut, { relation, transaction }: RowChange): boolean {
  const applies = cut.oids?.includes(relation.oid) ?? true;
  return applies && transaction.commitLsn < lsnNumber(cut.lsn) && hadEnded(cut, transaction.id);
}
