/** `KTable.suppress`: holds back a table's changes (SW7 to SW9). */
import { StreamsError, TopologyError } from "../../api/errors.ts";
import type { Named } from "../../api/options.ts";
import type { StreamRecord, Windowed } from "../../api/record.ts";
import { checkedDuration, type Suppressed } from "../../api/windows.ts";
import type { BuiltInProcessor, Operator } from "../../core/operator.ts";
import type { Change, StoreDefinition } from "../../core/state.ts";
import type { BinaryString } from "../../serdes/binary-string.ts";
import { changelogConfigs } from "../../stores/definitions.ts";
import { decodeOrNull } from "../../stores/store-codecs.ts";
import { shown } from "../../values.ts";
import { checkedOptions } from "../arguments.ts";
import type { Table, TableView } from "../context.ts";
import type { BufferEntry } from "./buffer-entry.ts";
import { emissionError, OperatorTime } from "./operator-time.ts";
import { SuppressBuffer } from "./suppress-buffer.ts";

const PREFIX = "KTABLE-SUPPRESS-";

interface Suppression {
  readonly isFinal: boolean;
  readonly waitMs: number;
  /** How far the timestamp of an entry can be before its buffer time. */
  readonly leadMs: number;
  readonly maxRecords: number;
  readonly maxBytes: number;
  readonly emitsEarly: boolean;
}

class SuppressProcessor implements BuiltInProcessor<unknown, Change<unknown>, unknown, unknown> {
  readonly #definition: StoreDefinition<SuppressBuffer>;
  readonly #rule: Suppression;
  #operator!: Operator;
  #buffer!: SuppressBuffer;
  #time!: OperatorTime;

  constructor(definition: StoreDefinition<SuppressBuffer>, rule: Suppression) {
    this.#definition = definition;
    this.#rule = rule;
  }

