/** Defines `vitrine faults`. Its implementation is imported when a command runs. */
import { faultRequestTypes } from "@vitrine/api/fault-requests";
import { durationMs } from "@vitrine/http-api/parse-date";
import { type Command, InvalidArgumentError, Option } from "commander";
import { dataCommand, integer, run } from "./data-command.ts";

const EXAMPLES = `
Examples:
  vitrine faults add --request Produce --topic orders --error NOT_ENOUGH_REPLICAS --times 3
  vitrine faults add --request Produce --disconnect after --times 1
  vitrine faults add --request OffsetCommit --group billing --delay 5s
  vitrine faults add --client-id shop --count-only
  vitrine faults outage --for 10s
  vitrine faults wait 1 --hits 3 --timeout 10s
  vitrine faults clear`;

export function defineFaultCommands(program: Command): void {
  const load = () => import("../commands/faults.ts");
  const faults = program
    .command("faults")
    .summary("fail, delay or disconnect selected client requests")
    .description(
      "Manage fault rules, which fail, delay or disconnect selected client requests. Changes need the start-up " +
        "token, or an administrator on a secured cluster.",
    )
    .addHelpText("after", EXAMPLES);

  dataCommand(faults, "add", "add a rule and print its id; it is in force when the command returns")
    .optionsGroup("Selectors:")
    .option("--request <type>", "a type from the list below, including its HTTP and WebSocket forms (default: all)")
    .option("--topic <name>", "only requests for this topic")
    .option("--partition <n>", "only requests for this partition of --topic", integer(0))
    .option("--group <id>", "only requests of this group or queue")
    .option("--client-id <id>", "only Kafka requests with this client.id")
    .option("--transactional-id <id>", "only Kafka requests with this transactional.id")
    .option("--broker <id>", "only Kafka requests to this broker", integer(0))
    .addOption(new Option("--via <transport>", "only requests sent this way").choices(["kafka", "http", "websocket"]))
    .optionsGroup("Effects (at least one):")
    .option("--error <name>", "return this Kafka error; an invalid name lists the valid ones")
    .option("--applied", "the request takes effect although it returns the error")
    .addOption(
      new Option("--disconnect <when>", "close the connection before or after the request takes effect").choices([
        "before",
        "after",
      ]),
    )
    .option("--delay <duration>", "hold the request before it takes effect, such as 500ms or 5s", duration)
    .option("--response-delay <duration>", "hold the response after the request has taken effect", duration)
    .option("--count-only", "count the requests as hits, and do not change them")
    .optionsGroup("Limits:")
    .option("--times <n>", "end after this many hits in the whole cluster (default: no limit)", integer(1))
    .option("--skip <n>", "let this many selected requests pass first", integer(0))
    .option("--share <fraction>", "take only this share of the selected requests, such as 0.25 or 25%", share)
    .option("--seed <n>", "determines which requests make up --share (default: 1)", integer(0))
    .option("--expires-in <duration>", "end after this long (default: 5m)", duration)
    .addHelpText("after", () => `\n${requestTypesText()}\n${EXAMPLES}`)
    .action((options) => run(options, async (api) => (await load()).addFault(api, options)));

  dataCommand(faults, "outage", "refuse client connections, and print the id of the rule; `remove` ends it")
    .option("--hang", "leave the connections open, without responses")
    .option("--for <duration>", "end after this long (default: 5m)", duration)
    .option("--schema-registry", "include Schema Registry")
    .option("--broker <id>", "only the Kafka ports of this broker", integer(0))
    .addOption(new Option("--via <transport>", "leave out HTTP and WebSocket requests").choices(["kafka"]))
    .action((options) => run(options, async (api) => (await load()).startOutage(api, options)));

  dataCommand(faults, "move-leader", "make another in-sync replica a partition's leader, and print its id")
    .argument("<topic>", "the topic's name")
    .argument("[partition]", "the partition's number", integer(0), 0)
    .option("--to <id>", "the new leader (default: the next in-sync replica)", integer(0))
    .action((topic, partition, options) =>
      run(options, async (api) => (await load()).moveLeader(api, topic, partition, options)),
    );

  dataCommand(faults, "list", "list the active and the recently ended rules, with their hits")
    .alias("ls")
    .action((options) => run(options, async (api) => (await load()).listFaults(api, options)));

  dataCommand(faults, "wait", "wait for a rule's hits; fails if the rule ends or the time is up first")
    .argument("<id>", "the id that `add` printed", integer(1))
    .option("--hits <n>", "the number of hits since the rule was added", integer(1), 1)
    .addOption(timeoutOption())
    .action((id, options) => run(options, async (api) => (await load()).waitForHits(api, id, options)));

  dataCommand(faults, "remove", "remove a rule, and release the requests that it delays")
    .alias("delete")
    .argument("<id>", "the id that `add` printed", integer(1))
    .action((id, options) => run(options, async (api) => (await load()).removeFault(api, id, options)));

  dataCommand(faults, "clear", "remove all rules, and release the requests that they delay").action((options) =>
    run(options, async (api) => (await load()).clearFaults(api, options)),
  );
}

function requestTypesText(): string {
  const rows = Object.entries(faultRequestTypes()).map(
    ([name, { selectors }]) => `  ${name.padEnd(30)}${selectors.map((one) => `--${one.replace("_", "-")}`).join(" ")}`,
  );
  return [
    "Request types, with their selectors besides --client-id and --broker:",
    ...rows.map((row) => row.trimEnd()).sort(),
  ].join("\n");
}

/** Requires a unit, because a bare number could mean seconds or milliseconds. */
export function timeoutOption(): Option {
  return new Option("--timeout <duration>", "how long to wait").argParser(duration).default(30_000, "30s");
}

function duration(text: string): number {
  const ms = /^0$|[a-z]$/.test(text) ? durationMs(text) : null;
  if (ms === null) throw new InvalidArgumentError("Expected a duration with a unit, such as 500ms, 5s or 10m.");
  return ms;
}

function share(text: string): number {
  const fraction = text.endsWith("%") ? Number(text.slice(0, -1)) / 100 : Number(text);
  if (fraction > 0 && fraction <= 1) return fraction;
  throw new InvalidArgumentError("Expected a share above 0 and up to 1, such as 0.25 or 25%.");
}
