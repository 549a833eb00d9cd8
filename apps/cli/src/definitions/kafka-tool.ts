/** Defines `kafka-tool`. Its implementation is imported when the command runs. */
import type { Command } from "commander";
import { KAFKA_TOOL_NAMES } from "../kafka-tools/names.ts";

export function defineKafkaToolCommand(program: Command): void {
  program
    .command("kafka-tool")
    .summary("run kafka-topics or another Kafka tool, without Java")
    .description("Run a replacement for one of Kafka's command line tools, with its common options and its output.")
    .argument("<name>", KAFKA_TOOL_NAMES.join(", "))
    .argument("[args...]", "the tool's arguments; --help lists them")
    .action(async (name, args) => (await import("../kafka-tools/run-tool.ts")).runToolCommand(name, args));
}

/** Hides a tool's arguments from commander, which would handle `--help` and `--version` itself. */
export function shieldToolArguments(argv: readonly string[]): readonly string[] {
  return argv[2] === "kafka-tool" ? argv.toSpliced(4, 0, "--") : argv;
}
