/** The operators of a table over change events. Their names and the store's are permanent. */
import { type Cancellable, type Processor, type Serde, serdes, Stores } from "@vitrine/streams";
import { addOperator, raiseTotal, TASK_COUNTS } from "@vitrine/streams/embedding";
import type { StepOf } from "../planner/plan.ts";
import type { BuildContext, Changes } from "../topology/flows.ts";
import { storeKeySerde } from "../topology/store-serdes.ts";
import { QueryFailure } from "../values/query-failure.ts";
import type { Row } from "../values/value.ts";
import { beginsSnapshot, type ChangeEvent, changeEventOf, numberIn, plainFields } from "./change-event.ts";
import { keyReader, OtherKeyError, rowReader } from "./columns.ts";
import { UnstatedEncodingError } from "./encodings.ts";
import { type Decoded, envelopeDecoder } from "./envelope.ts";
import { type Entry, type Summary, TableState } from "./table-state.ts";
import { firstReadTotal, KEYLESS_TOTAL, OTHER_KEY_TOTAL, resetReadTotal, REVISION_TOTAL, totalsOf } from "./totals.ts";

const SWEEP_INTERVAL_MS = 50;
/** Bounds how long a sweep holds the thread that all queries share. */
const SWEEP_ENTRIES_MAX = 2_000;
/** A snapshot counts as complete after this pause. Sweeping too early only removes rows until they arrive (XD8). */
const SNAPSHOT_PAUSE_MS = 2_000;

function jsonSerde<Type>(): Serde<Type> {
  const text = serdes.string();
  return {
    serialize: (value, context) => text.serialize(JSON.stringify(value), context),
    deserialize: (bytes, context) => JSON.parse(text.deserialize(bytes, context)) as Type,
  };
}

/**
 * Records whether the topic with this id has had a whole reset (XD18). A topic that was deleted during a snapshot has
 * only the rest of it, so a snapshot counts if its first row is here, or it began after this partition was first read.
 */
function noteReset(event: ChangeEvent, value: Decoded | null, topicId: string): void {
  const firstRead = firstReadTotal(topicId);
  if (TASK_COUNTS.get(firstRead) === undefined) raiseTotal(firstRead, Date.now());
  const isWhole = () => beginsSnapshot(value) || event.timestampMs > TASK_COUNTS.get(firstRead)!;
  if (event.op === "truncate" || (event.order.snapshot !== undefined && isWhole()))
    raiseTotal(resetReadTotal(topicId), 1);
}

function readEvents({ builder, registry, onProblem, topicIdOf, isStrict }: BuildContext, step: StepOf<"changes">) {
  const serdeOf = (part: "key" | "value"): Serde<Decoded> => {
    const decode = envelopeDecoder(registry, part);
    return { serialize: () => null, deserialize: (bytes, { headers }) => decode(bytes, headers) };
  };
  const { id, source } = step.input;
  const records = builder.stream<Decoded | null, Decoded | null>(source.topic, {
    name: id,
    key: serdeOf("key"),
    value: serdeOf("value"),
    offsetReset: "earliest",
  });
  const [readKey, keys] = [keyReader(step), storeKeySerde(step.key.columns.map(({ type }) => type))];
  return addOperator<Decoded | null, Decoded | null, string, ChangeEvent>(
    records,
    `${step.id}-events`,
    "read change events",
    ({ key, value, headers, timestampMs }, operator) => {
      const at = operator.recordMetadata()!;
      const keyOf = () => {
        if (!key?.members) return null;
        const row = readKey(plainFields(key.members, key.types), Boolean(key.types ?? value?.types));
        return row.includes(null) ? null : keys.toBinaryString!(row);
      };
      const sentMs = () => numberIn(value?.members ?? {}, "ts_ms") ?? timestampMs;
      let event: ChangeEvent | null;
      try {
        event = changeEventOf({ value, headers, timestampMs, partition: at.partition }, keyOf, isStrict);
      } catch (error) {
        // The state cannot hold a row whose key is unknown, so the query waits here for a statement that explains it.
        if (error instanceof UnstatedEncodingError) throw new QueryFailure(error.message);
        // A count of problems would never end, but a new snapshot makes up for these events.
        if (error instanceof OtherKeyError) raiseTotal(OTHER_KEY_TOTAL + at.partition, sentMs());
        else onProblem({ reason: "unreadable", message: (error as Error).message, at });
        return operator.drop("unreadable");
      }
      if (event === null) {
        if (value?.members) raiseTotal(KEYLESS_TOTAL + at.partition, sentMs());
        return operator.drop("null_key");
      }
      noteReset(event, value, topicIdOf?.(source.topic) ?? "");
      operator.emit({ key: "", value: event, timestampMs, headers: [] });
    },
  );
}

