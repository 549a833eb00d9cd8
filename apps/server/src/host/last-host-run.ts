/** `last-host-run.json`: what `vitrine restart` reuses for a host (LR6). */
import { readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { errorMessageOf, objectOf, ownValue } from "@vitrine/core";
import { commandFor } from "../command-name.ts";
import { writeAtomically } from "../data-directory/atomic-file.ts";
import { RESTART_CONTAINER } from "../replaced-installation.ts";
import type { RawServerOptions } from "../server-options.ts";
import { argumentsOf, type LastRun, selectOptions, storedVariables, withAbsolutePaths } from "../up/last-run.ts";

const FILE = "last-host-run.json";

/** The options of `vitrine host`. */
export const HOST_OPTION = /^(?:insecure|allowedHost|allowOrigin|pathPrefix|connectConfig|sqlConfig)$/;

export interface LastHostRun extends Pick<LastRun, "pid" | "dataDir" | "cwd" | "options" | "variables"> {
  /** systemd or a container runtime started it. A host that `restart` started would be out of their control. */
  readonly isService: boolean;
  /** Absent if an earlier release wrote the file. */
  readonly ports?: readonly number[];
}

/** A desktop's terminal inherits systemd's variable too. */
const isService = () => process.pid === 1 || (!!process.env["INVOCATION_ID"] && !process.stdout.isTTY);

/** How the host in this process is restarted. */
export function hostRestartAdvice(dir: string): string {
  if (process.pid === 1) return RESTART_CONTAINER;
  return `run \`${isService() ? "systemctl restart vitrine" : commandFor("restart", dir)}\``;
}

export async function saveHostRun(
  dir: string,
  raw: RawServerOptions,
  ports: readonly { readonly port: number }[],
  warn: (text: string) => void,
): Promise<void> {
  try {
    const stored = await storedVariables(process.env);
    // Any of them may describe this node, so one whose value is not stored must be set again.
    const names = Object.keys(process.env).filter((name) => name.startsWith("VITRINE_SET_"));
    writeAtomically(join(dir, FILE), {
      pid: process.pid,
      dataDir: realpathSync(dir),
      cwd: process.cwd(),
      options: withAbsolutePaths(raw),
      variables: objectOf(names.map((name) => [name, ownValue(stored, name) ?? null])),
      ports: ports.map(({ port }) => port),
      isService: isService(),
    } satisfies LastHostRun);
  } catch (error) {
    warn(`Cannot write ${join(dir, FILE)} (${errorMessageOf(error)}), so restart cannot reuse this run's options.`);
  }
}

/** null if the file is missing or damaged, or was copied from another directory. */
export function readHostRun(dir: string): LastHostRun | null {
  try {
    const last = JSON.parse(readFileSync(join(dir, FILE), "utf8")) as LastHostRun;
    const options = selectOptions(last.options, (name) => HOST_OPTION.test(name));
    const isValid =
      !!last.variables &&
      Array.isArray(last.ports ?? []) &&
      argumentsOf(options).every((word) => typeof word === "string");
    return isValid && last.dataDir === realpathSync(dir) ? { ...last, options } : null;
  } catch {
    return null;
  }
}
