/** Runs a program on our `TopologyTestDriver`, as `StreamsReference.java` does on Java's. */
import { type DropReason, RecordError, serdes, TopologyTestDriver } from "@vitrine/streams";
import type { Output, Program, Result, Step } from "./case.ts";
import { KEYS, text } from "./functions.ts";
import { buildTopology } from "./operators.ts";
import { entries } from "./processors.ts";

const STRINGS = { key: serdes.string(), value: serdes.string() };
const BYTES = { key: serdes.nullable(serdes.bytes()), value: serdes.nullable(serdes.bytes()) };

const binary = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString("latin1");

function apply(driver: TopologyTestDriver, step: Step): void {
  if ("advanceMs" in step) return driver.advanceWallClockTime(step.advanceMs);
  const headers = step.headers.map(([key, value]) => ({ key, value: value === null ? null : Buffer.from(value) }));
  driver.createInputTopic(step.topic, STRINGS).pipeRecord({ ...step, headers });
}

function outputsOf(driver: TopologyTestDriver): Output[] {
  return [...driver.producedTopicNames()].toSorted().flatMap((topic) =>
    driver
      .createOutputTopic(topic, BYTES)
      .readRecords()
      .map(({ key, value, timestampMs, headers }): Output => {
        const pairs = headers.map((header) => [header.key, binary(header.value)] as const);
        return [topic, binary(key), binary(value), timestampMs, pairs];
      }),
  );
}

function linesOf(driver: TopologyTestDriver, { name, type }: Program["stores"][number]): string[] {
  switch (type) {
    case "keyValue":
      return entries(driver.getKeyValueStore(name).all());
    case "timestampedKeyValue":
      return entries(driver.getTimestampedKeyValueStore(name).all());
    case "window":
      return entries(driver.getWindowStore(name).all());
    case "timestampedWindow":
      return entries(driver.getTimestampedWindowStore(name).all());
    case "session":
      return KEYS.flatMap((key) => entries(driver.getSessionStore(name).fetch(key)));
    case "versioned":
      return KEYS.map((key) => `${key}=${text(driver.getVersionedKeyValueStore(name).get(key))}`);
  }
}

/** Restarts the driver before each step for which `restarts` returns true. */
export function runOurs(
  program: Program,
  timeFollows: "sources" | "records",
  restarts = () => false,
): Result & { readonly drops: DropReason[] } {
  const { cache = true, deserialization = "fail", processing = "fail", production = "fail" } = program.config;
  const topology = buildTopology(program.operators);
  const description = topology.describe();
  using driver = new TopologyTestDriver(topology, {
    applicationId: "app",
    timeFollows,
    deserializationExceptionHandler: deserialization,
    processingExceptionHandler: processing,
    productionExceptionHandler: production,
    ...(!cache && { statestoreCacheMaxBytes: 0 }),
  });
  const steps: Output[][] = [];
  try {
    for (const step of program.steps) {
      if (restarts()) driver.restart();
      apply(driver, step);
      steps.push(outputsOf(driver));
    }
  } catch (error) {
    if (!(error instanceof RecordError)) throw error;
    const message = `${error.message}\n${error.cause instanceof Error ? error.cause.stack : ""}`;
    return { description, steps, error: message, rows: [], droppedCount: 0, drops: [] };
  }
  const rows = program.stores.flatMap((store) => linesOf(driver, store).map((line) => `${store.name} ${line}`));
  const counts = [...driver.metrics().values()].flatMap(({ dropped }) => Object.entries(dropped));
  const droppedCount = counts.reduce((sum, [, count]) => sum + count, 0);
  const drops = counts.map(([reason]) => reason as DropReason);
  return { description, steps, error: null, rows: rows.toSorted(), droppedCount, drops };
}
