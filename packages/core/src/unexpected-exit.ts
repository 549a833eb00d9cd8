/** What a supervisor reports about the processes that ended although no operator had stopped them (PB110). */

/** How long a process is listed after its last unexpected exit. */
export const EXIT_LISTED_MS = 3_600_000;

/** `vanished` is a supervisor that left no trace of why it ended. */
export type ExitCause = "heap" | "descriptors" | "killed" | "signal" | "invariant" | "error" | "vanished";

export interface ExitedProcess {
  readonly type: "broker" | "controller" | "gateway" | "service" | "supervisor";
  /** A node's id, or a service's name in the API. Empty for the others. */
  readonly id: string;
  /** For messages, such as "broker 2" or "Schema Registry". */
  readonly name: string;
}

/** The exits of one process, each less than `EXIT_LISTED_MS` after the one before. */
export interface UnexpectedExits {
  readonly process: ExitedProcess;
  readonly host: string;
  /** The node that the supervisor runs, if it has only one. Several hosts can share a machine and its name. */
  readonly hostNode: number | null;
  readonly count: number;
  readonly firstMs: number;
  /** This and the following fields describe the last exit. */
  readonly lastMs: number;
  readonly cause: ExitCause;
  /** The signal or the error message. */
  readonly detail: string;
  readonly outputFile: string | null;
}
