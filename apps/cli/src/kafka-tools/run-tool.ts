/** Loads one tool, runs it, and turns its errors into an exit code. */
import { isatty } from "node:tty";
import { VERSION } from "@vitrine/core";
import { Admin, KafkaError } from "@vitrine/kafka-client";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { interruption, runAction, write } from "../commands/run-command.ts";
import { Arguments, parseChoice } from "./arguments.ts";
import { type ConnectOptions, openEngine } from "./connection.ts";
import { KAFKA_TOOL_NAMES } from "./names.ts";
import type { Tool, ToolIo } from "./tool.ts";

/** The release whose tools these implement. */
const KAFKA_RELEASE = "4.3.0";

const TOOLS: Record<(typeof KAFKA_TOOL_NAMES)[number], () => Promise<Tool>> = {
  "kafka-topics": async () => (await import("./topics.ts")).topicsTool,
  "kafka-broker-api-versions": async () => (await import("./cluster.ts")).apiVersionsTool,
  "kafka-cluster": async () => (await import("./cluster.ts")).clusterTool,
  "kafka-configs": async () => (await import("./configs.ts")).configsTool,
  "kafka-consumer-groups": async () => (await import("./consumer-groups.ts")).consumerGroupsTool,
  "kafka-console-producer": async () => (await import("./console-producer.ts")).producerTool,
  "kafka-console-consumer": async () => (await import("./console-consumer.ts")).consumerTool,
  cub: async () => (await import("./cluster.ts")).cubTool,
};

export function runToolCommand(name: string, argv: readonly string[]): Promise<void> {
  return runAction(async () => {
    process.exitCode = await runTool(name, argv, {
      input: () => process.stdin,
      isTerminal: isatty(0) && isatty(1),
      write,
      warn: (message) => void process.stderr.write(`${escapeText(message)}\n`),
      interruption,
    });
  });
}

/** Returns the exit code. */
export async function runTool(name: string, argv: readonly string[], io: ToolIo): Promise<number> {
  let engine = null as KafkaEngine | null;
  try {
    const tool = await TOOLS[parseChoice("The tool", name.replace(/\.sh$/, ""), KAFKA_TOOL_NAMES)]();
    const options = [...tool.options, "help|h", "version"];
    const args = new Arguments(argv, options);
    const print = (lines: readonly string[]) => io.write(lines.map((line) => `${line}\n`).join(""));
    const connect = async (given: ConnectOptions = {}) => new Admin((engine = await openEngine(args, given, io.warn)));
    if (tool.operands === undefined && args.operands.length > 0)
      io.warn(`${name}: ignoring ${args.operands.length} argument(s) without an option.`);
    if (args.has("help"))
      await print([`Usage: ${name} [options] ${tool.operands ?? ""}`.trim(), "", ...options.map(helpLine)]);
    else if (args.has("version")) await print([`${KAFKA_RELEASE} (Vitrine ${VERSION})`]);
    else await tool.run({ ...io, args, print, connect });
    return 0;
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof KafkaError)) throw error;
    io.warn(`${name}: ${error.message}`);
    return EXIT.failed;
  } finally {
    engine?.close();
  }
}

function helpLine(option: string): string {
  const dashed = (name: string) => (name.length === 1 ? `-${name}` : `--${name}`);
  return `  ${option.replace(/^\S+/, (names) => names.split("|").map(dashed).join(", "))}`;
}
