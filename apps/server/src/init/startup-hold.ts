/** The hold on clients during one start, from the first process until the declared state exists (IN16 to IN18). */
import type { InitTarget } from "./apply-declared.ts";
import type { Hold } from "./client-hold.ts";
import type { DeclaredState } from "./declared-state.ts";

/** Resolves when the running processes have applied it. */
export type SetHold = (hold: Hold | null) => Promise<void>;

export const DECLARED_STATE = "the declared state to be created";

export class StartupHold {
  readonly #declared: DeclaredState | null;
  readonly #setHold: SetHold;
  #hold: Hold | null = null;

  /** Create it before the processes start. `isNew`: the cluster has no data to keep available. */
  constructor(declared: DeclaredState | null, isNew: boolean, setHold: SetHold) {
    this.#declared = declared;
    this.#setHold = setHold;
    const waitingFor = "the brokers to start";
    if (isNew) void this.#set({ waitingFor, only: null });
    else if (declared !== null) void this.#set({ waitingFor, only: heldTopicsOf(declared) });
  }

  /** IN18. Call it once the gateway responds. It does not wait for slow nodes, nor for the declared state. */
  async releaseSeeded(target: InitTarget): Promise<void> {
    const names = this.#hold?.only?.unseeded ?? [];
    if (names.length === 0) return;
    const { isSeeded } = await import("./seed-topic.ts");
    for (const name of names) {
      if (!(await isSeeded(target, name).catch(() => false))) continue;
      const hold = this.#hold;
      if (!hold?.only) return;
      void this.#set({ ...hold, only: { ...hold.only, unseeded: hold.only.unseeded.filter((one) => one !== name) } });
    }
  }

  onNodesReady(): void {
    if (this.#hold !== null && this.#declared !== null) void this.#set({ ...this.#hold, waitingFor: DECLARED_STATE });
  }

  /** Not called if the start fails, so that `/readyz` never succeeds. */
  async release(): Promise<void> {
    if (this.#hold !== null) await this.#set(null);
  }

  #set(hold: Hold | null): Promise<void> {
    this.#hold = hold;
    return this.#setHold(hold);
  }
}

function heldTopicsOf({ topics, queues, sql }: DeclaredState): Hold["only"] {
  return {
    // Only the SQL server knows which topics its statements create.
    missing: sql.length > 0 ? null : [...topics.map(({ name }) => name), ...queues.map(({ topic }) => topic)],
    unseeded: topics.filter(({ records }) => records.length > 0).map(({ name }) => name),
  };
}
