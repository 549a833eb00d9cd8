/** The contract tests that every connector must pass. The numbered rules are in SPEC.md. */
import type { SinkConnector, SourceConnector, SourceRecord } from "@vitrine/connect/plugin";
import { type TestedSink, type TestedSource, startSink, startSource } from "@vitrine/connect/testing";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

/** A record as `startSink` takes it. */
export type TestRecord = Parameters<TestedSink["put"]>[0][number];

/** Stops the server, and restarts it with its data. */
export interface Outage {
  begin(): Promise<void>;
  end(): Promise<void>;
}

export interface SourceHarness extends AsyncDisposable {
  /** Settings for a new connector with an empty source. */
  settings(): Promise<Readonly<Record<string, string>>>;
  /** Writes one item per number to the source of the latest settings. */
  write(numbers: readonly number[]): Promise<void>;
  /** The record's number, or null for an auxiliary record. */
  read(record: SourceRecord): number | null;
  /** Absent for connectors without a server. */
  readonly outage?: Outage;
}

export interface SinkHarness extends AsyncDisposable {
  /** Settings for a new connector with an empty target. */
  settings(): Promise<Readonly<Record<string, string>>>;
  record(number: number): TestRecord;
  /** The numbers that are in the target of the last settings. */
  stored(): Promise<number[]>;
  /** Whether a redelivered record is stored only once. */
  readonly isIdempotent: boolean;
  readonly outage?: Outage;
}

export interface ContractOptions {
  /** Whether the connector uses a server, so that outage tests apply. */
  readonly hasServer: boolean;
}

const sorted = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b);

/** Retries after retriable errors, as the runtime does. */
async function withRetries<T>(work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if ((error as { retriable?: unknown }).retriable !== true) throw error;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}

/** The same connector, whose tasks never learn that anything was written. */
function withoutAcks(connector: SourceConnector): SourceConnector {
  return {
    ...connector,
    task(config, own) {
      const task = connector.task(config, own);
      return {
        start: (context) => task.start?.(context),
        poll: (signal) => task.poll(signal),
        stop: () => task.stop?.(),
      };
    },
  };
}

export function describeSourceContract(
  name: string,
  connector: SourceConnector,
  open: () => Promise<SourceHarness>,
  { hasServer }: ContractOptions,
): void {
  describe(`source contract: ${name}`, () => {
    let harness: SourceHarness;
    beforeAll(async () => {
      harness = await open();
    });
    afterAll(() => harness?.[Symbol.asyncDispose]());

    /** Polls until the wanted numbers have arrived, and returns all numbers received. */
    async function pollUntil(source: TestedSource, wanted: readonly number[]): Promise<number[]> {
      const came: number[] = [];
      while (!wanted.every((number) => came.includes(number)))
        for (const record of await withRetries(() => source.next(1))) {
          const number = harness.read(record);
          if (number !== null) came.push(number);
        }
      return came;
    }

    test("IO1 resumes after a restart without skipping records", async () => {
      const settings = await harness.settings();
      const first = await startSource(connector, settings);
      await harness.write([1, 2, 3]);
      expect(await pollUntil(first, [1, 2, 3])).toEqual([1, 2, 3]);
      await first.stop();
      await harness.write([4, 5]);
      const second = await startSource(connector, settings, { offsets: first.offsets });
      expect(await pollUntil(second, [4, 5])).toEqual([4, 5]);
      await harness.write([6]);
      expect(await pollUntil(second, [6])).toEqual([6]);
      await second.stop();
    });

    test("IO1 redelivers records whose offsets were not stored", async () => {
      const settings = await harness.settings();
      const first = await startSource(connector, settings);
      await harness.write([1, 2]);
      await pollUntil(first, [1, 2]);
      await first.stop();
      await harness.write([3, 4]);
      const dying = await startSource(withoutAcks(connector), settings, { offsets: first.offsets });
      await pollUntil(dying, [3, 4]);
      await dying.stop();
      const second = await startSource(connector, settings, { offsets: first.offsets });
      expect(sorted(await pollUntil(second, [3, 4]))).toEqual([3, 4]);
      await second.stop();
    });

    if (!hasServer) return;
    test("IO5 survives a server outage without losing records", async () => {
      const outage = harness.outage!;
      const source = await startSource(connector, await harness.settings());
      await harness.write([1]);
      await pollUntil(source, [1]);
      await outage.begin();
      await expect(source.next(1)).rejects.toMatchObject({ retriable: true });
      await outage.end();
      await harness.write([2]);
      expect(await pollUntil(source, [2])).toContain(2);
      await source.stop();
    });
  });
}

export function describeSinkContract(
  name: string,
  connector: SinkConnector,
  open: () => Promise<SinkHarness>,
  { hasServer }: ContractOptions,
): void {
  describe(`sink contract: ${name}`, () => {
    let harness: SinkHarness;
    beforeAll(async () => {
      harness = await open();
    });
    afterAll(() => harness?.[Symbol.asyncDispose]());

    const records = (numbers: readonly number[], from = 0) =>
      numbers.map((number, i): TestRecord => ({ ...harness.record(number), offset: from + i }));

    test("IO2 allows a commit only for records that are stored and survive the task", async () => {
      const sink = await startSink(connector, await harness.settings());
      await sink.put(records([1, 2, 3]));
      const [committed] = await sink.commit();
      expect(sorted(await harness.stored())).toEqual([1, 2, 3].slice(0, committed!.offset));
      await sink.put(records([4], 3));
      await sink.stop();
      expect(sink.reported).toEqual([]);
    });

    test("IO3 handles records that are redelivered after a crash", async () => {
      const settings = await harness.settings();
      const dying = await startSink(connector, settings);
      await dying.put(records([1, 2]));
      await dying.commit();
      await dying.stop();
      const sink = await startSink(connector, settings);
      await sink.put(records([1, 2, 3]));
      await sink.commit();
      await sink.stop();
      expect(sorted(await harness.stored())).toEqual(harness.isIdempotent ? [1, 2, 3] : [1, 1, 2, 2, 3]);
    });

    if (!hasServer) return;
    test("IO5 survives a server outage", async () => {
      const outage = harness.outage!;
      const sink = await startSink(connector, await harness.settings());
      await sink.put(records([1]));
      await sink.commit();
      await outage.begin();
      const attempt = async () => {
        await sink.put(records([2], 1));
        await sink.commit();
      };
      await expect(attempt()).rejects.toMatchObject({ retriable: true });
      await outage.end();
      await withRetries(attempt);
      expect([...new Set(sorted(await harness.stored()))]).toEqual([1, 2]);
      await sink.stop();
    });
  });
}
