/** What a tool defines, and what it runs with. */
import type { Readable } from "node:stream";
import type { Admin } from "@vitrine/kafka-client";
import type { Arguments, Syntax } from "./arguments.ts";
import type { ConnectOptions } from "./connection.ts";

/** The process's streams and signals. Tests supply their own. */
export interface ToolIo {
  readonly input: () => Readable;
  readonly isTerminal: boolean;
  /** Resolves when standard output has accepted the data. */
  readonly write: (data: string | Uint8Array, signal?: AbortSignal) => Promise<void>;
  /** Prints a line on standard error. */
  readonly warn: (message: string) => void;
  /** From this call on, Ctrl-C aborts the returned signal instead of ending the process. */
  readonly interruption: () => AbortSignal;
}

export interface ToolContext extends ToolIo {
  readonly args: Arguments;
  readonly print: (lines: readonly string[]) => Promise<void>;
  /** The connections are closed when the tool returns. */
  readonly connect: (options?: ConnectOptions) => Promise<Admin>;
}

export interface Tool extends Syntax {
  /** Throws to exit with 1. */
  run(context: ToolContext): Promise<void>;
}
