/** The interface through which simulated clients use their run. */
import type { CallPorts } from "./client-calls.ts";
import type { HistoryOp } from "../history.ts";

export interface Target {
  readonly topic: string;
  readonly partition: number;
}

export interface ClientOptions {
  /** The range of the pause between a writer's sends. */
  readonly pauseMs: readonly [number, number];
  /** The percentage of writers that use acks=1. */
  readonly weakPercent: number;
  /** Topics are compacted, and records have recurring keys. */
  readonly compacts: boolean;
}

export interface ClientPorts extends CallPorts {
  readonly history: HistoryOp[];
  readonly options: ClientOptions;
  readonly targets: readonly Target[];
  isWriting(): boolean;
  isReading(): boolean;
  fail(error: unknown): void;
  newProducerId(): number;
  busy(by: number): void;
  acknowledged(target: Target, baseOffset: number, values: readonly string[], strong: boolean): void;
  believedLeader(target: Target): number;
  isTrueLeader(target: Target, nodeId: number): boolean;
}
