/** `vitrine topics wait` and `vitrine groups wait`. The cluster does the waiting, and explains a timeout. */
import { type ClusterApi, groupPath, hasStatus, topicPath } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { parseReply } from "./consume/consumed-record.ts";
import { printedFormat, RecordPrinter } from "./consume/record-printer.ts";
import { type CommonOptions, interruption, print, warn } from "./run-command.ts";

interface WaitOptions extends CommonOptions {
  readonly timeout: number;
}

interface RecordsOptions extends WaitOptions {
  readonly count: number;
  readonly filter?: string;
  readonly decode?: boolean;
}

/** The cluster's last check may itself wait for a broker. */
const RESPONSE_MS = 40_000;

export async function waitForRecords(
  api: ClusterApi,
  topic: string,
  { count, filter, timeout, ...format }: RecordsOptions,
): Promise<void> {
  const printed = printedFormat(format);
  const query = { count, filter, wait: `${timeout}ms`, value_format: printed === "json" ? "base64" : printed };
  const text = await api
    .text("GET", `${topicPath(topic)}/contents`, { query, timeoutMs: timeout + RESPONSE_MS })
    .catch((error: unknown) => {
      if (!hasStatus(error, 409)) throw error;
      // An error is printed as one line, and this one lists the records that did arrive.
      for (const line of error.problem.detail.split("\n")) warn(line);
      throw new CommandError(`the wait timed out after ${timeout} ms`);
    });
  if (api.warning) warn(api.warning);
  await new RecordPrinter(api, topic, format, interruption()).print(parseReply(text).records);
}

export async function waitForGroup(
  api: ClusterApi,
  group: string,
  options: WaitOptions & { readonly until: string; readonly topic?: readonly string[] },
): Promise<void> {
  const query = { topics: options.topic?.join(), wait: `${options.timeout}ms` };
  await api.text("GET", `${groupPath(group)}/${options.until}`, { query, timeoutMs: options.timeout + RESPONSE_MS });
  if (api.warning) warn(api.warning);
  await print(options, { group }, `Group ${group} ${options.until === "ready" ? "is ready" : "has caught up"}.`);
}
