/** The process actions that are valid in each state and on each platform. No I/O. */
import type { ProcessState, ProcessAction } from "@vitrine/api";

const BY_STATE: Readonly<Record<ProcessState, readonly ProcessAction[]>> = {
  starting: ["stop", "kill", "restart"],
  running: ["stop", "kill", "restart", "freeze", "isolate"],
  stopping: ["kill", "restart"],
  frozen: ["unfreeze", "kill", "restart"],
  isolated: ["rejoin", "stop", "kill", "restart", "freeze"],
  exited: ["restart"],
};

export function actionsAllowedIn(state: ProcessState, platform: string): ProcessAction[] {
  const missing = unsupportedOn(platform);
  return BY_STATE[state].filter((action) => missing[action] === undefined);
}

/** The actions that this platform does not support, each with the reason. */
export function unsupportedOn(platform: string): Partial<Record<ProcessAction, string>> {
  if (platform !== "win32") return {};
  const reason = "Windows has no signals to suspend and resume a process";
  return { freeze: reason, unfreeze: reason };
}

/** Why an action is not possible in this state; null if it is. */
export function actionConflict(action: ProcessAction, state: ProcessState, name: string): string | null {
  if (BY_STATE[state].includes(action)) return null;
  const possible = BY_STATE[state].join(", ");
  return `cannot ${action} ${name} while it is ${state}; available actions: ${possible}`;
}
