import type { Fault, FaultBody, ProcessAction, ProcessReply, ProcessRow } from "@vitrine/api";
import type { OutageMode } from "@vitrine/core";

/** Controls the processes through the supervisor. Only the gateway has one. */
export interface ProcessControl {
  /** Every broker and controller process, including those that have exited. Cheap: called per request and per tick. */
  rows(): readonly ProcessRow[];
  /** Runs one action and resolves when the new state is reached or the attempt is abandoned. Never rejects. */
  run(command: ProcessCommand): Promise<ProcessResult>;
  /** Starts a new broker, or ends an unregistered one and deletes its directory. Never rejects. */
  resize?(command: ResizeCommand): Promise<ResizeResult>;
  /** Makes a broker reject writes as if its disk were full. A duration of 0 ends the simulation. */
  playFullDisk?(broker: number, forMs: number): void;
  /** Makes a broker flip a stored bit in its replica of `LAB_DAMAGED_TOPIC`. */
  damageLabReplica?(broker: number): void;
  /** Starts or changes an outage of Schema Registry's port; null ends it. Never rejects. */
  setRegistryOutage?(mode: OutageMode | null): Promise<unknown>;
  /** Receives the gateway's rules, if the actions are carried out as outages. */
  useFaultRules?(rules: OutageRules): void;
  /** Called after each change of a row; returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}

export interface OutageRules {
  add(body: FaultBody): Promise<Fault>;
  remove(id: number): Promise<unknown>;
  list(): readonly Fault[];
}

export interface ProcessCommand {
  readonly verb: ProcessAction;
  readonly kind: "broker" | "controller";
  readonly id: number;
  /** The caller will restore the process. If the caller exits first, the supervisor does. */
  readonly lent?: boolean;
}

export interface ResizeCommand {
  /** null adds a broker. */
  readonly remove: number | null;
  readonly dryRun?: boolean | undefined;
}

export type ResizeResult = { readonly ok: true; readonly id: number } | Extract<ProcessResult, { ok: false }>;

export type ProcessResult =
  | { readonly ok: true; readonly reply: ProcessReply }
  | {
      readonly ok: false;
      /** No such process, not on this platform, not in this state, or attempted without success. */
      readonly reason: "unknown" | "unsupported" | "conflict" | "failed";
      readonly detail: string;
    };
