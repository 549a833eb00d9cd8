/**
 * Decodes the payload of PushTelemetry (KIP-714): OpenTelemetry's MetricsData protobuf (metrics.proto v1), compressed
 * like a record batch.
 */
import { PbfReader } from "pbf";
import { ProtocolError } from "./protocol-error.ts";
import { compressionOf, decompress } from "./records/compression.ts";

/** One data point of a client. */
export interface ClientMetric {
  readonly name: string;
  /** Sorted by name, such as `partition=0,topic=orders`; empty if there are none. */
  readonly attributes: string;
  /**
   * "sum": the increase since the last report, if the client honours the requested temporality. "gauge": the current
   * value.
   */
  readonly kind: "sum" | "gauge";
  readonly value: number;
}

/** Further data points in a report are skipped, which bounds the decoding time. */
const POINTS_MAX = 10_000;

/**
 * Decodes a report. Histograms and other types that no Kafka client sends are skipped. Throws ProtocolError if it is
 * corrupt or decompresses to more than `maxBytes`.
 */
export function readClientMetrics(bytes: Uint8Array, compressionType: number, maxBytes: number): ClientMetric[] {
  const compression = compressionOf(compressionType);
  if (compression === null) throw new ProtocolError(`unknown compression type ${compressionType}`);
  const data = decompress(compression, bytes, maxBytes);
  const report: Report = { metrics: [], pointsLeft: POINTS_MAX };
  const pbf = new PbfReader(data);
  try {
    pbf.readFields(resourceMetrics, report);
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    throw new ProtocolError(`the metrics cannot be read: ${message}`, "INVALID_RECORD");
  }
  // The reader silently accepts a truncated string, so check its final position.
  if (pbf.pos !== data.length)
    throw new ProtocolError("the metrics cannot be read: the payload is truncated", "INVALID_RECORD");
  return report.metrics;
}

interface Report {
  readonly metrics: ClientMetric[];
  pointsLeft: number;
}

// MetricsData, ResourceMetrics and ScopeMetrics are nested lists.

function resourceMetrics(tag: number, report: Report, pbf: PbfReader): void {
  if (tag === 1) pbf.readMessage(scopeMetrics, report);
}

function scopeMetrics(tag: number, report: Report, pbf: PbfReader): void {
  if (tag === 2) pbf.readMessage(metricList, report);
}

function metricList(tag: number, report: Report, pbf: PbfReader): void {
  if (tag !== 2 || report.pointsLeft <= 0) return;
  const metric: Metric = { name: "", kind: "gauge", points: [] };
  pbf.readMessage(readMetric, metric);
  report.pointsLeft -= Math.max(1, metric.points.length);
  const { name, kind } = metric;
  for (const { attributes, value } of metric.points)
    if (Number.isFinite(value)) report.metrics.push({ name, kind, value, attributes: attributes.toSorted().join(",") });
}

interface Point {
  readonly attributes: string[];
  value: number;
}

interface Metric {
  name: string;
  kind: ClientMetric["kind"];
  readonly points: Point[];
}

function readMetric(tag: number, metric: Metric, pbf: PbfReader): void {
  if (tag === 1) metric.name = pbf.readString();
  else if (tag === 5 || tag === 7) {
    metric.kind = tag === 5 ? "gauge" : "sum";
    pbf.readMessage(readPoints, metric.points);
  }
}

function readPoints(tag: number, points: Point[], pbf: PbfReader): void {
  if (tag === 1 && points.length < POINTS_MAX)
    points.push(pbf.readMessage(readPoint, { attributes: [], value: Number.NaN }));
}

function readPoint(tag: number, point: Point, pbf: PbfReader): void {
  if (tag === 4) point.value = pbf.readDouble();
  else if (tag === 6) point.value = pbf.readSFixed64();
  else if (tag === 7) {
    const { key, value } = pbf.readMessage(readKeyValue, { key: "", value: "" });
    point.attributes.push(`${key}=${value}`);
  }
}

function readKeyValue(tag: number, pair: { key: string; value: string }, pbf: PbfReader): void {
  if (tag === 1) pair.key = pbf.readString();
  else if (tag === 2) pbf.readMessage(readValue, pair);
}

function readValue(tag: number, pair: { value: string }, pbf: PbfReader): void {
  if (tag === 1) pair.value = pbf.readString();
  else if (tag === 2) pair.value = String(pbf.readBoolean());
  else if (tag === 3) pair.value = String(pbf.readVarint(true));
  else if (tag === 4) pair.value = String(pbf.readDouble());
}
