/** The tools that report on the brokers: `kafka-broker-api-versions`, `kafka-cluster` and Confluent's `cub`. */
import { errorMessageOf } from "@vitrine/core";
import { CommandError } from "@vitrine/app-server/command-error";
import { parseChoice, parseInteger } from "./arguments.ts";
import { tableLines } from "./columns.ts";
import { CONNECTION_OPTIONS } from "./connection.ts";
import type { Tool } from "./tool.ts";

const VERSIONS_TIMEOUT_MS = 5_000;

export const apiVersionsTool: Tool = {
  options: CONNECTION_OPTIONS,
  async run({ connect, print }) {
    // Kafka's tool does not wait either, and succeeds even if an advertised address is unreachable.
    const admin = await connect({ timeoutMs: 0, brokers: 0 });
    const brokers = admin.engine.brokers();
    const live = brokers.filter(({ fenced }) => !fenced);
    for (const { id, host, kafkaPort, rack } of live.length > 0 ? live : brokers) {
      const versions = await admin.apiVersions(id, VERSIONS_TIMEOUT_MS).then(
        (apis) => {
          const lines = apis.map(({ name, key, min, max, usable }) => {
            const range = min === max ? min : `${min} to ${max}`;
            return `\t${name}(${key}): ${range}${usable === null ? "" : ` [usable: ${usable}]`}`;
          });
          return `(\n${lines.join(",\n")}\n)`;
        },
        (error: unknown) => `ERROR: ${errorMessageOf(error)}`,
      );
      await print([`${host}:${kafkaPort} (id: ${id} rack: ${rack} isFenced: false) -> ${versions}`]);
    }
  },
};

export const clusterTool: Tool = {
  operands: "cluster-id | list-endpoints",
  options: ["bootstrap-server|b HOST:PORT,...", "command-config|config|c FILE"],
  async run({ args, connect, print }) {
    const command = parseChoice("The command", args.operands.join(" "), ["cluster-id", "list-endpoints"]);
    const { engine } = await connect();
    if (command === "cluster-id") return print([`Cluster ID: ${engine.clusterId}`]);
    const live = engine.brokers().filter(({ fenced }) => !fenced);
    const rackWidth = Math.max(...live.map(({ rack }) => rack?.length ?? 0)) || 10;
    await print(
      tableLines(
        [
          ["ID", 10],
          ["HOST", { min: 0 }],
          ["PORT", 10],
          ["RACK", rackWidth],
          ["STATE", 10],
          ["ENDPOINT_TYPE", 15],
        ],
        live.map(({ id, host, kafkaPort, rack }) => [id, host, kafkaPort, String(rack), "unfenced", "broker"]),
      ),
    );
  },
};

export const cubTool: Tool = {
  operands: "kafka-ready EXPECTED_BROKERS TIMEOUT_SECONDS",
  options: [
    "bootstrap-server|bootstrap_broker_list|b HOST:PORT,...",
    "command-config|config|c FILE",
    // Selects a listener among those in ZooKeeper, so it has no effect with a broker's address.
    "security-protocol|s PROTOCOL",
  ],
  async run({ args, connect }) {
    const [command = "", brokers = "", seconds = "", extra] = args.operands;
    parseChoice("The command", command, ["kafka-ready"]);
    if (extra !== undefined) throw new CommandError(`Unexpected argument '${extra}' after TIMEOUT_SECONDS.`);
    await connect({
      brokers: parseInteger("EXPECTED_BROKERS", brokers, 0),
      timeoutMs: parseInteger("TIMEOUT_SECONDS", seconds, 0) * 1_000,
      retriesLogin: true,
    });
  },
};
