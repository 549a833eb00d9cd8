/** The curl tours of earlier releases, named by their commits, still get the statuses that their manuals printed. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeTopic } from "../../fixtures/cluster/topics.ts";
import { parseTour, runTourLine, tourDirectory } from "../../fixtures/manual/curl-tour.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const TOURS_DIR = join(import.meta.dirname, "../../fixtures/earlier-data/curl-tours");

describeWith(installed("curl"), "earlier curl tours", () => {
  test.each(readdirSync(TOURS_DIR))("%s", async (file) => {
    await using cluster = await startCluster();
    const dir = tourDirectory();
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    const isrSizes = async () => (await describeTopic(cluster, "payments")).partitions.map(({ isr }) => isr.length);
    for (const { command, status } of parseTour(readFileSync(join(TOURS_DIR, file), "utf8"))) {
      const result = await runTourLine(command, { url: cluster.url, token: cluster.ready.token, dir });
      expect.soft(result.status, `${command}\n${result.output}`).toBe(status);
      if (command.endsWith("/restart")) await expect.poll(isrSizes).toEqual(Array(6).fill(3));
    }
  });
});
