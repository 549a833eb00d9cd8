/** The least that a Node server can do for a broadcast: it relays each message to all other sockets. */
import { WebSocketServer } from "ws";

const server = new WebSocketServer({ host: "127.0.0.1", port: Number(process.argv[2]) });
server.on("connection", (sender) => {
  sender.on("error", () => sender.terminate());
  sender.on("message", (message) => {
    for (const socket of server.clients) if (socket !== sender) socket.send(message, { binary: false });
  });
});
