/** The entry point here only prints its arguments, which are those of `vitrine report`. */
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../../server/test/temporary-directory.ts";
import { withFailureReports } from "./failure-report.ts";

test("a report covers the time since the last clear, and a kept cluster is neither cleared nor stopped", async () => {
  const root = temporaryDirectory({ "entry.cjs": 'console.log(process.argv.slice(2).join(" "));' });
  const done: string[] = [];
  const cluster = withFailureReports(
    { entry: join(root, "entry.cjs"), dataDir: "dir" },
    {
      clear: async () => void done.push("clear"),
      reset: async () => void done.push("reset"),
      stop: async () => void done.push("stop"),
    },
  );
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("VITRINE_KEEP", "");
  expect((await cluster.report()).trim()).toBe("report --data-dir=dir --since=0");
  await cluster.reset();
  await cluster.clear();
  await cluster.stop();
  // Playwright rejects a hook whose source has any parameter that does not name its fixtures.
  expect(String(cluster.clear)).toMatch(/^[^(]*\(\)/);

  vi.stubEnv("VITRINE_KEEP", "1");
  expect(await cluster.report()).toMatch(/^report --data-dir=dir --since=\d{13} --keep\s*$/);
  await expect(cluster.clear()).rejects.toThrow("does not clear the kept cluster");
  await expect(cluster.reset()).rejects.toThrow("does not reset the kept cluster");
  await cluster.stop();
  expect(done).toEqual(["reset", "clear", "stop"]);
});
