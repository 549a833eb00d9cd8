#!/usr/bin/env node
/** The entry point of `npx vitrine`. It imports the command only under a Node that can load it. */
import { isSupportedNode } from "./runtime/choose-node.ts";
import { followLauncher } from "./runtime/follow-launcher.ts";

if (isSupportedNode(process.versions.node)) {
  followLauncher();
  await import("../../cluster/src/main.ts");
} else {
  const { findSupportedNode } = await import("./runtime/newer-node.ts");
  const { relaunch } = await import("./runtime/relaunch.ts");
  try {
    relaunch(await findSupportedNode(), process.argv[1]!);
  } catch (error) {
    process.stderr.write(`vitrine: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  }
}
