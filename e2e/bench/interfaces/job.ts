/** What a job of the `interfaces` benchmark is, and the kinds of job that several comparisons use. */
import type { Order } from "./orders.ts";
import { ORDERS, type Workbench } from "./workbench.ts";

/** Runs the part of a job that is measured. */
export type Timed = <Result>(work: () => Promise<Result>) => Promise<Result>;

/** Prepares, calls `timed` once, and returns the number of records or rows that the work produced. */
export type Job = (bench: Workbench, timed: Timed) => Promise<number>;

export interface Comparison {
  /** For `--only`. */
  readonly name: string;
  readonly title: string;
  readonly job: Job;
  readonly baselineTitle: string;
  readonly baseline: Job;
  /** What both jobs must return. The default is the number of orders. */
  readonly expected?: (orders: readonly Order[]) => number;
}

export const customerCount = (orders: readonly Order[]) => new Set(orders.map(({ customer }) => customer)).size;

export const recordCount = (bench: Workbench, topic: string) => bench.shell(`read_topic ${topic} -f '\\n' | wc -l`);

/** Work that writes to a new topic. */
export function writes(work: (bench: Workbench, topic: string) => Promise<unknown>): Job {
  return async (bench, timed) => {
    const topic = await bench.newTopic();
    await timed(() => work(bench, topic));
    return recordCount(bench, topic);
  };
}

/** A script that prints one line for each result. */
export function prints(script: string): Job {
  return (bench, timed) => timed(() => bench.shell(`${script} | wc -l`));
}

/** Copies the topic to a file, and runs a query over it. */
export function inDuckDb(query: string): Job {
  return (bench, timed) =>
    timed(async () => {
      await bench.shell(`read_topic ${ORDERS} > copy.ndjson`);
      return bench.duckdb(`WITH ${ORDERS} AS (FROM 'copy.ndjson') ${query}`);
    });
}
