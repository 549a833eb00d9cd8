/** Process actions, process state rows, and the responses of the process control routes. */
import Type from "typebox";
import type { Static } from "typebox";
import { literals } from "./common.ts";

export const PROCESS_ACTIONS = ["stop", "kill", "restart", "freeze", "unfreeze", "isolate", "rejoin"] as const;

/**
 * stop: SIGTERM, a controlled shutdown. kill: SIGKILL. restart: stop if running, then start. freeze: SIGSTOP. unfreeze:
 * SIGCONT. isolate: disconnect from peers, but not from clients. rejoin: end the isolation.
 */
export type ProcessAction = (typeof PROCESS_ACTIONS)[number];

export const ProcessActionSchema = literals(PROCESS_ACTIONS);

/** An `isolated` process is running but disconnected from its peers. For `exited`, the row's `exit` gives the cause. */
export const ProcessState = literals(["starting", "running", "stopping", "frozen", "isolated", "exited"]);
export type ProcessState = Static<typeof ProcessState>;

/** The action that brings a process back from a state that it does not leave automatically. */
export const RECOVERY_ACTIONS: Readonly<Partial<Record<ProcessState, ProcessAction>>> = {
  frozen: "unfreeze",
  isolated: "rejoin",
  exited: "restart",
};

export const ProcessRow = Type.Object({
  kind: literals(["broker", "controller"]),
  id: Type.Integer(),
  /** Kafka's `process.roles`. Includes "controller" for quorum voters. */
  roles: Type.Array(literals(["broker", "controller"])),
  pid: Type.Union([Type.Integer(), Type.Null()]),
  state: ProcessState,
  since_ms: Type.Integer({ description: "when the process entered this state, in milliseconds since 1970" }),
  exit: Type.Union([
    Type.Object({
      code: Type.Union([Type.Integer(), Type.Null()]),
      signal: Type.Union([Type.String(), Type.Null()]),
      reason: Type.String({ description: "why the process ended: on request, killed, crashed, or its last log line" }),
    }),
    Type.Null(),
  ]),
  verbs: Type.Array(ProcessActionSchema, { description: "actions available in this state" }),
  unsupported: Type.Record(Type.String(), Type.String(), {
    description: "actions that this platform does not support, each with the reason",
  }),
});
export type ProcessRow = Static<typeof ProcessRow>;

/** Response of `POST /brokers/{id}/{verb}`: the process row after the action. */
export const ProcessReply = Type.Object({ verb: ProcessActionSchema, process: ProcessRow });
export type ProcessReply = Static<typeof ProcessReply>;