  init(operator: Operator): void {
    this.#operator = operator;
    this.#buffer = operator.getStateStore(this.#definition);
    this.#time = new OperatorTime(operator, this.#definition.name, () => this.#emitDue());
    operator.reportHeld(() => this.#buffer.firstBufferTimeMs() - this.#rule.leadMs);
  }

  process(record: StreamRecord<unknown, Change<unknown>>): void {
    const buffer = this.#buffer;
    const { timestampMs, headers, value: change } = record;
    const key = buffer.keys.encode(record.key);
    const oldValue = buffer.values.encode(change.oldValue);
    const newValue = buffer.values.encode(change.newValue);
    const previous = buffer.get(key);
    const priorValue = previous === null ? oldValue : previous.priorValue;
    const bufferTimeMs =
      previous?.bufferTimeMs ?? (this.#rule.isFinal ? (record.key as Windowed<unknown>).window.endMs : timestampMs);
    const { source } = this.#operator.task.cursor;
    buffer.put(key, { bufferTimeMs, source, timestampMs, headers, priorValue, oldValue, newValue }, previous);
    this.#time.advance(timestampMs);
    this.#emitDue();
    if (!this.#isFull()) return;
    if (this.#rule.emitsEarly) buffer.evict(this.#isFull, this.#emit);
    // The results that wait only for the watermark are on disk, and their number depends on scheduling.
    else if (buffer.earliestMs > this.#operator.clock.heldMs - this.#rule.waitMs) throw this.#fullError();
  }

  #emitDue(): void {
    if (this.#isDue(this.#buffer.earliestMs)) this.#buffer.evict(this.#isDue, this.#emit);
  }

  readonly #isDue = (bufferTimeMs: number): boolean => bufferTimeMs <= this.#time.timeMs - this.#rule.waitMs;

  readonly #isFull = (): boolean =>
    this.#buffer.count > this.#rule.maxRecords || this.#buffer.sizeBytes > this.#rule.maxBytes;

  readonly #emit = (key: BinaryString, entry: BufferEntry): void => {
    if (entry.newValue === null && this.#rule.isFinal) return;
    const { keys, values } = this.#buffer;
    const { cursor } = this.#operator.task;
    const { source } = cursor;
    const { timestampMs, headers } = entry;
    cursor.source = entry.source;
    try {
      const newValue = decodeOrNull(values, entry.newValue);
      const value: Change<unknown> = { newValue, oldValue: decodeOrNull(values, entry.oldValue), isLatest: true };
      this.#operator.emit({ key: keys.decode(key), value, timestampMs, headers });
    } catch (error) {
      throw emissionError(this.#operator, error);
    }
    cursor.source = source;
  };

  #fullError(): StreamsError {
    const { count, sizeBytes } = this.#buffer;
    const { maxRecords, maxBytes } = this.#rule;
    const excess =
      count > maxRecords
        ? `${count} records, but maxRecords is ${maxRecords}`
        : `${sizeBytes} bytes, but maxBytes is ${maxBytes}`;
    return new StreamsError(
      `the buffer of operator ${this.#operator.name} (task ${this.#operator.taskId}) is full: it has ${excess}; ` +
        "raise or remove the limit",
    );
  }
}

function suppressionOf(table: Table, rule: Suppressed): Suppression {
  if (rule?.until !== "windowCloses" && rule?.until !== "timeLimit")
    throw new TopologyError(`suppress() expects a rule, such as Suppressed.untilWindowCloses(); got ${shown(rule)}`);
  if (table.isVersioned)
    throw new TopologyError("suppress() cannot follow a versioned table; remove its option historyRetentionMs");
  const isFinal = rule.until === "windowCloses";
  const waitMs = isFinal ? table.graceMs : checkedDuration("the suppression time limit", rule.waitMs);
  if (waitMs === null)
    throw new TopologyError("untilWindowCloses() needs a windowed aggregation; use windowedBy() or untilTimeLimit()");
  const {
    maxRecords = Infinity,
    maxBytes = Infinity,
    whenFull,
  } = isFinal
    ? checkedOptions("untilWindowCloses", ["maxRecords", "maxBytes"], rule.buffer)
    : checkedOptions("untilTimeLimit", ["maxRecords", "maxBytes", "whenFull"], rule.buffer);
  const leadMs = isFinal ? (table.windowSizeMs ?? 0) : 0;
  return { isFinal, waitMs, leadMs, maxRecords, maxBytes, emitsEarly: !isFinal && whenFull !== "shutDown" };
}

function suppressedView(parent: TableView, definition: StoreDefinition<SuppressBuffer>): TableView {
  return {
    stores: [definition.name, ...parent.stores],
    historyRetentionMs: null,
    open(operator) {
      const getter = parent.open(operator);
      const buffer = operator.getStateStore(definition);
      return {
        get(key) {
          const entry = buffer.get(buffer.keys.encode(key));
          if (entry === null) return getter.get(key);
          // The prior value's timestamp is unknown.
          return entry.priorValue === null ? null : { value: buffer.values.decode(entry.priorValue), timestampMs: -1 };
        },
        close: () => getter.close?.(),
      };
    },
  };
}

export function suppress(table: Table, rule: Suppressed, named: Named): Table {
  const { context, key, value, graceMs, windowSizeMs } = table;
  const suppression = suppressionOf(table, rule);
  const name = named.name ?? context.nodeName(PREFIX);
  const storeName = named.name === undefined ? context.storeName(PREFIX) : `${name}-store`;
  const definition: StoreDefinition<SuppressBuffer> = {
    name: storeName,
    kind: "buffer",
    isQueryable: false,
    changelogConfigs: changelogConfigs(true),
    create: (host) => new SuppressBuffer(storeName, host, context.serdes(table)),
  };
  table.enableOldValues(true);
  context.graph.addStore(definition);
  const create = () => new SuppressProcessor(definition, suppression);
  context.addProcessor({
    name,
    label: "suppress",
    parents: [table.node],
    stores: [storeName],
    holdsRecords: true,
    create,
  });
  const view = () => suppressedView(table.view(), definition);
  const enableOldValues = () => true;
  return {
    context,
    node: name,
    key,
    value,
    graceMs,
    windowSizeMs,
    queryableName: null,
    isVersioned: false,
    enableOldValues,
    view,
  };
}
