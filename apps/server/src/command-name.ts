/** Builds the command lines that messages suggest, for this kind of installation. */
import { resolve } from "node:path";
import { INSTALLATION } from "./installation.ts";

/** For example `npx vitrine down --data-dir /srv/kafka`. The default data directory is left out. */
export function commandFor(command: string, dataDir: string): string {
  const vitrine = INSTALLATION.command;
  if (resolve(dataDir) === resolve("data")) return `${vitrine} ${command}`;
  return `${vitrine} ${command} --data-dir ${quoted(dataDir)}`;
}

/** `path` is a node's directory or configuration file. */
export const recoverCommand = (path: string) => `${INSTALLATION.command} recover ${quoted(resolve(path))}`;

export function quoted(path: string): string {
  if (/["$`!]/.test(path)) return `'${path.replaceAll("'", String.raw`'\''`)}'`;
  return /[^\w./:\\-]/.test(path) ? `"${path}"` : path;
}
