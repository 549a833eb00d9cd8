/**
 * Well-formed client requests with arbitrary contents: each gets a response or closes its connection, and no broker
 * stops.
 */
import { seededRandom, type Random, type Uuid } from "@vitrine/core";
import { CLIENT_ADVERTISED, decodeRequest, encodeRequest, encodeResponse } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { structOf } from "../../protocol/generate/shape.ts";
import { APIS } from "../../protocol/messages/index.ts";
import { isPrimitive, type FieldTable, type MessageTable } from "../../protocol/messages/notation.ts";
import { below, sampleMessage } from "../../protocol/test/sample.ts";
import { createTopic, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";

/** The number of requests per API key. They are deterministic. */
const ROUNDS = 20;

interface Known {
  readonly names: readonly string[];
  readonly id: Uuid;
}

/** Replaces many random names and ids with existing ones, so that requests pass the initial validation. */
function withKnownNames(message: MessageTable, version: number, known: Known, random: Random): object {
  const value = (field: FieldTable, drawn: unknown): unknown => {
    if (Array.isArray(drawn)) return drawn.map((item) => value(field, item));
    if (!isPrimitive(field.type) && drawn !== null)
      return struct(structOf(message, field.type).fields, drawn as object);
    if (below(random, 3) === 0) return drawn;
    if (field.type === "uuid") return known.id;
    if (typeof drawn === "string") return known.names[below(random, known.names.length)]!;
    return typeof drawn === "number" ? below(random, 6) - 1 : drawn;
  };
  const struct = (fields: readonly FieldTable[], drawn: object): object => {
    const entries = fields.map((field): [string, unknown] => {
      const item = Object.entries(drawn).find(([name]) => name === field.name)![1] as unknown;
      const isThere = version >= field.versions.min && version <= field.versions.max;
      return [field.name, isThere ? value(field, item) : item];
    });
    return Object.fromEntries(entries);
  };
  return struct(message.fields, sampleMessage(message, version, random) as object);
}

test("random client requests cause no internal error, and immediate responses can be encoded (B55 B56 B58)", () => {
  const cluster = new SmallCluster();
  createTopic(cluster, "constructor", 2);
  const { memberId } = new GroupClient(cluster, "toString").alone();
  const { id } = cluster.broker(1).image.topicsByName.get("constructor")!;
  const names = ["constructor", "toString", "__proto__", "consumer", "range", "retention.ms", "client-id", "1", ""];
  const known = { names: [...names, memberId], id };
  const random = seededRandom(7);
  for (let round = 0; round < ROUNDS; round++)
    for (const [apiKey, { min, max }] of CLIENT_ADVERTISED) {
      // Older Produce versions are advertised for old clients, but the listener rejects them.
      const apiVersion = Math.max(apiKey === 0 ? 3 : 0, min + below(random, max - min + 1));
      const { request } = APIS.find((api) => api.key === apiKey)!;
      const requested = withKnownNames(request, apiVersion, known, random);
      const header = { apiKey, apiVersion, correlationId: 1, clientId: "__proto__" };
      const { body } = decodeRequest(encodeRequest(header, requested).subarray(4));
      const response = cluster.send<object>(1 + below(random, 3), apiKey, body, apiVersion);
      cluster.pass(5);
      if (response.body !== null && response.body !== "close") encodeResponse(apiKey, apiVersion, 1, response.body);
    }
  for (const { broker } of cluster.nodes.values()) expect([...broker.errors.counts]).toEqual([]);
});
