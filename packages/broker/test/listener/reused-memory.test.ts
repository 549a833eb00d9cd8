/** The memory of a fetch response is released only when the socket has no further use for it (L100). */
import { setImmediate } from "node:timers/promises";
import { ReloadingTls } from "@vitrine/security/certificates";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { attachHolds, MemoryHolds, registerMemory, ZERO_UUID } from "@vitrine/core";
import { ApiKey, newFetchRequest, newFetchResponse, newFetchResponsePartitionData } from "@vitrine/protocol";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { clientSecurity } from "../../src/listener/index.ts";
import { SaslPeer } from "./sasl-peer.ts";
import { Inbox, Opened } from "./support.ts";

/** More than the socket buffers of both sides hold. */
const RECORDS_BYTES = 24 * 1024 * 1024;
const opened = new Opened();
afterEach(() => opened.close());

async function tlsSetUp() {
  const authority = await createAuthority("CA");
  const { key, certificate } = await issueCertificate(authority, { commonName: "node-1", hosts: ["127.0.0.1"] });
  const settings = new Map([
    ["ssl.keystore.key", key],
    ["ssl.keystore.certificate.chain", certificate],
  ]);
  const source = new ReloadingTls({ name: "test", settings: (name) => settings.get(name), logger: () => {} });
  onTestFinished(() => source.close());
  const security = clientSecurity({ tls: { source, clientAuth: "none" }, mapping: () => null });
  return { listener: { security }, client: { ca: authority.certificate } };
}

/** Responds to a client that has stopped reading. The records are overwritten as soon as they are released. */
async function stalledFetch(usesTls: boolean) {
  const tls = usesTls ? await tlsSetUp() : null;
  const handler = new Inbox();
  const { port } = await opened.listen({ handler, ...tls?.listener });
  const peer = new SaslPeer(port, tls?.client);
  onTestFinished(() => void peer.socket.destroy());
  const response = peer.request(ApiKey.Fetch, 12, newFetchRequest());
  const [seen] = await handler.count(1);
  peer.socket.pause();
  const records = new Uint8Array(RECORDS_BYTES).fill(7);
  const released = Promise.withResolvers<void>();
  registerMemory(records.buffer, () => {
    records.fill(0);
    released.resolve();
  });
  const holds = new MemoryHolds();
  holds.add(records.buffer);
  const partitions = [newFetchResponsePartitionData({ records })];
  const body = newFetchResponse({ responses: [{ topic: "t", topicId: ZERO_UUID, partitions }] });
  attachHolds(body, holds);
  seen!.reply(body);
  await setImmediate();
  return { peer, response, released: released.promise };
}

test.each([false, true])(
  "L100 a slow reader receives intact records, which are then released (TLS: %s)",
  async (usesTls) => {
    const { peer, response, released } = await stalledFetch(usesTls);
    peer.socket.resume();
    const records = (await response)!.responses[0]!.partitions[0]!.records!;
    expect([records.length, records.includes(0)]).toEqual([RECORDS_BYTES, false]);
    await released;
  },
);
