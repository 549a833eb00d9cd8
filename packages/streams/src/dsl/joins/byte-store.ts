/** What the joins' own stores share. They hold bytes in Java's changelog formats, without a record cache. */
import type { StoreOptions } from "../../api/options.ts";
import type { StoreDefinition, StoreHost, TaskStore } from "../../core/state.ts";
import { changelogConfigs } from "../../stores/definitions.ts";

export function byteStore<S extends Pick<TaskStore, "restore">>(
  name: string,
  logging: StoreOptions["logging"],
  open: (host: StoreHost) => S,
): StoreDefinition<S> {
  return {
    name,
    kind: "buffer",
    isQueryable: false,
    changelogConfigs: changelogConfigs(logging),
    create(host) {
      const api = open(host);
      return { api, restore: api.restore.bind(api), flush: () => false, close() {} };
    },
  };
}
