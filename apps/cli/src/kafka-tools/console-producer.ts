/** `kafka-console-producer`. Unlike Kafka's, it exits with 0 only if every record was acknowledged. */
import { PassThrough, pipeline } from "node:stream";
import {
  type Admin,
  checkName,
  isRecordFailure,
  pollUntil,
  Producer,
  type ProducerRecord,
} from "@vitrine/kafka-client";
import { CommandError } from "@vitrine/app-server/command-error";
import { type Arguments, parseChoice } from "./arguments.ts";
import { API_TIMEOUT_MS, integerProperty, type Properties, readProperties } from "./connection.ts";
import { FormatProperties } from "./format-properties.ts";
import { lineParser, readLines } from "./line-reader.ts";
import type { Tool } from "./tool.ts";
import { requestTopic } from "./topic-selection.ts";

const READ_AHEAD_BYTES = 512 * 1024;
const DELIVERY_TIMEOUT_MS = 120_000;
/** Records that were just typed get this long to arrive, but an outage must not hold up Ctrl-C. */
const INTERRUPT_GRACE_MS = 5_000;
/** Further failures are only counted. */
const PRINTED_FAILURES_MAX = 100;

export const producerTool: Tool = {
  options: [
    "bootstrap-server|broker-list HOST:PORT,...",
    "command-config|producer.config FILE",
    "command-property|producer-property KEY=VALUE",
    "topic NAME",
    "reader-config FILE",
    "reader-property|property KEY=VALUE",
    "compression-codec [none|gzip|snappy|lz4|zstd]",
    "request-required-acks 0|1|all",
    "max-block-ms MS",
    "sync",
    // These two have no effect: the producer sizes its own batches.
    "batch-size BYTES",
    "timeout MS",
  ],
  async run({ args, connect, input, interruption, isTerminal, warn, write }) {
    const topic = args.required("topic");
    checkName(topic);
    const format = new FormatProperties(readProperties(args, "reader-config", "reader-property"));
    const parse = lineParser(format);
    for (const warning of format.warnings()) warn(warning);
    const properties = readProperties(args);
    const options = producerOptions(args, properties);
    const timeoutMs = args.integer("max-block-ms", 0) ?? integerProperty(properties, "max.block.ms") ?? API_TIMEOUT_MS;
    const admin = await connect({ properties, timeoutMs, clientId: "console-producer" });
    const producer = new Producer(admin.engine, options);
    const signal = interruption();
    signal.addEventListener("abort", () => setTimeout(() => producer.cancel(), INTERRUPT_GRACE_MS).unref());
    const isSync = args.has("sync");
    let sentCount = 0;
    let failedCount = 0;
    const summary = () => `${failedCount} of ${sentCount} records were not acknowledged`;

    const send = async (records: readonly ProducerRecord[]) => {
      if (records.length === 0) return;
      await awaitTopic(admin, topic, timeoutMs, signal);
      const { failures } = await producer.produceAll(records);
      for (const [index, { message }] of failures)
        if (failedCount++ < PRINTED_FAILURES_MAX) warn(`ERROR: line ${sentCount + index + 1}: ${message}`);
      sentCount += records.length;
      if ([...failures.values()].some((failure) => isSync || !isRecordFailure(failure)))
        throw new CommandError(`${summary()}, and later lines were not sent.`);
    };

    if (isTerminal) await write(">");
    // Input accumulates here while the previous chunk awaits its acknowledgement. The loop receives any read error.
    const buffered = pipeline(input(), new PassThrough({ readableHighWaterMark: READ_AHEAD_BYTES, signal }), () => {});
    for await (const lines of readLines(buffered)) {
      const records: ProducerRecord[] = [];
      try {
        for (const line of lines) {
          records.push({ topic, ...parse(line, sentCount + records.length + 1) });
          if (isSync) await send(records.splice(0));
        }
      } finally {
        // The lines before a malformed one are still sent.
        await send(records);
      }
      if (isTerminal) await write(">");
    }
    if (failedCount > 0) throw new CommandError(`${summary()}.`);
  },
};

function producerOptions(args: Arguments, properties: Properties) {
  for (const name of ["partitioner.class", "transactional.id"])
    if (properties.has(name)) throw new CommandError(`The producer property ${name} is not supported; remove it.`);
  const acks = args.get("request-required-acks") ?? properties.get("acks") ?? "all";
  const codec = args.get("compression-codec") ?? properties.get("compression.type") ?? "none";
  return {
    acks: parseChoice("acks", acks.trim() === "-1" ? "all" : acks, ["0", "1", "all"]),
    compression: parseChoice("The codec", codec || "gzip", ["none", "gzip", "snappy", "lz4", "zstd"]),
    deliveryTimeoutMs: integerProperty(properties, "delivery.timeout.ms") ?? DELIVERY_TIMEOUT_MS,
  } as const;
}

async function awaitTopic(admin: Admin, name: string, timeoutMs: number, signal: AbortSignal): Promise<void> {
  if (await pollUntil(() => requestTopic(admin, name, true), { timeoutMs, signal })) return;
  throw new CommandError(`Topic ${name} does not exist and was not created automatically; create it first.`);
}
