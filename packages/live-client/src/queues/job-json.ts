/** Converts between the API's JSON and the public types. */
import type * as api from "@vitrine/api";
import { parseValue } from "@vitrine/api";
import { definedFields } from "../defined-fields.ts";
import { itemSlices, memberSlices } from "../json-slices.ts";
import { storedJson } from "../stored-json.ts";
import type { Acknowledgement, Job } from "./queue-types.ts";

export interface Received<Value> {
  readonly jobs: readonly Job<Value>[];
  /** The server had locked the jobs in advance, so the response did not wait for earlier accepts (WK15). */
  readonly isReserved?: boolean;
}

export function parseReceived<Value>(response: string): Received<Value> {
  const members = memberSlices(response, 0);
  const jobs = members.get("jobs");
  if (jobs === undefined)
    throw new Error("the response has no jobs field; another service may be listening at this URL");
  return { jobs: itemSlices(jobs, 0).map(parseJob<Value>), isReserved: members.get("reserved") === "true" };
}

function parseJob<Value>(json: string): Job<Value> {
  const job = JSON.parse(json) as api.Job;
  const { topic, partition, offset, receipt, value, encoding = "json" } = job;
  const text = encoding === "json" ? storedJson(memberSlices(json, 0), "value") : (value as string);
  return {
    topic,
    partition,
    offset,
    timestampMs: job.timestamp,
    key: job.key_b64 ?? job.key ?? null,
    keyBase64: job.key_b64 !== undefined,
    headers: job.headers as Job["headers"],
    value: (encoding === "json" ? parseValue(text) : value) as Value,
    text: job.tombstone === true ? null : text,
    encoding,
    receipt,
    deliveryCount: job.delivery_count,
    lockMs: job.lock_ms,
    ...definedFields({ schemaError: job.schema_fault, runsAlone: job.alone }),
  };
}

/** The same for every delivery of a job. The timestamp distinguishes the records of a recreated topic. */
export function jobKey({ topic, partition, offset, timestampMs }: Job): string {
  return `${topic} ${partition} ${offset} ${timestampMs}`;
}

/** Unknown fields are passed on, so that the server rejects them. */
export function wireAcknowledgement({
  delayMs,
  lockMs,
  ...rest
}: Acknowledgement & { readonly delayMs?: number; readonly lockMs?: number }): api.Acknowledgement {
  return { ...rest, ...definedFields({ delay_ms: delayMs, lock_ms: lockMs }) };
}
