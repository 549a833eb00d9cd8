/** `vitrine produce`: writes standard input or a file to a topic, and stops at the first batch with a failure. */
import { createReadStream, fstatSync } from "node:fs";
import { addAbortSignal, PassThrough, type Readable } from "node:stream";
import { counted } from "@vitrine/core";
import { withReleases } from "@vitrine/formats/files";
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, interruption, isAbort, print, warn } from "../run-command.ts";
import { BatchSender, type InputError } from "./batch-sender.ts";
import type { CsvInputOptions } from "./csv-reader.ts";
import { type InputReader, lineReader } from "./input-reader.ts";
import { SupersededRecords } from "./superseded-records.ts";

interface ProduceOptions extends CommonOptions, CsvInputOptions {
  readonly file?: string;
  readonly keyField?: string;
  readonly raw?: boolean;
  readonly message?: string;
  readonly keyMessage?: string;
}

/** Each read of a file is a round trip to another thread. */
const FILE_CHUNK_BYTES = 256 * 1024;

export async function produce(api: ClusterApi, topic: string, given: ProduceOptions): Promise<void> {
  checkOptions(given);
  const isCsv = given.format === "csv";
  const keyed = isCsv && given.keyField !== undefined ? { ...given, key: given.keyField } : given;
  const options = isCsv && !given.raw ? await withOwnSchemas(api, topic, keyed) : keyed;
  checkCsvOptions(options);
  const { partition, raw, schema, message, keySchema: key_schema, keyMessage: key_message } = options;
  const mergesPartitions = options.format === "envelopes" && options.keepPartition !== true;
  const superseded = mergesPartitions && (await isCompacted(api, topic)) ? new SupersededRecords() : undefined;
  // The other formats do not load the CSV reader.
  const reader = isCsv
    ? (await import("./csv-reader.ts")).csvReader(options)
    : lineReader({ ...options, ...(superseded && { superseded }) });
  const csvKey = (schema ?? key_schema) === undefined ? {} : { key: options.key };
  const keyQuery = isCsv ? csvKey : { key_field: options.keyField };
  const query = { partition, raw, schema, message, key_schema, key_message, ...keyQuery };
  // Fails now, and not after the user has typed a record.
  await api.json("GET", "/session");
  const isTyped = !isFile(options.file) && process.stdin.isTTY;
  if (isTyped) warn("Reading records from the terminal. Press Ctrl-D to finish.");
  const showProgress = (text: string) => {
    if (process.stderr.isTTY && !options.json) process.stderr.write(text);
  };
  const onWritten = () => showProgress(`${counted(sender.totals.written, "record")} written${isTyped ? "\n" : "\r"}`);
  const sender: BatchSender = new BatchSender(api, topic, { query, signal: interruption(), onWritten });
  let isComplete = false;
  try {
    // A failed request also ends the input, and is then the error to report.
    const invalid = await addInput(sender, reader, options.file)
      .finally(() => sender.flush())
      .finally(() => showProgress(isTyped ? "" : "\u001b[K"));
    if (invalid !== null) sender.totals.errors.push(invalid);
    isComplete = invalid === null;
  } catch (error) {
    if (error instanceof CommandError) {
      process.exitCode = error.exitCode;
      // The API names its query parameter; the user wrote an option.
      warn(error.message.replace(/^\?(key_)?schema=/, (_, isKey) => (isKey ? "--key-schema " : "--schema ")));
    } else if (!isAbort(error)) throw error;
  }
  const { totals } = sender;
  for (const error of totals.errors) {
    const namesLine = error.message.includes(`line ${error.line} `);
    warn(namesLine ? error.message : `line ${error.line}: ${error.message}`);
  }
  const leftOut = superseded?.count ?? 0;
  const without = leftOut === 0 ? "" : `, without ${leftOut} whose key has a newer record in another partition`;
  const written = `Produced ${counted(totals.written, "record")} to ${topic}${without}`;
  if (!isComplete) {
    process.exitCode ??= EXIT.failed;
    const rejected = totals.rejected > 0 ? `; ${totals.rejected} rejected` : "";
    const unconfirmed =
      totals.unconfirmed > 0 ? `; ${totals.unconfirmed} unconfirmed, which may have been written` : "";
    const rest = totals.last_line === 0 ? "Nothing was sent." : `Nothing after line ${totals.last_line} was sent.`;
    warn(`${written}${rejected}${unconfirmed}. ${rest}`);
  }
  const last_offsets = Object.fromEntries(sender.lastOffsets);
  if (isComplete || options.json)
    await print(
      options,
      { topic, complete: isComplete, ...totals, ...(leftOut > 0 && { superseded: leftOut }), last_offsets },
      `${escapeText(written)}.`,
    );
}

