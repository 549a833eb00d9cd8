/** Compares `vitrine kafka-tool` with Kafka's tools on one broker. `CLIENTS_TARGET=kafka` makes that Apache Kafka. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { startTool } from "../../fixtures/kafka/tool-runner.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { KafkaTools } from "../../references/clients/kafka-tools.ts";
import { TOOL_COMMANDS } from "../../references/comparisons/kafka-tool-commands.ts";

const program = javaProgram("KafkaTools.java");

let broker: { readonly bootstrapServers: string; stop(): Promise<void> };
let java: KafkaTools;
beforeAll(async () => {
  if (!program.ok) return;
  broker = await (process.env["CLIENTS_TARGET"] === "kafka"
    ? startKafka(program.classPath, { brokers: 1 })
    : startCluster({ args: ["--brokers", "1"] }));
  java = new KafkaTools(program.classPath, broker.bootstrapServers);
});
afterAll(() => {
  java?.stop();
  return broker?.stop();
});

/** The deliberate differences: notices, APIs that the broker lacks, Java's class names, and the order of configs. */
function withoutDifferences(output: string): string {
  return output
    .replaceAll(/^(?:.* is deprecated and |WARNING: Due to limitations in metric names).*\n/gm, "")
    .replaceAll(/,\n\t.*: UNSUPPORTED/g, "")
    .replaceAll(/org\.apache\.kafka\.common\.errors\.\w+: /g, "")
    .replaceAll(/(?<=\tConfigs: ).*/g, (configs) => configs.split(",").toSorted().join());
}

function comparable(output: string, mark: string): string {
  const text = output.replaceAll(/JAVA|OURS/g, "@").replaceAll(/(?<=TopicId: )[\w-]{22}|(?<=CreateTime:)\d{13}/g, "*");
  if (mark === "!") return text.replace(/(?<=command : |failed due to ).+/, "*");
  return mark === "~" ? text.split("\n").toSorted().join("\n") : text;
}

const start = (tool: string, args: string, input = "") =>
  startTool(tool, [...args.split(" ").filter(Boolean), "--bootstrap-server", broker.bootstrapServers], input);

async function compare(line: string): Promise<void> {
  const [, mark = "", name, args = "", input = ""] = /^([~!]?)(\S+)(.*?)(?: < (.*))?$/s.exec(line)!;
  const tool = `kafka-${name}` as Parameters<KafkaTools["run"]>[0];
  const theirs = await java.outcomeOf(tool, args.replaceAll("@", "JAVA").split(" ").filter(Boolean), input);
  const ours = await start(tool, args.replaceAll("@", "OURS"), input).finished;
  expect
    .soft({ exitCode: ours.exitCode, output: comparable(ours.output, mark) }, `${line}\n${ours.errors}`)
    .toEqual({ exitCode: theirs.exitCode, output: comparable(withoutDifferences(theirs.output), mark) });
}

describeWith(program, "standard output and exit codes equal those of Kafka's tools", () => {
  test.each(Object.entries(TOOL_COMMANDS))("for %s", { timeout: 180_000 }, async (_, lines) => {
    for (const line of lines) await compare(line);
  });

  test("for a group with a member", { timeout: 180_000 }, async () => {
    await start("kafka-console-producer", "--topic active", "one").finished;
    const options = "--topic active --group active --from-beginning --consumer-property enable.auto.commit=false";
    await using member = start("kafka-console-consumer", options);
    await waitFor(() => member.seen.output === "one\n", { what: "the member to read" });
    const reset = "--reset-offsets --topic active --to-latest --execute";
    for (const action of ["--describe", "--describe --members", "--describe --state", "--delete", reset])
      await compare(`consumer-groups --group active ${action}`);
  });
});
