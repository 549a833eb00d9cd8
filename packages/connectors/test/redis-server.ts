/** A server on loopback that speaks RESP2 and has transactions. The test supplies every other command. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

/** Strings are Latin-1, so that each character is one byte. */
export type Reply = string | number | null | Error | readonly Reply[];

function encode(reply: Reply): string {
  if (reply === null) return "*-1\r\n";
  if (reply instanceof Error) return `-${reply.message}\r\n`;
  if (typeof reply === "number") return `:${reply}\r\n`;
  if (typeof reply === "string") return `$${reply.length}\r\n${reply}\r\n`;
  return `*${reply.length}\r\n${reply.map(encode).join("")}`;
}

export async function startRedisServer(run: (command: readonly string[]) => Reply) {
  const server = createServer({ noDelay: true }, (socket) => {
    let received = "";
    let queued: string[][] | null = null;
    const reply = (command: string[]): Reply => {
      if (command[0] === "CLIENT") return "OK";
      if (command[0] === "EXEC") {
        const replies = queued!.map(run);
        queued = null;
        return replies;
      }
      if (command[0] === "MULTI") queued = [];
      else if (queued === null) return run(command);
      else queued.push(command);
      return "OK";
    };
    socket.on("error", () => undefined);
    socket.setEncoding("latin1").on("data", (chunk: string) => {
      // The tests send no argument with a line break.
      const lines = (received + chunk).split("\r\n");
      while (lines.length > 1 + 2 * Number(lines[0]!.slice(1))) {
        const [, ...parts] = lines.splice(0, 1 + 2 * Number(lines[0]!.slice(1)));
        socket.write(encode(reply(parts.filter((_part, at) => at % 2 === 1))), "latin1");
      }
      received = lines.join("\r\n");
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { port: (server.address() as AddressInfo).port, [Symbol.dispose]: () => void server.close() };
}
