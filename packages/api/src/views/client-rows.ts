/** Rows of the view `clients`, and the producers in the `info` of `partition:NAME/N`. */
import type { ErrorCount } from "@vitrine/core";
import { columns } from "./columns.ts";

/** A row of `clients`: one connection to the client listener of a broker. */
export interface ClientFields {
  /** `broker/connection`. */
  readonly id: string;
  /** `client.id`, or "" before the first request. */
  readonly client_id: string;
  /** The software name and version from ApiVersions (KIP-511). Null for older clients. */
  readonly software: string | null;
  readonly software_version: string | null;
  /** The client's host:port. */
  readonly remote: string;
  readonly broker: number;
  readonly since: number;
  /** The time and API name of the last request. Null before the first. */
  readonly last_request: number | null;
  readonly last_api: string | null;
  /** Requests since it connected. */
  readonly requests: number;
  /** Per second. */
  readonly request_rate: number;
  readonly in_bytes: number;
  readonly out_bytes: number;
  readonly principal: string;
  /** Why its last request or connection was rejected, or null if none was. */
  readonly refusal: string | null;
}

export const clientColumns = columns<ClientFields>()([
  "id",
  "client_id",
  "software",
  "software_version",
  "remote",
  "broker",
  "since",
  "last_request",
  "last_api",
  "requests",
  "request_rate",
  "in_bytes",
  "out_bytes",
  "principal",
  "refusal",
]);

/** A row of `client-errors`: how often one server has returned one error to a client, for one request and resource. */
export interface ClientErrorFields extends Omit<ErrorCount, "serial"> {
  /** `broker/via/serial/resource_type/resource`. */
  readonly id: string;
  /** Null for a gateway and its services. */
  readonly broker: number | null;
  readonly via: "kafka" | "http" | "schema_registry" | "connect" | "ksql";
}

export const clientErrorColumns = columns<ClientErrorFields>()([
  "id",
  "broker",
  "via",
  "client_id",
  "principal",
  "host",
  "request",
  "error",
  "category",
  "resource_type",
  "resource",
  "message",
  "count",
  "last_ts",
  "series_ts",
  "repeats",
]);

/** The resource in the key of a `client-errors` row, as ACLs name it. Null for the cluster. */
export function resourceOfError(id: string): readonly ["topic" | "group" | "transaction" | "subject", string] | null {
  const [type, ...name] = id.split("/").slice(3) as [ErrorCount["resource_type"], ...string[]];
  return type === "cluster" ? null : [type === "queue" ? "group" : type, name.join("/")];
}

/** A row of `client-metrics:ID`: a metric that a client with this id pushed to a broker (KIP-714). */
export interface ClientMetricFields {
  /** `broker/instance/metric attributes`. */
  readonly id: string;
  readonly client_id: string;
  /** The client's address, without the port. */
  readonly host: string;
  readonly broker: number;
  /** Time of its last report. */
  readonly pushed: number;
  /** The client's metric name, such as `org.apache.kafka.consumer.poll.idle.ratio.avg`. */
  readonly metric: string;
  /** For example `partition=0,topic=orders`. May be empty. */
  readonly attributes: string;
  readonly kind: "sum" | "gauge";
  /** For a sum, the total since the first report to this broker. For a gauge, the last value. */
  readonly total: number;
  /** Recent reports, oldest first: the rate per second for a sum, the value for a gauge. */
  readonly points: readonly number[];
  /** The client instance id, which distinguishes clients with the same `client.id`. */
  readonly instance: string;
  /** `remote` of the connection that sent the last report. */
  readonly remote: string;
}

export const clientMetricColumns = columns<ClientMetricFields>()([
  "id",
  "client_id",
  "host",
  "broker",
  "pushed",
  "metric",
  "attributes",
  "kind",
  "total",
  "points",
  "instance",
  "remote",
]);

/** The maximum number of connections that a broker reports, most recently active first. The rest are only counted. */
export const CLIENTS_SHOWN = 1_000;

/** `info` of `clients`. */
export interface ClientsViewInfo {
  /** The number of connections omitted from the rows, over all brokers. */
  readonly omitted: number;
}

/** The state of an idempotent producer at a partition leader. */
export interface ProducerFields {
  readonly topic: string;
  readonly p: number;
  readonly producer_id: number;
  readonly epoch: number;
  /** The sequence number and offset of its last record, or -1 if only a transaction marker is known. */
  readonly last_sequence: number;
  readonly last_offset: number;
  /** The timestamp of its last batch. */
  readonly last_ts: number;
  /** The leader epoch in which this was reported. */
  readonly leader_epoch: number;
}

export const producerColumns = columns<ProducerFields>()([
  "topic",
  "p",
  "producer_id",
  "epoch",
  "last_sequence",
  "last_offset",
  "last_ts",
  "leader_epoch",
]);

/** The maximum number of producers reported per partition. A broker with thousands reports as few as five. */
export const PRODUCERS_SHOWN = 100;
