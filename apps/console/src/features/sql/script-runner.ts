/** Runs one script at a time outside React, and publishes its results in batches. */
import type { Problem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { createStore } from "zustand/vanilla";
import { explain } from "../../rest/problem-error.ts";
import { queryClient } from "../../rest/query-client.ts";
import type { SqlColumn, SqlNotice } from "./catalog.ts";
import { type ResultKind, ResultRows, type RowsSnapshot } from "./result-rows.ts";
import { CATALOG_KEY, scriptEvents, type StartOffset } from "./sql-http.ts";
import type { Entity } from "./statement-blocks.ts";

const PUBLISH_MS = 100;
/** This many new rows replace everything on the screen, so they are published less often. */
const FAST_ROWS = 200;
const FAST_PUBLISH_MS = 450;
/** Reading yields after this long, so that a fast query cannot delay input and painting. */
const READ_SLICE_MS = 12;
const RATE_WINDOW_MS = 2_000;
const STATEMENTS_MAX = 200;
const DISCONNECTED = "The connection closed before the result was complete. Statements may still have been applied.";

export interface ResultShape {
  readonly kind: ResultKind;
  readonly columns: readonly SqlColumn[];
}

export interface ScriptRun {
  readonly id: number;
  readonly sql: string;
  readonly phase: "starting" | "running" | "finished" | "stopped" | "failed";
  /** The results of the last statements, and the number of all. */
  readonly statements: readonly Entity[];
  readonly statementCount: number;
  /** Null until the script's query starts. */
  readonly shape: ResultShape | null;
  readonly data: RowsSnapshot | null;
  /** Rows received per second; null until one interval has been measured. */
  readonly rate: number | null;
  readonly notices: readonly SqlNotice[];
  readonly error: string | null;
}

export class ScriptRunner {
  readonly store = createStore<ScriptRun | null>(() => null);
  #execution: Execution | null = null;
  #nextId = 0;

  /** Resolves when the statements have ended, while the rows of a query may still arrive. */
  start(sql: string, from: StartOffset): Promise<void> {
    this.stop();
    return new Promise((resolve) => {
      this.#execution = new Execution(this.#nextId++, sql, (run) => {
        this.store.setState(run, true);
        if (run.phase !== "starting") resolve();
      });
      void this.#execution.read(from);
    });
  }

  stop(): void {
    this.#execution?.end("stopped");
  }
}

class Execution {
  readonly #controller = new AbortController();
  readonly #onChange: (run: ScriptRun) => void;
  readonly #timer = setInterval(() => this.#publish(), PUBLISH_MS);
  #run: ScriptRun;
  #rows: ResultRows | null = null;
  #snapshotAtMs = 0;
  #rateStart = { atMs: 0, received: 0 };

  constructor(id: number, sql: string, onChange: (run: ScriptRun) => void) {
    const empty = { statements: [], statementCount: 0, shape: null, data: null, rate: null, notices: [], error: null };
    this.#run = { id, sql, phase: "starting", ...empty };
    this.#onChange = onChange;
    onChange(this.#run);
  }

  async read(from: StartOffset): Promise<void> {
    const { signal } = this.#controller;
    try {
      let yieldAtMs = 0;
      for await (const { type, data } of await scriptEvents(this.#run.sql, from, signal)) {
        if (signal.aborted) return;
        this.#apply(type, data);
        // Timers are throttled in a hidden tab.
        if (performance.now() < yieldAtMs || document.hidden) continue;
        await new Promise((resume) => setTimeout(resume));
        yieldAtMs = performance.now() + READ_SLICE_MS;
      }
      this.end("failed", DISCONNECTED);
    } catch (error) {
      this.end("failed", error instanceof TypeError ? DISCONNECTED : explain(error).text);
    }
  }

  end(phase: "finished" | "stopped" | "failed", error: string | null = null): void {
    if (this.#controller.signal.aborted) return;
    this.#controller.abort();
    clearInterval(this.#timer);
    this.#update({ phase, error });
    this.#publish();
    if (this.#rows === null) void queryClient.invalidateQueries({ queryKey: CATALOG_KEY });
  }

  #apply(type: string, data: string): void {
    const { statements, statementCount, notices } = this.#run;
    if (type === "rows") {
      this.#rows?.add(data);
      if (this.#rows?.isFull === true) this.end("stopped");
    } else if (type === "columns") {
      const shape = JSON.parse(data) as ResultShape;
      this.#rows = new ResultRows(shape.kind);
      this.#rateStart = { atMs: performance.now(), received: 0 };
      this.#update({ phase: "running", shape, data: this.#rows.snapshot() });
      if (statementCount > 0) void queryClient.invalidateQueries({ queryKey: CATALOG_KEY });
    } else if (type === "result") {
      const latest = [...statements, JSON.parse(data) as Entity].slice(-STATEMENTS_MAX);
      this.#update({ statements: latest, statementCount: statementCount + 1 });
    } else if (type === "notice") {
      const notice = JSON.parse(data) as SqlNotice;
      this.#update({ notices: [...new Map([...notices, notice].map((one) => [one.reason, one])).values()] });
    } else if (type === "error") throw new ProblemError(JSON.parse(data) as Problem);
    else if (type === "end") this.end("finished");
  }

  #update(change: Partial<ScriptRun>): void {
    this.#run = { ...this.#run, ...change };
  }

  #publish(): void {
    const now = { atMs: performance.now(), received: this.#rows?.received ?? 0 };
    const pending = now.received - (this.#run.data?.received ?? 0);
    const isDue =
      pending < FAST_ROWS || now.atMs - this.#snapshotAtMs >= FAST_PUBLISH_MS || this.#controller.signal.aborted;
    if (this.#rows !== null && pending > 0 && isDue) {
      this.#update({ data: this.#rows.snapshot() });
      this.#snapshotAtMs = now.atMs;
    }
    const elapsedMs = now.atMs - this.#rateStart.atMs;
    if (this.#rows !== null && elapsedMs >= RATE_WINDOW_MS) {
      this.#update({ rate: ((now.received - this.#rateStart.received) * 1_000) / elapsedMs });
      this.#rateStart = now;
    }
    this.#onChange(this.#run);
  }
}
