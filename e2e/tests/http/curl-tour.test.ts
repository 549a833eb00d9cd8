/** Runs the commands by subject of apps/docs/http/curl.md as printed, in order, against a real cluster. */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { readTour, runTourLine, tourDirectory } from "../../fixtures/manual/curl-tour.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { PAGE_PATHS } from "../../fixtures/manual/manual-blocks.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { ROOT } from "../../tools/run-command.ts";

let cluster: RunningCluster;
let workDir: string;

beforeAll(async () => {
  cluster = await startCluster();
  workDir = tourDirectory();
});

afterAll(async () => {
  await cluster?.stop();
  rmSync(workDir, { recursive: true, force: true });
});

/**
 * The options that the manual may use, with the curl release that added each (https://curl.se/docs/optionswhen.html).
 */
const INTRODUCED: Readonly<Record<string, string>> = {
  "--compressed": "7.10",
  "--fail": "4.0",
  "-d": "4.0",
  "-D": "4.0",
  "-fsS": "5.9",
  "-G": "7.8.1",
  "-F": "5.0",
  "-H": "5.0",
  "-K": "4.10",
  "-N": "6.5",
  "-o": "4.0",
  "-s": "4.0",
  "-T": "4.0",
  "-u": "4.0",
  "-w": "6.5",
  "-X": "6.0",
  "--cacert": "7.5",
  "--data-binary": "7.2",
  "--data-urlencode": "7.18",
  "--max-time": "4.0",
  "--retry": "7.12.3",
};

test("every documented curl command works with Ubuntu 20.04's curl 7.68", async () => {
  const texts = ["README.md", ...PAGE_PATHS, "apps/server/src/up/summary.ts"].map((path) =>
    readFileSync(join(ROOT, path), "utf8"),
  );
  texts.push((await cluster.json<{ try: string[] }>("/v1")).try.join("\n"));
  // A command ends at a comment, the next command or the end of the line. Quoted text has no options.
  const lines = texts.flatMap((text) => text.match(/(?<![\w/.-])curl (?:'[^'\n]*'|"[^"\n]*"|[^'"#|;`\n])+/g) ?? []);
  const used = new Set(
    lines.flatMap((line) => line.replaceAll(/'[^']*'|"[^"]*"/g, "").match(/(?<=\s)--?[a-zA-Z][\w-]*/g) ?? []),
  );
  expect(lines.length).toBeGreaterThan(50);
  expect([...used].filter((option) => INTRODUCED[option] === undefined)).toEqual([]);
  const late = Object.entries(INTRODUCED).filter(
    ([, version]) => version.localeCompare("7.68", undefined, { numeric: true }) > 0,
  );
  expect(late).toEqual([]);
});

describeWith(installed("curl"), "the curl tour", () => {
  test.each(readTour())("$command", async ({ command, status }) => {
    const result = await runTourLine(command, { url: cluster.url, token: cluster.ready.token, dir: workDir });
    expect(result.status, result.output).toBe(status);
    if (command.endsWith("/restart")) {
      await waitFor(
        async () => {
          const topic = await cluster.json<{ partitions: { isr: number[] }[] }>("/topics/payments");
          return topic.partitions.every((partition) => partition.isr.length === 3);
        },
        { what: "broker 2 to be back in every ISR" },
      );
    }
  });

  test("the rows of the CSV are records with their keys", async () => {
    const { records } = await cluster.json<{ records: { key: string; value: unknown }[] }>("/topics/people/records");
    expect(records.map(({ key, value }) => [key, value])).toEqual([
      ["7", { id: 7, name: "Zoë" }],
      ["8", { id: 8, name: "Max" }],
    ]);
  });

  test("the image comes back byte for byte", () => {
    expect(readFileSync(join(workDir, "copy.png"))).toEqual(readFileSync(join(workDir, "img.png")));
  });
});
