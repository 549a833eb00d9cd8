#!/usr/bin/env node
/** The entry point of `npx vitrine`. It imports the command only under a Node that can load it. */
import { requireSupportedNode } from "./node-version.ts";

try {
  requireSupportedNode();
} catch (error) {
  process.stderr.write(`vitrine: ${(error as Error).message}\n`);
  process.exit(1);
}
await import("../../cli/src/main.ts");
