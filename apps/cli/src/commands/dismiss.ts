/** `vitrine dismiss`. */
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { forEachName } from "./for-each-name.ts";
import type { CommonOptions } from "./run-command.ts";

export function dismissProblems(api: ClusterApi, ids: readonly string[], options: CommonOptions): Promise<void> {
  return forEachName(ids, options, async (id) => {
    if (!/^\w+$/.test(id))
      throw new CommandError(`"${id}" is not a valid problem id. \`vitrine status\` prints the ids.`);
    await api.text("DELETE", `/cluster/problems/${id}`);
    return { status: "dismissed", text: `Dismissed problem ${id}.` };
  });
}
