/** A consumer that polls, processes and commits, and rejoins its group when evicted. */
import type { LabClient } from "@vitrine/api";
import type { Engine } from "@vitrine/engine";
import { MemberSession } from "@vitrine/kafka-client";
import type { GroupWork } from "./group-work.ts";

export interface MemberPlan {
  readonly name: string;
  readonly about: string;
  readonly group: string;
  readonly topic: string;
  /** `max.poll.records` */
  readonly maxPollRecords: number;
  /** `max.poll.interval.ms` */
  readonly maxPollIntervalMs: number;
  readonly workMsPerRecord: number;
}

const POLL_MS = 500;
const POLL_BYTES = 1 << 20;
const SESSION_MS = 6_000;
/** After a join that failed. */
const AGAIN_MS = 100;

export class SlowMember {
  readonly #engine: Engine;
  readonly #plan: MemberPlan;
  readonly #work: GroupWork;
  readonly #stopping = new AbortController();
  readonly #counts = { read: 0, read_again: 0, thrown_out: 0 };
  #session: MemberSession | null = null;
  #running: Promise<void> = Promise.resolve();

  constructor(engine: Engine, plan: MemberPlan, work: GroupWork) {
    this.#engine = engine;
    this.#plan = plan;
    this.#work = work;
  }

  get client(): LabClient {
    const { name, about } = this.#plan;
    return { name, about, counts: { ...this.#counts } };
  }

  /** Whether the group gave it partitions. */
  get hasPartitions(): boolean {
    return Object.values(this.#session?.assigned ?? {}).some((partitions) => partitions.length > 0);
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Leaves the group after what it is working on. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
    await this.#session?.leave("the scenario is over").catch(() => {});
    this.#session = null;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      this.#session ??= this.#join();
      try {
        await this.#turn(this.#session, signal);
      } catch {
        // It is told so by the next poll or commit after the group has given it up.
        if (this.#session.ended) {
          this.#counts.thrown_out += 1;
          this.#session = null;
        }
        await pause(AGAIN_MS);
      }
    }
  }

  async #turn(session: MemberSession, signal: AbortSignal): Promise<void> {
    const { maxPollRecords, workMsPerRecord } = this.#plan;
    const poll = { limit: maxPollRecords, bytes: POLL_BYTES, waitMs: POLL_MS, isolation: "committed", signal } as const;
    const { records } = await session.poll(poll);
    if (records.length === 0) return;
    for (const { partition, record } of records) {
      if (signal.aborted) return;
      this.#counts.read += 1;
      if (this.#work.note(partition, record.offset)) this.#counts.read_again += 1;
      await pause(workMsPerRecord);
    }
    await session.commit(null);
  }

  #join(): MemberSession {
    const { name, group, topic, maxPollIntervalMs } = this.#plan;
    const names = { group, member: name, isStatic: false, servedBy: "the lab" };
    const body = { topics: [topic], session_timeout_ms: SESSION_MS, max_poll_interval_ms: maxPollIntervalMs };
    return new MemberSession(this.#engine, names, body, () => {});
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
