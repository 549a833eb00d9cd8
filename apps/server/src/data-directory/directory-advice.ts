/** What a command says when it does not apply to a kind of directory: what that is, and the command to use (DK3). */
import { dirname, resolve } from "node:path";
import { commandFor, quoted } from "../command-name.ts";
import { INSTALLATION } from "../installation.ts";
import { type DirectoryKind, type RecognizedDirectory, recognizeDirectory } from "./directory-kind.ts";

const DESCRIPTIONS: Readonly<Record<DirectoryKind, string>> = {
  none: "is not the directory of a cluster or a host",
  cluster: "is the data directory of a cluster",
  "incomplete-backup": "is a backup that is still running or was interrupted",
  node: "is the log directory of one node",
  host: "is the directory of one host",
  operator: "is the operator's directory of a bundle",
  bundle: "is a bundle, with a directory for each host",
  "bundle-backup": "is a backup of several hosts",
};

export const describeDirectory = ({ path, kind, isMember }: RecognizedDirectory) =>
  `${path} ${isMember ? "belongs to one node of a cluster of containers" : DESCRIPTIONS[kind]}`;

export const hostCommand = (path: string) => `${INSTALLATION.command} host ${quoted(path)}`;

export function startAdvice(directory: RecognizedDirectory): string {
  const { path, kind } = directory;
  const parent = recognizeDirectory(dirname(path));
  // Starting a part of a backup in place would change the backup.
  if (parent.kind === "bundle-backup" && (kind === "host" || kind === "operator"))
    return `${describeDirectory(parent)}. ${restoreSteps(parent.path)}`;
  if (directory.isMember) return "Start or restart its container, with the variables that it had.";
  switch (kind) {
    case "none":
    case "cluster":
      return `Start ${kind === "none" ? "a new cluster" : "it"} with \`${commandFor("up", path)}\`.`;
    case "incomplete-backup":
      return "Use a completed backup.";
    case "node":
      return ownerOf(directory) === null
        ? `Start it with \`${INSTALLATION.command} broker --config FILE\`, with the node's configuration file.`
        : `${describeDirectory(parent)}. ${startAdvice(parent)}`;
    case "host":
      return `Start it with \`${hostCommand(path)}\`.`;
    case "operator":
    case "bundle":
      return (
        `To start its cluster, run \`${hostCommand("DIR")}\` on each host, with that host's directory as DIR. To check ` +
        `it, run \`${commandFor("status", path)}\`.`
      );
    case "bundle-backup":
      return restoreSteps(path);
  }
}

/** For a command that acts on one machine's processes or data, or on a whole cluster: where to run it instead. */
export function redirection(command: string, directory: RecognizedDirectory): string {
  const owner = ownerOf(directory);
  const advice =
    directory.kind !== "node"
      ? `Run \`${commandFor(command, "DIR")}\` on a host, with that host's directory as DIR`
      : owner === null
        ? "This command needs the directory of a cluster or a host"
        : `Run \`${commandFor(command, owner.path)}\``;
  return `${describeDirectory(directory)}. ${advice}.`;
}

/** The cluster or host that a node's log directory belongs to. */
export function ownerOf({ path, kind }: RecognizedDirectory): RecognizedDirectory | null {
  if (kind !== "node") return null;
  const parent = recognizeDirectory(dirname(path));
  return parent.kind === "cluster" || parent.kind === "host" ? parent : null;
}

export function restoreSteps(backupDir: string): string {
  const vitrine = INSTALLATION.command;
  // A backup that is already in place must not be moved away, or copied onto itself.
  const isInPlace = backupDir === resolve("bundle");
  const copy = isInPlace ? "" : `cp -a ${quoted(backupDir)} bundle && `;
  return `To restore it:
  1. Stop all hosts.${isInPlace ? "" : " If ./bundle exists, move it away."}
  2. Run \`${copy}${vitrine} bundle --out bundle\`.
  3. Copy each host's directory from ./bundle to an empty DIR on that host, and run \`${vitrine} host DIR\` there.
  4. Wait until \`${commandFor("status", "bundle/operator")}\` reports no under-replicated partitions.
  5. Run \`rm -r bundle/*/data\`, so that a replaced host starts empty, restart the clients, and resume the connectors.`;
}

/** DK4. null if the directory has no stray cluster. */
export function strayNotice(directory: RecognizedDirectory): string | null {
  if (!directory.hasStrayCluster) return null;
  return (
    `${describeDirectory(directory)}, but \`up\` once created a separate cluster in it. That stray cluster is ` +
    `ignored, and its data is kept. If it is running, stop it with \`${commandFor("down", directory.path)}\`. ` +
    strayRepair(directory)
  );
}

function strayRepair(directory: RecognizedDirectory): string {
  const { path, kind } = ownerOf(directory) ?? directory;
  if (kind === "host") return `The next \`${hostCommand(path)}\` moves it to a subdirectory.`;
  const bundle = kind === "operator" ? recognizeDirectory(dirname(path)) : directory;
  return bundle.kind === "bundle"
    ? `The next \`${INSTALLATION.command} bundle --out ${quoted(bundle.path)}\` moves it to a subdirectory.`
    : "To use it, move its cluster.json and its broker-* and controller-* directories to an empty directory.";
}
