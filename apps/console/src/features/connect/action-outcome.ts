/** Kafka Connect only accepts a pause, resume or stop. Its outcome appears in a later status. */
import { type ExpandedConnector, readStatus, type UnitState } from "./connect-http.ts";
import { type ConnectorAction, firstLine } from "./connector-row.ts";

type Status = ExpandedConnector["status"];

const TARGETS = { pause: "PAUSED", resume: "RUNNING", stop: "STOPPED" } as const satisfies Record<string, UnitState>;
const POLLS_MAX = 60;
const POLL_MS = 250;

export interface Outcome {
  /** Every unit has reached the requested state. */
  readonly isReached: boolean;
  readonly message: string;
}

/** Null while a unit is still on its way. */
export function outcomeOf(name: string, action: keyof typeof TARGETS, { connector, tasks }: Status): Outcome | null {
  const target = TARGETS[action];
  const units = [connector, ...tasks];
  if (units.some(({ state }) => state !== target && state !== "FAILED")) return null;
  const failed = units.find(({ state }) => state === "FAILED");
  // A connector that was stopped has no tasks at first.
  if (failed === undefined && action === "resume" && tasks.length === 0) return null;
  if (failed === undefined) return { isReached: true, message: `${name} is ${target.toLowerCase()}` };
  const unit = "id" in failed ? `Task ${String(failed.id)} of ${name}` : name;
  return { isReached: false, message: `${unit} has failed: ${firstLine(failed.trace) ?? "no reason was reported"}` };
}

export async function awaitOutcome(name: string, action: ConnectorAction): Promise<Outcome> {
  // A status does not show whether it is from before or after a restart.
  if (action === "restart") return { isReached: true, message: `Requested a restart of ${name}` };
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    // The request itself has succeeded, so a failed read is not its error.
    const status = await readStatus(name).catch(() => null);
    if (status === null) break;
    const outcome = outcomeOf(name, action, status);
    if (outcome !== null) return outcome;
    await new Promise((resume) => setTimeout(resume, POLL_MS));
  }
  return {
    isReached: false,
    message: `${name} has accepted the request, but is not ${TARGETS[action].toLowerCase()} yet`,
  };
}
