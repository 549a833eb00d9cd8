import type { ProcessAction, ProcessReply, ProcessRow } from "@vitrine/api";

/** The side that owns the processes (the supervisor). Only the gateway has one. */
export interface ProcessControl {
  /** Every broker and controller process, also those that are gone. Cheap: called per request and per tick. */
  rows(): readonly ProcessRow[];
  /** Runs one action and resolves when the new state is reached or the attempt is abandoned. Never rejects. */
  run(command: ProcessCommand): Promise<ProcessResult>;
  /** A broker refuses what a full disk refuses, for so long; 0 ends it. Nothing is filled. */
  playFullDisk?(broker: number, forMs: number): void;
  /** Called after each change of a row; returns the way to stop. */
  onChange(listener: () => void): () => void;
}

export interface ProcessCommand {
  readonly verb: ProcessAction;
  readonly kind: "broker" | "controller";
  readonly id: number;
  /** The caller brings the process back; should this process end before, its owner does. */
  readonly lent?: boolean;
}

export type ProcessResult =
  | { readonly ok: true; readonly reply: ProcessReply }
  | {
      readonly ok: false;
      /** unknown: no such process. unsupported: this platform cannot. conflict: it means nothing in this state. failed: tried, did not work. */
      readonly reason: "unknown" | "unsupported" | "conflict" | "failed";
      readonly detail: string;
    };
