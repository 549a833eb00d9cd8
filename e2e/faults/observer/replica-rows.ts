/** What the row of a replica must draw, according to its broker's files and the books. */
import { isDeepStrictEqual } from "node:util";
import type { BookedRecord, Books, TopicBook } from "./books.ts";
import { type DrawnCell, type DrawnRow, spanOf } from "./picture-reading.ts";
import { readLog, type StoredLog } from "./stored-logs.ts";

export interface Replica {
  readonly broker: number;
  readonly role: "leader" | "former-leader" | "in-sync" | "out-of-sync";
  /** What it has according to the books. Null if its broker does not run. */
  readonly booked: readonly (BookedRecord | "marker")[] | null;
  /** What its files have. */
  readonly stored: StoredLog | null;
  readonly divergesAt: number | null;
}

export const isInSync = ({ role }: Replica) => role === "leader" || role === "in-sync";

/** In the order of broker ids. */
export function replicasOf(books: Books, dataDir: string, topic: TopicBook, partition: number): Replica[] {
  const { leader, replicas, isr } = topic.placements[partition]!;
  const log = topic.logs[partition]!;
  const { isolation, downBroker, lastDeparture } = books;
  const replicaOn = (broker: number): Replica => {
    const role = broker === leader ? "leader" : isr.includes(broker) ? "in-sync" : "out-of-sync";
    if (broker === downBroker && isolation === null)
      return { broker, role, booked: null, stored: null, divergesAt: null };
    const stored = readLog(dataDir, broker, topic.name, partition);
    if (broker !== isolation?.broker) return { broker, role, booked: log, stored, divergesAt: null };
    const shared = log.slice(0, lastDeparture!.ends[0].get(topic)![partition]);
    const own = topic === isolation.topic && partition === isolation.partition ? isolation.records : [];
    return {
      broker,
      role: isolation.placements.get(topic)![partition]!.leader === broker ? "former-leader" : role,
      booked: [...shared, ...own],
      stored,
      divergesAt: own.length === 0 ? null : shared.length,
    };
  };
  return replicas.toSorted((a, b) => a - b).map(replicaOn);
}

export function differs(what: string, drawn: unknown, expected: unknown): string[] {
  if (isDeepStrictEqual(drawn, expected)) return [];
  return [`${what}: drawn ${JSON.stringify(drawn)}, expected ${JSON.stringify(expected)}`];
}

export function replicaDiscrepancies(row: DrawnRow, replica: Replica): string[] {
  const { role, stored, divergesAt } = replica;
  const { inIsr, logEnd, divergesAt: drawnDivergence } = row.data;
  const state = [
    ...differs("the role", row.data["role"], role),
    ...differs("in the ISR", inIsr, String(isInSync(replica))),
    ...differs("the log end", logEnd, stored?.end.toString()),
    ...differs("the divergence", drawnDivergence, divergesAt?.toString()),
    ...differs("frames around diverged records", row.frames.length, divergesAt === null ? 0 : 1),
    ...differs("lanes of an unknown log", row.unknownLanes.length, stored === null ? 1 : 0),
  ];
  if (stored === null) return [...state, ...differs("cells and ranges", row.cells.length + row.ranges.length, 0)];

  const spans = [...row.cells, ...row.ranges].map(spanOf).toSorted((a, b) => a.from - b.from);
  const [starts, ends] = [spans.map(({ from }) => from), spans.map(({ to }) => to)];
  const fork = divergesAt ?? stored.end;
  return [
    ...state,
    ...differs("where each shape starts, and the log ends", [...starts, stored.end], [stored.start, ...ends]),
    ...row.cells.flatMap((cell) => cellDiscrepancies(cell, stored, fork)),
    ...row.ranges.flatMap((range) => {
      const { from, to } = spanOf(range);
      const look = to <= fork ? "range" : from >= fork ? "diverged" : "two ranges";
      const size = to - from < 10_000 ? counted(to - from, "offset") : `${Math.round((to - from) / 1_000)}k offsets`;
      // A narrow range has no label.
      return differs(`the range from ${from}`, [range.data["look"], range.text || size], [look, size]);
    }),
  ];
}

const integer = (value: number) => value.toLocaleString("en-US");
const counted = (amount: number, noun: string) => `${integer(amount)} ${noun}${amount === 1 ? "" : "s"}`;

export const offsetsText = (from: number, to: number) =>
  to - from === 1 ? `offset ${integer(from)}` : `offsets ${integer(from)}\u2013${integer(to - 1)}`;

/** The workload's keys are a word and a number. A cell has room for the first letter and two digits. */
export const labelOf = (key: string) => key.replace(/^(.).*?(\d{1,2})$/, "$1$2");

/** At a quiet point, the high watermark is at the leader's log end, so a record is either committed or diverged. */
function cellDiscrepancies(cell: DrawnCell, stored: StoredLog, fork: number): string[] {
  const { from, to } = spanOf(cell);
  const entry = stored.entries.get(from);
  const fate = from < fork ? "committed" : "diverged";
  const drawn = [cell.data["look"], cell.face.look, cell.data["fate"], to, cell.face.label, cell.name];
  const expect = (look: string, end: number, label: string, name: string) =>
    differs(`the cell at offset ${from}`, drawn, [look, look, fate, end, label, name]);
  const offset = offsetsText(from, from + 1);
  if (entry === undefined) {
    const gap = gapOf(cell, stored);
    const size = gap.to - gap.from;
    const name = `Compacted, ${offsetsText(gap.from, gap.to)}. Compaction removed ${counted(size, "offset")}.`;
    // A narrow gap has no label.
    return expect("gap", Math.min(to, gap.to), cell.face.label && `${integer(size)} removed`, name);
  }
  if (entry.kind !== "record") return expect(entry.kind, from + 1, "", `Commit marker, ${offset}. ${MARKER_NOTE}`);
  const notes = [
    ...(fate === "diverged" ? ["The leader does not have it, so this broker will discard it."] : []),
    ...(entry.isTransactional ? ["Committed in a transaction."] : []),
  ];
  return expect("record", from + 1, labelOf(entry.key), [`${entry.key}, ${offset}.`, ...notes].join(" "));
}

const MARKER_NOTE = "Ends a transaction. Consumers do not receive markers.";

/**
 * The offsets that a gap names, as far as they really are removed. A run of removed offsets can extend beyond the
 * window, so a gap may name more than its cell covers.
 */
function gapOf(cell: DrawnCell, { start, end, entries }: StoredLog): { from: number; to: number } {
  const [, first, last = first] = /offsets? (\d+)(?:\u2013(\d+))?/.exec(cell.name!.replaceAll(",", "")) ?? [];
  let { from } = spanOf(cell);
  let to = from + 1;
  while (from > Math.max(start, Number(first)) && !entries.has(from - 1)) from--;
  while (to < Math.min(end, Number(last) + 1) && !entries.has(to)) to++;
  return { from, to };
}