export function applyChangeEvents(context: BuildContext, step: StepOf<"changes">): Changes {
  const store = Stores.keyValueStore<string, Entry>(`${step.id}-rows`, { key: serdes.string(), value: jsonSerde() });
  const keys = storeKeySerde(step.key.columns.map(({ type }) => type));
  const read = rowReader(step, (flaw, example) => context.onFlaw?.(flaw, example));
  // In a stored plan of 0.6.0, columns can only be appended. The flaws of a row also depend on the newest event.
  const columnCount = step.key.columns.length + step.values.length;
  const earlierLayout = `${columnCount}${step.columnOrigin === "list" ? "" : "*"}@${step.newestEvent?.sentMs ?? 0}`;
  const layout = step.revision === undefined ? earlierLayout : `#${step.revision}`;

  const supplier = (): Processor<string, ChangeEvent, Row, Row | null> => {
    let state: TableState<Row>;
    let settle: () => void;
    let snapshotRowMs = 0;
    return {
      init(task) {
        const write = (key: string, value: Row | null, timestampMs: number) =>
          task.forward({ key: keys.fromBinaryString!(key), value, timestampMs });
        state = new TableState(task.getStateStore(store), { layout, read, write }, task.currentSystemTimeMs());
        let published: Summary | null = null;
        // A permanent timer would make an idle query commit.
        let timer: Cancellable | null = null;
        const sweep = (nowMs: number) => {
          if (Math.abs(nowMs - snapshotRowMs) >= SNAPSHOT_PAUSE_MS) state.sweep(SWEEP_ENTRIES_MAX, nowMs);
          settle();
        };
        settle = () => {
          if (state.summary === published) return;
          published = state.summary;
          for (const [name, total] of totalsOf(published)) raiseTotal(name, total);
          if (published.layout === layout) raiseTotal(REVISION_TOTAL, step.revision ?? 0);
          if (published.isSweepDue) timer ??= task.schedule(SWEEP_INTERVAL_MS, "WALL_CLOCK_TIME", sweep);
          else {
            timer?.cancel();
            timer = null;
          }
        };
        if (state.resumesSweep) snapshotRowMs = task.currentSystemTimeMs();
        settle();
      },
      process({ value: event }, task) {
        const nowMs = task.currentSystemTimeMs();
        state.apply(event, nowMs);
        if (event.order.snapshot !== undefined || event.isOfRead) snapshotRowMs = nowMs;
        // The snapshot of another table may still be arriving.
        else if (event.op === "truncate" && state.summary.isSweepDue && (state.summary.tableCount ?? 1) === 1) {
          snapshotRowMs = 0;
          state.sweep(SWEEP_ENTRIES_MAX, nowMs);
        }
        settle();
      },
    };
  };
  return readEvents(context, step)
    .repartition({ name: step.id, key: serdes.string(), value: jsonSerde(), numberOfPartitions: 1 })
    .process(supplier, { name: `${step.id}-apply`, stores: [store] }) as Changes;
}
