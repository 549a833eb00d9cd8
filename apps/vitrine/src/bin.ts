#!/usr/bin/env node
/** The entry point of `npx vitrine`. It imports the command only under a Node that can load it. */
import { isSupportedNode } from "./runtime/choose-node.ts";
import { followLauncher } from "./runtime/follow-launcher.ts";

async function findOtherNode(): Promise<string> {
  const { findNodeForCluster } = await import("./runtime/newer-node.ts");
  return findNodeForCluster().catch((error: unknown) => {
    process.stderr.write(`vitrine: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  });
}

/** `up --detach` and `exec` run this file again, and must not repeat a download that has failed. */
const CHOSEN_VARIABLE = "VITRINE_CHOSEN_NODE";
const isChosen = isSupportedNode(process.versions.node) || process.env[CHOSEN_VARIABLE] === process.execPath;
const node = isChosen ? process.execPath : await findOtherNode();

if (node === process.execPath) {
  if (!isChosen) process.env[CHOSEN_VARIABLE] = node;
  followLauncher();
  await import("../../cli/src/main.ts");
} else {
  const { relaunch } = await import("./runtime/relaunch.ts");
  relaunch(node, process.argv[1]!);
}
