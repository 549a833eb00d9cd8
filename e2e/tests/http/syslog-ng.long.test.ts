/** A real log shipper, which retries by status and never reads a response's body. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, valuesOf } from "../../fixtures/cluster/topics.ts";
import { dataDirectory, startServer } from "../../fixtures/connect/other-servers.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const LINES = Array.from({ length: 300 }, (_, n) => `{"line":${n}}`);
const TIMINGS = [
  { title: "default settings", query: "", reopen: "", attempts: 1 },
  // syslog-ng drops a batch after three attempts with certain statuses, which takes minutes by default.
  { title: "many short attempts", query: "timeout=1s", reopen: "time-reopen(1);", attempts: 4 },
];
const POLL = { timeout: 120_000, interval: 250 };
/** Each has its own route, so that the metrics count their requests separately. */
const DESTINATIONS = [
  { topic: "single", route: ":topic/values", path: "/topics/single/values?", options: "" },
  {
    topic: "batched",
    route: ":partition/values",
    path: "/topics/batched/partitions/0/values?split=lines&",
    options: "batch-lines(10)",
  },
];

async function startSyslogNg(program: string, url: string, { query, reopen }: (typeof TIMINGS)[number]) {
  const dataDir = dataDirectory("syslog-ng");
  const [port] = await freePorts(1);
  const destinations = DESTINATIONS.map(
    ({ path, options }) => `destination { http(url("${url}${path}${query}") ${options}); };`,
  );
  const config = `@version: 3.38
    options { ${reopen} use-dns(no); };
    log { source { network(ip("127.0.0.1") port(${port}) flags(no-parse)); }; ${destinations.join(" ")} };`;
  writeFileSync(join(dataDir, "cfgfile"), config);
  const files = ["cfgfile", "persist-file", "pidfile", "control"].map((name) => `--${name}=${join(dataDir, name)}`);
  const args = ["--foreground", "--stderr", "--no-caps", ...files];
  return startServer({ program, args, dataDir, env: { no_proxy: "*" } }, port!);
}

describeWith(installed("syslog-ng", ["/usr/sbin"]), "syslog-ng", ({ path: program }) => {
  test.each(TIMINGS)("UP2 no line is lost in a broker outage: $title", { timeout: 240_000 }, async (timing) => {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    for (const { topic } of DESTINATIONS) await createTopic(cluster, topic);
    await using shipper = await startSyslogNg(program, cluster.url, timing);
    const log = (lines: readonly string[]) =>
      once(connect(shipper.port, "127.0.0.1").end(`${lines.join("\n")}\n`), "close");
    const expectStored = async (lines: readonly string[]) => {
      for (const { topic } of DESTINATIONS) {
        await expect.poll(() => valuesOf(cluster, topic), POLL).toContain(lines.at(-1));
        // The retry of an unknown outcome may repeat lines.
        expect([...new Set(await valuesOf(cluster, topic))]).toEqual(lines);
      }
    };
    const requests = async (route: string) =>
      (await (await cluster.fetch("/metrics")).text())
        .split("\n")
        .filter((line) => line.startsWith("vitrine_http_requests") && line.includes(route))
        .reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);

    await log(LINES.slice(0, 100));
    await expectStored(LINES.slice(0, 100));
    await cluster.control("/brokers/1/kill");
    const before = await Promise.all(DESTINATIONS.map(({ route }) => requests(route)));
    await log(LINES.slice(100, 200));
    for (const [index, { route }] of DESTINATIONS.entries())
      await expect.poll(() => requests(route), POLL).toBeGreaterThanOrEqual(before[index]! + timing.attempts);
    await cluster.control("/brokers/1/restart");
    await log(LINES.slice(200));
    await expectStored(LINES);
  });
});
