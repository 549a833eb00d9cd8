/**
 * The registry's decisions are synchronous, and schema work may not be. A decision that needs slow work is abandoned,
 * and made again from the current state once the result is there. Meanwhile other requests are served (SR63).
 */
import { BUSY } from "@vitrine/formats/budget";
import { RegistryError, registryErrors } from "../registry-error.ts";
import type { RegistryAccess } from "../rest/exchange.ts";
import type { Registry } from "../state/registry.ts";
import { INLINE_MS, type Outcome, schemaWork } from "./schema-work.ts";
import type { RunTask, TaskInput, TaskName, TaskOutput, Work } from "./tasks.ts";

/** For all schema work of one request. */
const REQUEST_WITHIN_MS = 30_000;

/** Ends a decision: with a final rejection, or until `ready` resolves. */
class Interruption extends RegistryError {
  readonly ready: Promise<unknown> | null;

  constructor({ code, message }: RegistryError, ready: Promise<unknown> | null) {
    super(code, message);
    this.ready = ready;
  }
}

/** For one request. `owner` is its subject. */
export function budgeted(registry: RegistryAccess, owner: string): RegistryAccess {
  const request = new RequestWork(owner);
  return {
    get known() {
      return registry.known;
    },
    read: (respond) => request.repeat(() => registry.read((state) => request.attempt(state, respond))),
    change: (decide) => request.repeat(() => registry.change((state) => request.attempt(state, decide))),
  };
}

class RequestWork {
  readonly #owner: string;
  readonly #outcomes = new Map<string, object>();
  #attemptUntilMs = 0;

  constructor(owner: string) {
    this.#owner = owner;
  }

  async repeat<Result>(call: () => Promise<Result | RegistryError>): Promise<Result | RegistryError> {
    const untilMs = performance.now() + REQUEST_WITHIN_MS;
    for (;;) {
      const result = await call();
      if (!(result instanceof Interruption) || result.ready === null) return result;
      await result.ready;
      if (performance.now() > untilMs) return result;
    }
  }

  attempt<Result>(registry: Registry, decide: (registry: Registry) => Result): Result | RegistryError {
    this.#attemptUntilMs = performance.now() + INLINE_MS / 2;
    const run: RunTask = (work, input) => this.#run({ ...work, owner: this.#owner }, input);
    try {
      return registry.runningTasksWith(run, decide);
    } catch (error) {
      if (error instanceof Interruption) return error;
      throw error;
    }
  }

  #run<Name extends TaskName>(work: Work<Name>, input: TaskInput<Name>): TaskOutput<Name> {
    const key = JSON.stringify([work.task, work.schema.digest, work.other?.digest, input]);
    const outcome =
      (this.#outcomes.get(key) as Outcome<Name> | undefined) ??
      (performance.now() < this.#attemptUntilMs ? schemaWork.runNow(work, input) : null);
    if (outcome === null) {
      const ready = schemaWork.run(work, [input]).then(([later]) => this.#outcomes.set(key, later!));
      // A write that fails for another reason never awaits it.
      ready.catch(() => {});
      throw new Interruption(registryErrors.timedOut(BUSY.message), ready);
    }
    this.#outcomes.set(key, outcome);
    if (!("unfinished" in outcome)) return outcome;
    const toError = outcome.unfinished === "busy" ? registryErrors.timedOut : registryErrors.unusableSchema;
    throw new Interruption(toError(outcome.message), null);
  }
}
