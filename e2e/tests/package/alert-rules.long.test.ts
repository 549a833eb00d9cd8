/** Prometheus's own tool checks the shipped alert rules, and evaluates them on a real scrape. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const RULES = join(import.meta.dirname, "../../../apps/examples/prometheus-alerts.yml");
const promtool = (...args: string[]) => execFileSync("promtool", args, { encoding: "utf8" });

describeWith(installed("promtool"), "the Prometheus alert rules", () => {
  test("are valid, use only existing metrics, and fire for a problem", async () => {
    expect(promtool("check", "rules", "--lint-fatal", RULES)).toContain("SUCCESS");
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const send = async (method: string, path: string, body?: string) =>
      (await cluster.fetch(path, { method, body: body ?? null })).text();
    await send("PUT", "/topics/orders", '{"partitions":1}');
    for (const value of ["a", "b"]) await send("POST", "/topics/orders/values", value);
    await send("PUT", "/groups/billing/offsets", '{"orders":{"0":0}}');
    await send("DELETE", "/topics/orders/records");
    await expect.poll(() => send("GET", "/metrics"), { timeout: 30_000 }).toContain('kind="records-lost"');

    const scrape = await send("GET", "/metrics");
    for (const [name] of readFileSync(RULES, "utf8").matchAll(/vitrine_\w+/g))
      expect(scrape).toContain(`# TYPE ${name} `);
    const series = Array.from(scrape.matchAll(/^(vitrine_problems?)\{(.*)\} (\d+)$/gm), ([, name, labels, value]) => ({
      series: `${name}{job="vitrine",${labels}}`,
      values: `${value}+0x10`,
    }));
    const firing = (selector: string, alertname: string) => ({
      expr: `count by (alertname) (ALERTS{alertstate="firing",${selector}})`,
      eval_time: "10m",
      exp_samples: [{ labels: `{alertname="${alertname}"}`, value: 1 }],
    });
    const tests = [
      {
        interval: "1m",
        input_series: [...series, { series: 'up{job="vitrine"}', values: "1+0x10" }],
        promql_expr_test: [firing('severity="critical"', "VitrineCriticalProblem")],
      },
      {
        interval: "1m",
        input_series: [{ series: 'up{job="vitrine"}', values: "0+0x10" }],
        promql_expr_test: [firing('job="vitrine"', "VitrineUnreachable")],
      },
    ];
    const file = join(cluster.dataDir, "alert-tests.json");
    writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));
    expect(promtool("test", "rules", file)).toContain("SUCCESS");
  });
});
