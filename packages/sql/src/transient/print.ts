/** PRINT. Its result has one STRING column, and a row for each line of text. */
import { setImmediate } from "node:timers/promises";
import type { Engine } from "@vitrine/kafka-client/engine";
import { PendingError } from "@vitrine/streams/shared-serdes";
import { type PrintedRecord, RecordPrinter } from "../formats/print.ts";
import { type RegistryAccess, withoutBlocking } from "../formats/registry-access.ts";
import type { StatementOf } from "../language/statement.ts";
import { STRING } from "../language/types.ts";
import type { QueryEvent, QueryResult, ResultRow } from "../queries/query-result.ts";
import { inputNotices } from "./input-notices.ts";
import { queryError } from "./query-error.ts";
import { TopicReader } from "./topic-reader.ts";

/** Guessing a record's format is slow, so the event loop gets a turn after this many. */
const RECORDS_PER_EVENT_MAX = 200;
const WAIT_MS = 700;

export interface PrintOptions {
  readonly id: string;
  readonly engine: Engine;
  readonly registry: RegistryAccess;
  /** As it exists in the cluster. Default: the name as it is written in the statement. */
  readonly topic?: string;
}

const bytesOf = (binary: string | null) => (binary === null ? null : Buffer.from(binary, "latin1"));

/** Resolves once the start offsets are fixed. */
export async function runPrint(statement: StatementOf<"print">, options: PrintOptions): Promise<QueryResult> {
  const { id, engine, registry, topic = statement.topic.written } = options;
  const reader = await TopicReader.open(engine, [{ topic, from: statement.fromBeginning ? "earliest" : "latest" }]);
  const columns = [{ name: "LINE", type: STRING, fromKey: null }];
  const events = printEvents(statement, reader, new RecordPrinter(await withoutBlocking(registry, null)));
  return { id, kind: "stream", columns, events, close: () => reader.close() };
}

/** Each attempt settles one of the record's schemas, which the printer remembers. */
async function linesOf(printer: RecordPrinter, record: PrintedRecord): Promise<string[]> {
  for (;;)
    try {
      return printer.lines(record);
    } catch (error) {
      if (!(error instanceof PendingError)) throw error;
      await error.ready;
    }
}

async function* printEvents(
  { interval, limit, fromBeginning }: StatementOf<"print">,
  reader: TopicReader,
  printer: RecordPrinter,
): AsyncGenerator<QueryEvent> {
  let remaining = limit ?? Infinity;
  let seen = 0;
  let noticesAtMs = performance.now() + WAIT_MS;
  try {
    while (!reader.isClosed && remaining > 0) {
      const batches = await reader.read(WAIT_MS, RECORDS_PER_EVENT_MAX);
      const rows: ResultRow[] = [];
      for (const { input, records } of batches)
        for (const { key, value, headers, timestampMs } of records) {
          if (remaining === 0 || seen++ % (interval ?? 1) !== 0) continue;
          remaining--;
          const record = { key: bytesOf(key), value: bytesOf(value), headers, timestampMs, partition: input.partition };
          for (const line of await linesOf(printer, record)) rows.push({ values: [line], key: null, isDeleted: false });
        }
      if (rows.length > 0) yield { type: "rows", rows };
      if (seen === 0 && !reader.isClosed && performance.now() >= noticesAtMs) {
        noticesAtMs = Infinity;
        const skipped = new Set(fromBeginning ? [] : reader.inputs.map(({ topic }) => topic));
        for (const notice of inputNotices(reader.inputs, skipped, "add FROM BEGINNING."))
          yield { type: "notice", notice };
      }
      await setImmediate();
    }
  } catch (error) {
    if (!reader.isClosed) throw queryError(error);
  } finally {
    reader.close();
  }
}
