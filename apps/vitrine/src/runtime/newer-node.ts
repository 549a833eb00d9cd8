/** Finds the Node that runs the cluster when the current one is too old. */
import { accessSync, constants, existsSync, mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { errorMessageOf } from "../../../../packages/core/src/error-message.ts";
import { canRunCluster, chooseNode, OLDEST_NODES } from "./choose-node.ts";
import { cachedNodePath, DOWNLOADED_VERSION, downloadNode, versionOfNode } from "./download-node.ts";

const TOO_OLD = `Node ${process.versions.node} is too old`;
const HOW_TO_FIX =
  `Install Node ${OLDEST_NODES.map((version) => `${version}+`).join(" or ")} (https://nodejs.org), ` +
  "or set VITRINE_NODE to the path of one.";

/** Resolves with the path of the Node to use. Prints only before a download, or if no supported Node is found. */
export async function findNodeForCluster(): Promise<string> {
  try {
    return await findSupportedNode();
  } catch (error) {
    // Vitrine 0.1.0 ran on these versions without a download, so they must still start offline.
    if (!canRunCluster(process.versions.node)) throw error;
    process.stderr.write(
      `vitrine: ${errorMessageOf(error)}\nvitrine: continuing on Node ${process.versions.node}, where HTTP requests ` +
        "that offer an h2c upgrade (Java's HttpClient) fail.\n",
    );
    return process.execPath;
  }
}

async function findSupportedNode(): Promise<string> {
  const choice = chooseNode(process.versions.node, process.env["VITRINE_NODE"]);
  switch (choice.kind) {
    case "current":
      return process.execPath;
    case "off":
      throw new Error(`${TOO_OLD}, and VITRINE_NODE disables the download of a newer one. ${HOW_TO_FIX}`);
    case "path":
      return configuredNode(choice.path);
    case "download":
      return downloadedNode();
  }
}

async function configuredNode(path: string): Promise<string> {
  const version = await versionOfNode(path).catch((error: unknown) => {
    throw new Error(`VITRINE_NODE=${path} cannot be run: ${errorMessageOf(error).trim()}. ${HOW_TO_FIX}`);
  });
  if (!canRunCluster(version)) throw new Error(`VITRINE_NODE=${path} reports version ${version}. ${HOW_TO_FIX}`);
  // The relaunched command gets here again if the configured Node is also old.
  if (version === process.versions.node) throw new Error(`${TOO_OLD}. ${HOW_TO_FIX}`);
  return path;
}

async function downloadedNode(): Promise<string> {
  let path: string;
  try {
    path = cachedNodePath();
    if (existsSync(path)) return path;
    mkdirSync(dirname(path), { recursive: true });
    accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    throw new Error(
      `${TOO_OLD}, and there is no place to store a newer one: ${errorMessageOf(error)}\n` +
        "Set HOME or XDG_CACHE_HOME to a writable directory, or VITRINE_NODE to the path of a newer Node.",
      { cause: error },
    );
  }
  process.stderr.write(
    `vitrine: downloading Node ${DOWNLOADED_VERSION} from npm once, to ${dirname(path)} (opt out: VITRINE_NODE=off).\n`,
  );
  await downloadNode(path).catch((error: unknown) => {
    const reason = errorMessageOf(error).trim();
    throw new Error(`${TOO_OLD}, and downloading Node ${DOWNLOADED_VERSION} failed: ${reason}\n${HOW_TO_FIX}`);
  });
  return path;
}
