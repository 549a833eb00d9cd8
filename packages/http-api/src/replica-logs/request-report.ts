/**
 * Requests a broker's report on its HTTP port. The Kafka protocol would not do: on a secured cluster this process
 * reaches brokers through their peer listeners, which an isolation silences, and the isolated broker matters most.
 */
import { get as httpGet, type IncomingMessage } from "node:http";
import { get as httpsGet } from "node:https";
import { json } from "node:stream/consumers";
import type { BrokerInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import type { BrokerReport } from "@vitrine/operations";
import type { NodeCalls } from "../accounts/api-security.ts";
import type { ReplicaLogsQuery } from "./report-query.ts";

const TIMEOUT_MS = 5_000;

/** "unsupported": the broker has no HTTP listener, or rejects the request. Null: it does not respond. */
export async function requestReport(
  calls: NodeCalls | undefined,
  { host, httpHost = host, httpPort }: BrokerInfo,
  topic: TopicInfo,
  query: ReplicaLogsQuery,
): Promise<BrokerReport | "unsupported" | null> {
  if (httpPort === 0) return "unsupported";
  const parameters = new URLSearchParams(
    Object.entries(query).map(([name, value]): [string, string] => [name, String(value)]),
  );
  const options = {
    hostname: httpHost,
    port: httpPort,
    path: `/replica-reports/${encodeURIComponent(topic.topicId)}?${parameters.toString()}`,
    // As the node, because an isolated broker does not know the users, tokens and ACLs that were added since.
    headers: calls ? { authorization: calls.authorization() } : {},
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing = calls?.isHttps ? httpsGet({ ...options, ...calls.tlsOptions() }) : httpGet(options);
      outgoing.once("response", resolve).on("error", reject);
    });
    if (response.statusCode === 200) return (await json(response)) as BrokerReport;
    response.resume();
    return "unsupported";
  } catch {
    return null;
  }
}
