/** Transfers a message between nodes by deep copy or through the real codec. Nodes never share references. */
import {
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  newestVersion,
  PEER_ADVERTISED,
} from "@vitrine/protocol";

export interface Carrier {
  request(apiKey: number, apiVersion: number, body: unknown): unknown;
  response(apiKey: number, apiVersion: number, body: unknown): unknown;
}

/** Resolves -1 to the newest version. */
export function wireVersion(apiKey: number, apiVersion: number): number {
  return apiVersion >= 0 ? apiVersion : (newestVersion(PEER_ADVERTISED, apiKey) ?? 0);
}

/** A deep copy, which is cheaper than encoding. Most seeds use it. */
export const COPYING: Carrier = {
  request: (_apiKey, _apiVersion, body) => copy(body),
  response: (_apiKey, _apiVersion, body) => copy(body),
};

/** Every message becomes a frame of Kafka's protocol and is parsed again. */
export const ENCODING: Carrier = {
  request(apiKey, apiVersion, body) {
    const version = wireVersion(apiKey, apiVersion);
    const frame = encodeRequest({ apiKey, apiVersion: version, correlationId: 1, clientId: "sim" }, body);
    return decodeRequest(frame.subarray(4)).body;
  },
  response(apiKey, apiVersion, body) {
    const version = wireVersion(apiKey, apiVersion);
    return decodeResponse(apiKey, version, encodeResponse(apiKey, version, 1, body).subarray(4)).body;
  },
};

function copy(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  // Not `slice`, which shares the memory of a Buffer.
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (Array.isArray(value)) return value.map((item) => copy(item));
  const copied = { ...value };
  for (const key in copied) {
    const item: unknown = Reflect.get(copied, key);
    if (typeof item === "object" && item !== null) Reflect.set(copied, key, copy(item));
  }
  return copied;
}
