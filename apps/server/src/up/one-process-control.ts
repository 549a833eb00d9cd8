/** The process actions of a broker that shares the gateway's process. They are carried out as outages (FO6). */
import { type Fault, FAULT_LIMITS, type ProcessAction, type ProcessRow } from "@vitrine/api";
import type { OutageMode } from "@vitrine/core";
import type { OutageRules, ProcessControl, ProcessResult } from "@vitrine/operations";
import type { NodeSpec } from "../layout/layout.ts";
import { actionConflict, actionsAllowedIn } from "../supervisor/process-actions.ts";

const NEEDS_PROCESSES =
  "this action is not available because this cluster runs in a single process; " +
  "start it with more brokers (--brokers 3, brokers: 3 in startVitrine, or Cluster(brokers=3) in Python), " +
  "or without --ephemeral";

export function oneProcessControl({ kind, id, roles }: NodeSpec): ProcessControl {
  let rules: OutageRules | undefined;
  let outage: Fault | undefined;
  let last = { reason: "asked", timeMs: Date.now() };
  let previous: Promise<unknown> = Promise.resolve();

  const row = (): ProcessRow => {
    const mode = outage && rules!.list().find((one) => one.id === outage!.id && one.state === "active")?.rule.outage;
    const state = mode === undefined ? "running" : mode === "hang" ? "frozen" : "exited";
    const exit = state === "exited" ? { code: null, signal: null, reason: last.reason } : null;
    // No signals are involved, so Windows can freeze too.
    const verbs = actionsAllowedIn(state, "any").filter((verb) => verb !== "isolate");
    const unsupported = { isolate: NEEDS_PROCESSES, rejoin: NEEDS_PROCESSES };
    return { kind, id, roles: [...roles], pid: process.pid, state, since_ms: last.timeMs, exit, verbs, unsupported };
  };
  const replaceOutage = async (mode?: OutageMode) => {
    const replaced = outage;
    outage = mode && (await rules!.add({ outage: mode, expires_in_ms: FAULT_LIMITS.expiryMsMax }));
    if (replaced !== undefined) await rules!.remove(replaced.id);
  };
  const perform = async (verb: ProcessAction): Promise<ProcessResult> => {
    if (verb in row().unsupported) return { ok: false, reason: "unsupported", detail: NEEDS_PROCESSES };
    const conflict = actionConflict(verb, row().state, `${kind} ${id}`);
    if (conflict !== null) return { ok: false, reason: "conflict", detail: conflict };
    if (verb !== "unfreeze") await replaceOutage(verb === "freeze" ? "hang" : "refuse");
    if (verb === "unfreeze" || verb === "restart") await replaceOutage();
    last = { reason: verb === "kill" ? "killed" : "asked", timeMs: Date.now() };
    return { ok: true, reply: { verb, process: row() } };
  };
  return {
    useFaultRules: (given) => void (rules = given),
    rows: () => [row()],
    run: ({ verb }) =>
      (previous = previous
        .then(() => perform(verb))
        .catch((error: Error): ProcessResult => ({ ok: false, reason: "failed", detail: error.message }))),
    resize: () => Promise.resolve({ ok: false, reason: "unsupported", detail: NEEDS_PROCESSES }),
    // Only a gateway process follows the rows.
    onChange: () => () => {},
  };
}
