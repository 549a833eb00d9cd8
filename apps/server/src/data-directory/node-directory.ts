/** Finds out whose data a node's directory holds, without changing it (ND1 to ND3). */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type DirectoryOwner, foreignDirectoryMessage, peekDirectoryIdentity } from "@vitrine/storage/sqlite/identity";
import { failure, type Outcome } from "../outcome.ts";

export const NODE_ENTRY = /^(?:broker|controller)-\d+$/;
const DATA_ENTRY = /^(?:directory\.json|metadata\.db|data-.+\.db)$/;

/** False for a directory that has only the configuration file, which is written before its node starts. */
export function hasNodeData(dir: string): boolean {
  return namesIn(dir).some((name) => DATA_ENTRY.test(name));
}

/** The directories of brokers and controllers that have data. */
export function usedNodeDirectories(dataDir: string): string[] {
  return namesIn(dataDir)
    .flatMap((name) => (NODE_ENTRY.test(name) ? [join(dataDir, name)] : []))
    .filter(hasNodeData);
}

/** As recorded, or as the directory was last started by a release that recorded nothing. null if neither is known. */
export function ownerOf(dir: string): DirectoryOwner | null {
  return peekDirectoryIdentity(dir)?.owner ?? (hasNodeData(dir) ? configuredOwnerOf(dir) : null);
}

/** Throws if the directory's small files name another owner. */
export function assertOwner(dir: string, wanted: DirectoryOwner): void {
  const message = foreignDirectoryMessage(dir, ownerOf(dir) ?? wanted, wanted);
  if (message !== null) throw new Error(message);
}

/** Also consults the metadata of a directory without a known owner. The failure names every foreign directory. */
export async function checkOwners(
  clusterId: string,
  nodes: readonly { readonly id: number; readonly dir: string }[],
): Promise<Outcome<void>> {
  const messages: string[] = [];
  for (const { id: nodeId, dir } of nodes) {
    const found = ownerOf(dir) ?? { clusterId, nodeId: (await registeredNodeOf(dir, nodeId)) ?? nodeId };
    const message = foreignDirectoryMessage(dir, found, { clusterId, nodeId });
    if (message !== null) messages.push(message);
  }
  return messages.length === 0 ? { ok: true, value: undefined } : failure(messages.join("\n"));
}

/** Whether the node's last start required authentication. */
export function hasRunSecured(dir: string): boolean {
  return lastSettingsOf(dir)?.["vitrine.http.authentication.enable"] === "true";
}

function namesIn(dir: string): string[] {
  try {
    return readdirSync(dir);
  } catch {
    return [];
  }
}

function lastSettingsOf(dir: string): Record<string, string | undefined> | null {
  try {
    return JSON.parse(readFileSync(join(dir, "broker.json"), "utf8")) as Record<string, string | undefined> | null;
  } catch {
    return null;
  }
}

function configuredOwnerOf(dir: string): DirectoryOwner | null {
  const settings = lastSettingsOf(dir);
  if (settings === null) return null;
  // A file that several nodes share is overridden by their variables.
  const clusterId = process.env["VITRINE_SET_CLUSTER_ID"] ?? settings["cluster.id"];
  const nodeId = Number(process.env["VITRINE_SET_NODE_ID"] ?? settings["node.id"]);
  return typeof clusterId === "string" && Number.isSafeInteger(nodeId) ? { clusterId, nodeId } : null;
}

/** The broker that last registered with this directory, preferably `expectedId`; null if none did. */
async function registeredNodeOf(dir: string, expectedId: number): Promise<number | null> {
  const directoryId = peekDirectoryIdentity(dir)?.directoryId;
  if (directoryId === undefined) return null;
  const brokers = (await (await import("../quorum/steps.ts")).peekMetadata(dir))?.image.brokers.values() ?? [];
  const ids = [...brokers].filter(({ logDirs }) => logDirs.includes(directoryId)).map(({ id }) => id);
  return ids.includes(expectedId) ? expectedId : (ids[0] ?? null);
}
