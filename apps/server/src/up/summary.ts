/** The start-up summary of `vitrine up` and `vitrine attach`. No I/O. */
import type { AttachedReport, ReadyReport } from "./ready-file.ts";
import { clientLines, curlCommand, shellPath, signInLine } from "../secure/secure-summary.ts";
import { availableServices, type ServiceAddresses } from "../services/services.ts";

export interface Summary {
  readonly ready: ReadyReport;
  /** One-time ticket for the console URL. */
  readonly ticket: string;
  readonly dataDir: string;
  /** The data is deleted on exit. */
  readonly ephemeral: boolean;
  readonly startedInMs: number;
  readonly consoleState: "ready" | "building" | "missing";
  /** Whether there are processes to kill. */
  readonly hasProcessControl: boolean;
  /** The administrator's password was generated for this start. Absent on an unsecured cluster. */
  readonly isNewPassword?: boolean;
  /** Replaces the default hint to press Ctrl-C. */
  readonly howToStop?: string;
}

/** The data for the start-up summary of `vitrine attach`. */
export interface AttachedSummary {
  readonly ready: AttachedReport;
  readonly startedInMs: number;
  readonly consoleState: Summary["consoleState"];
}

/** Text styles, used only on a terminal. */
export interface Paint {
  bold(text: string): string;
  dim(text: string): string;
  red(text: string): string;
  green(text: string): string;
}

export const PLAIN: Paint = { bold: (text) => text, dim: (text) => text, red: (text) => text, green: (text) => text };

export const COLOURED: Paint = {
  bold: (text) => `\u001b[1m${text}\u001b[22m`,
  dim: (text) => `\u001b[2m${text}\u001b[22m`,
  red: (text) => `\u001b[31m${text}\u001b[39m`,
  green: (text) => `\u001b[32m${text}\u001b[39m`,
};

export function consoleUrl(gateway: string, ticket: string): string {
  return `${gateway}/?ticket=${ticket}`;
}

/** A secured cluster's ticket signs in the administrator, so it must not reach a log. */
export function printedConsoleUrl({ gateway, security }: ReadyReport, ticket: string, isTerminal = false): string {
  return security === undefined || isTerminal ? consoleUrl(gateway, ticket) : `${gateway}/`;
}

/** A new password is shown only on a terminal, because other output ends up in logs. */
export function summaryText(summary: Summary, paint: Paint, isTerminal = false): string {
  const { gateway, token, brokers, security } = summary.ready;
  const curl = security ? curlCommand(security) : "curl";
  // The administrator may control processes, so a secured cluster does not print its token.
  const authorization = security ? "" : ` -H 'Authorization: Bearer ${token}'`;
  const { hasProcessControl, howToStop = "Press Ctrl-C to stop." } = summary;
  const link = printedConsoleUrl(summary.ready, summary.ticket, isTerminal);
  const lines = [
    `${paint.green("Ready")} after ${(summary.startedInMs / 1000).toFixed(2)} s. ${whereData(summary)} ${howToStop}`,
    "",
    `  Console    ${paint.bold(link)}${consoleNote(summary.consoleState)}`,
    ...kafkaLines(brokers),
    ...serviceLines(summary.ready),
    ...(security ? [`  Sign in    ${signInLine(security, isTerminal && summary.isNewPassword === true)}`] : []),
    ...((hasProcessControl || summary.ephemeral) && !security
      ? [`  Token      ${token}  ${paint.dim("(process control with curl)")}`]
      : []),
    "",
    "  Try:",
    `    ${curl} -d 'hello' ${gateway}/topics/orders/values`,
    `    ${curl} '${gateway}/topics/orders/records?offset=earliest'`,
    ...(hasProcessControl
      ? [`    ${curl} -X POST${authorization} ${gateway}/brokers/${brokers.at(-1)?.id ?? 1}/kill`]
      : []),
    ...(!hasProcessControl && summary.ephemeral ? [`    ${curl} -X POST ${gateway}/v1/reset`] : []),
    ...(security ? clientLines(security, brokers[0]!.kafka) : []),
    "",
  ];
  return lines.join("\n");
}

export function attachedText({ ready, startedInMs, consoleState }: AttachedSummary, paint: Paint): string {
  const { gateway, cluster_id, brokers, clusters = [], read_only: isReadOnly = false } = ready;
  const { security } = ready;
  const curl = security ? `curl --cacert ${shellPath(security.ca_file)} -u USER` : "curl";
  // Without a configured user, nothing is known until a user signs in.
  const isKnown = cluster_id !== "";
  const size = `${brokers.length} ${brokers.length === 1 ? "broker" : "brokers"}`;
  const one = isKnown ? `the cluster ${cluster_id} with ${size}` : "the cluster";
  const isOne = clusters.length < 2;
  const width = Math.max(9, ...clusters.map(({ name }) => name.length));
  return [
    `${paint.green(isReadOnly ? "Attached read-only" : "Attached")} to ${isOne ? one : `${clusters.length} clusters`} after ` +
      `${(startedInMs / 1000).toFixed(2)} s. Press Ctrl-C to detach; ` +
      `${isOne ? "the cluster keeps" : "the clusters keep"} running.`,
    "",
    `  ${"Console".padEnd(width)}  ${paint.bold(gateway)}${consoleNote(consoleState)}`,
    ...(isOne
      ? [
          `  ${"Kafka".padEnd(width)}  ${brokers.map((broker) => broker.kafka).join(",") || "contacted at the first sign-in"}`,
        ]
      : clusters.map(
          ({ name, url, reason }) =>
            `  ${name.padEnd(width)}  ${url}${reason === null ? "" : `  ${paint.red("down:")} ${reason}`}`,
        )),
    ...serviceLines(ready, width),
    ...(security ? [`  ${"Sign in".padEnd(width)}  with your own Kafka user name and password`] : []),
    "",
    "  Try:",
    `    ${curl} ${gateway}/topics`,
    isReadOnly ? `    ${curl} ${gateway}/groups` : `    ${curl} -d 'hello' ${gateway}/topics/orders/values`,
    `    ${curl} '${gateway}/topics/orders/records?offset=earliest'`,
    "",
  ].join("\n");
}

/** One line for each service whose port is open. */
export function serviceLines(addresses: ServiceAddresses, width = 9): string[] {
  return availableServices(addresses).map(({ label, url }) => `  ${label.padEnd(width)}  ${url}`);
}

/** One line per client listener, with the bootstrap servers for its clients. */
function kafkaLines(brokers: ReadyReport["brokers"]): readonly string[] {
  const listeners = brokers[0]?.listeners;
  if (listeners === undefined) return [`  Kafka      ${brokers.map((broker) => broker.kafka).join(",")}`];
  return listeners.map(({ name }, index) => {
    const addresses = (kind: "bound" | "advertised") => brokers.map((one) => one.listeners?.[index]?.[kind]).join(",");
    return `  Kafka      ${addresses("advertised")}  (listener ${name}, bound to ${addresses("bound")})`;
  });
}

function whereData({ dataDir, ephemeral }: Summary): string {
  return ephemeral ? `Data is stored in ${dataDir} and deleted on exit.` : `Data is stored in ${dataDir}.`;
}

function consoleNote(state: Summary["consoleState"]): string {
  switch (state) {
    case "ready":
      return "";
    case "building":
      return "  (building; this takes a few seconds)";
    case "missing":
      return "  (not built; see above)";
  }
}
