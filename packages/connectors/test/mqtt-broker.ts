/** A minimal MQTT broker on loopback. It accepts every connection, and the test controls what it sends. */
import { once } from "node:events";
import { type AddressInfo, type Socket, createServer } from "node:net";
import { type Packet, generate, parser } from "mqtt-packet";

export interface TestBroker extends AsyncDisposable {
  readonly url: string;
}

export async function startBroker(
  onPacket: (packet: Packet, send: (response: Packet) => void) => void,
  closed: () => void = () => undefined,
  { sessionPresent = false } = {},
): Promise<TestBroker> {
  const server = createServer({ noDelay: true }, (socket: Socket) => {
    const send = (packet: Packet) => void socket.write(generate(packet));
    const reader = parser({ protocolVersion: 4 });
    reader.on("packet", (packet) => {
      if (packet.cmd === "connect") send({ cmd: "connack", returnCode: 0, sessionPresent });
      onPacket(packet, send);
    });
    socket.on("data", (chunk: Buffer) => void reader.parse(chunk));
    socket.on("close", closed);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]: async () => void server.close(),
  };
}
