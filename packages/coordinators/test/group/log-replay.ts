/** A second coordinator that only replays the log. It runs after every step, so it replays only the new entries. */
import { seededRandom } from "@vitrine/core";
import { DEFAULT_GROUP_SETTINGS, GroupCoordinator, type GroupLogEntry } from "../../src/group/index.ts";

const newFollower = () => new GroupCoordinator({ settings: DEFAULT_GROUP_SETTINGS, random: seededRandom(1) });

export class LogReplay {
  #follower = newFollower();
  #replayed: readonly GroupLogEntry[] = [];
  #state = stateOf(this.#follower);

  /** Whether replaying the log gives the state of `live`. */
  matches(log: readonly GroupLogEntry[], live: GroupCoordinator): boolean {
    const isRewritten = this.#replayed.some((entry, at) => entry !== log[at]);
    if (isRewritten) [this.#follower, this.#replayed] = [newFollower(), []];
    if (isRewritten || log.length > this.#replayed.length) {
      for (const entry of log.slice(this.#replayed.length)) this.#follower.replay(entry);
      this.#replayed = [...log];
      this.#state = stateOf(this.#follower);
    }
    return stateOf(live) === this.#state;
  }
}

function stateOf(coordinator: GroupCoordinator): string {
  return [...coordinator.records()]
    .map((record) => JSON.stringify(record, (_key, value) => (typeof value === "bigint" ? String(value) : value)))
    .toSorted()
    .join("\n");
}