async function isCompacted(api: ClusterApi, topic: string): Promise<boolean> {
  try {
    const { config } = await api.json<{ config?: Record<string, string> }>(
      "GET",
      `/topics/${encodeURIComponent(topic)}`,
    );
    return config?.["cleanup.policy"]?.includes("compact") === true;
  } catch (error) {
    // The write creates a missing topic.
    if (error instanceof CommandError && error.exitCode === EXIT.notFound) return false;
    throw error;
  }
}

/** The schema gives CSV cells their types, so the rows of a topic that has one must reach the server as CSV. */
async function withOwnSchemas(api: ClusterApi, topic: string, options: ProduceOptions): Promise<ProduceOptions> {
  // Without the list, the server still encodes or rejects each row.
  const rows = await api.list<{ subject: string }>("/schema-subjects").catch(() => []);
  const has = (part: string) => rows.some(({ subject }) => subject === `${topic}-${part}`);
  return { ...(has("value") && { schema: "latest" }), ...(has("key") && { keySchema: "latest" }), ...options };
}

function checkOptions({ format = "lines", keySeparator, charset, tombstone, keepPartition }: ProduceOptions): void {
  if (keySeparator === "") throw new CommandError("--key-separator must not be empty.");
  if (format !== "lines" && format !== "bytes" && keySeparator !== undefined)
    throw new CommandError("--key-separator applies only to --format lines and bytes.");
  if ((format === "bytes" || format === "whole") && charset !== undefined)
    throw new CommandError(`--charset does not apply to --format ${format}, which stores bytes unchanged.`);
  if (format === "envelopes" && tombstone)
    throw new CommandError('--tombstone does not apply to envelopes; use "tombstone":true.');
  if (format !== "envelopes" && keepPartition) throw new CommandError("--keep-partition requires --format envelopes.");
}

function checkCsvOptions(options: ProduceOptions): void {
  const { format, separator, headerLine, headerAbsent, types, tombstone, header, schema, keySchema } = options;
  if (format !== "csv") {
    if ((separator ?? headerLine ?? headerAbsent ?? types) === undefined) return;
    throw new CommandError("--separator, --header-line, --header-absent and --types require --format csv.");
  }
  if (tombstone) throw new CommandError("--tombstone does not apply to --format csv.");
  if (header !== undefined && (schema ?? keySchema) !== undefined)
    throw new CommandError("With --format csv, --header cannot be combined with --schema or --key-schema.");
}

const isFile = (file: string | undefined): file is string => file !== undefined && file !== "-";

function openInput(file: string | undefined): Readable {
  const options = { highWaterMark: FILE_CHUNK_BYTES };
  if (isFile(file)) return createReadStream(file, options);
  return fstatSync(0).isFile() ? createReadStream("", { ...options, fd: 0, autoClose: false }) : process.stdin;
}

/** Adds the records up to the first invalid one, whose error it returns. */
async function addInput(sender: BatchSender, reader: InputReader, file?: string): Promise<InputError | null> {
  const add = async (step: Parameters<InputReader["read"]>[0]): Promise<InputError | null> => {
    for (const item of reader.read(step)) {
      if ("message" in item) return item;
      while (!sender.add(item)) await sender.room();
    }
    sender.send();
    return null;
  };

  const source = openInput(file);
  const input = addAbortSignal(sender.stopped, new PassThrough());
  const name = isFile(file) ? file : "standard input";
  source.on("error", (error: Error) => input.destroy(new CommandError(`Cannot read ${name}: ${error.message}`)));
  source.pipe(input);
  try {
    for await (const chunk of isFile(file) ? input : withReleases(input, reader)) {
      const invalid = await add((chunk as Buffer | null) ?? "release");
      if (invalid !== null) return invalid;
    }
    return await add("end");
  } finally {
    source.destroy();
  }
}
