/**
 * `node e2e/tests/package/platforms/main.ts DIR`: runs the smoke test in a new project that has installed the package.
 */
import { resolve } from "node:path";
import { runCommand } from "../../../tools/run-command.ts";
import { smokeTest } from "./smoke-test.ts";

if (process.argv[2] === undefined)
  throw new Error("no project directory; run node e2e/tests/package/platforms/main.ts DIR");
const dir = resolve(process.argv[2]);

await smokeTest({
  dir,
  async vitrine(...args) {
    const { exitCode, output } = await runCommand("node", ["node_modules/vitrine/dist/bin.js", ...args], { cwd: dir });
    if (exitCode !== 0) throw new Error(`vitrine ${args.join(" ")} exited with ${exitCode}:\n${output}`);
  },
});
console.log(`The smoke test passed on Node ${process.versions.node} (${process.platform}-${process.arch}).`);
