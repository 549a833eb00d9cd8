/** Reads the producer identity from the request headers. */
import type { IncomingHttpHeaders } from "node:http";
import { type Principal, producerOwner } from "@vitrine/core";
import Type from "typebox";
import { producerIdOf, type CallerIdentity } from "@vitrine/kafka-client";
import { rejectParameter } from "../../http/query.ts";

/** For the schemas of the routes that take them. */
export const WriteIdentityHeaders = Type.Object({
  "idempotency-key": Type.Optional(
    Type.String({
      description:
        "identifies the request: a retry with the same key and body writes nothing and returns the same offsets",
    }),
  ),
  "producer-id": Type.Optional(
    Type.String({
      description: "identifies a producer that writes to one partition; requires Producer-Epoch and Producer-Seq",
    }),
  ),
  "producer-epoch": Type.Optional(
    Type.String({
      description: "a number that the producer raises on each restart; requests with an older epoch are rejected",
    }),
  ),
  "producer-seq": Type.Optional(
    Type.String({ description: "sequence number of the body's first record, starting at 0 in each epoch" }),
  ),
});

const NAME_LENGTH_MAX = 255;
const EPOCH_MAX = 32_767;
const SEQUENCE_MAX = 0x7fff_ffff;

/** Returns null if the request has no identity. Rejects an incomplete one with 422. */
export function writeIdentity(headers: IncomingHttpHeaders, principal: Principal): CallerIdentity | null {
  const key = headers["idempotency-key"]?.toString();
  const id = headers["producer-id"]?.toString();
  const epoch = headers["producer-epoch"]?.toString();
  const sequence = headers["producer-seq"]?.toString();
  const given = [id, epoch, sequence].filter((value) => value !== undefined).length;
  if (key === undefined && given === 0) return null;
  if (key !== undefined && given > 0) rejectParameter("Producer-Id", "cannot be combined with Idempotency-Key");
  const owner = producerOwner(principal);
  if (key !== undefined) {
    // The IETF draft requires quotes, but clients often omit them.
    const name = nameOf("Idempotency-Key", key.replace(/^"(.*)"$/, "$1"));
    return { kind: "key", name, producerId: producerIdOf("key", owner, name) };
  }
  if (id === undefined || epoch === undefined || sequence === undefined)
    rejectParameter("Producer-Id", "must be sent together with Producer-Epoch and Producer-Seq");
  const name = nameOf("Producer-Id", id);
  return {
    kind: "producer",
    name,
    producerId: producerIdOf("producer", owner, name),
    epoch: numberOf("Producer-Epoch", epoch, EPOCH_MAX),
    sequence: numberOf("Producer-Seq", sequence, SEQUENCE_MAX),
  };
}

function nameOf(header: string, value: string): string {
  if (value === "" || value.length > NAME_LENGTH_MAX)
    rejectParameter(header, `must have 1 to ${NAME_LENGTH_MAX} characters`);
  return value;
}

function numberOf(header: string, value: string, max: number): number {
  if (!/^\d{1,10}$/.test(value) || Number(value) > max) rejectParameter(header, `must be a number from 0 to ${max}`);
  return Number(value);
}
