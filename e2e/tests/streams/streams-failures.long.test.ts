/**
 * Three instances of vitrine/streams, while instances and brokers are killed and frozen. `pnpm streams-failures` runs
 * longer.
 */
import { afterAll, beforeAll, expect, onTestFailed, test } from "vitest";
import { startTarget, type Target } from "../../references/clients/target.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { KAFKA_SETTINGS } from "../../faults/streams-failures/brokers.ts";
import { FAULTS, type RunOptions, runWithFaults } from "../../faults/streams-failures/run.ts";

const TIMEOUT_MS = 400_000;
const kcat = installed("kcat");

function clusterOf(name: Target["name"]) {
  let target: Target;
  beforeAll(async () => void (target = await startTarget(name, KAFKA_SETTINGS)), 180_000);
  afterAll(() => target?.stop());
  return async (processingGuarantee: RunOptions["processingGuarantee"], faults: RunOptions["faults"]) => {
    const startedMs = performance.now();
    const timeline: string[] = [];
    onTestFailed(() => console.error(timeline.join("\n")));
    const { problems } = await runWithFaults({
      target,
      applicationId: processingGuarantee,
      processingGuarantee,
      faults,
      seed: 1,
      log: (line) => timeline.push(`${((performance.now() - startedMs) / 1_000).toFixed(1)} s: ${line}`),
    });
    expect(problems).toEqual([]);
  };
}

describeWith(kcat, "on Vitrine", () => {
  const check = clusterOf("vitrine");
  test("exactly-once results are exact", () => check("exactly_once_v2", FAULTS), TIMEOUT_MS);
  test(
    "at-least-once loses nothing",
    () => check("at_least_once", ["kill instance", "freeze instance", "kill broker"]),
    TIMEOUT_MS,
  );
});

describeWith(kcat.ok ? kafkaJars() : kcat, "on Apache Kafka", () => {
  const check = clusterOf("kafka");
  test("exactly-once results are exact", () => check("exactly_once_v2", FAULTS), TIMEOUT_MS);
});
