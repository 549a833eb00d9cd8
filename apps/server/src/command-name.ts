/** Builds the command lines that messages suggest, for this kind of installation. */
import { resolve } from "node:path";
import { INSTALLATION } from "./installation.ts";

/** For example `npx vitrine down --data-dir /srv/kafka`. The default data directory is left out. */
export function commandFor(command: string, dataDir: string): string {
  const vitrine = INSTALLATION.command;
  if (resolve(dataDir) === resolve("data")) return `${vitrine} ${command}`;
  return `${vitrine} ${command} --data-dir ${/[^\w./:\\-]/.test(dataDir) ? `"${dataDir}"` : dataDir}`;
}
