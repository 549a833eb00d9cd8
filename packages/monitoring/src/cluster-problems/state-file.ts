/** Stores the rules' state in a file of the gateway, so that nothing is written to the monitored cluster (PB31). */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Compile } from "typebox/compile";
import { SavedState } from "./rules/saved-state.ts";

interface StateFileOptions {
  readonly path: string;
  /** Errors are not fatal. A write that keeps failing is reported once. */
  readonly onError: (error: unknown) => void;
}

export class StateFile {
  readonly #options: StateFileOptions;
  #text: string | null = null;
  /** The state in the file, if known. Its unchanged groups are the same array, and so cost nothing to compare. */
  #state: SavedState | null = null;
  #isFailing = false;

  constructor(options: StateFileOptions) {
    this.#options = options;
  }

  /** Null if the file is missing or unreadable, or describes another cluster. */
  read(clusterId: string): SavedState | null {
    try {
      this.#text = readFileSync(this.#options.path, "utf8");
      const state: unknown = JSON.parse(this.#text);
      if (!Compile(SavedState).Check(state)) throw new Error("its format is unknown");
      return state.clusterId === clusterId ? state : null;
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "ENOENT")) this.#options.onError(error);
      return null;
    }
  }

  /** Writes only a change. It is not synced, because that would block the gateway's requests. */
  write(state: SavedState): void {
    if (this.#text === null && state.groups.length + state.counters.length === 0 && !state.dismissedExits) return;
    if (state.groups === this.#state?.groups && isDeepStrictEqual(state, this.#state)) return;
    const text = JSON.stringify(state);
    this.#state = text === this.#text ? { ...state, counters: structuredClone(state.counters) } : null;
    if (text === this.#text) return;
    const { path, onError } = this.#options;
    try {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(`${path}.new`, text, { mode: 0o600 });
      renameSync(`${path}.new`, path);
      this.#text = text;
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) onError(error);
      this.#isFailing = true;
    }
  }
}
