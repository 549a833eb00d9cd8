/**
 * The least that Fastify, better-sqlite3 and ws can do for a durable record: one INSERT, one commit per turn of the
 * event loop, and one frame. Arguments: the port and the database file.
 */
import websocket from "@fastify/websocket";
import Database from "better-sqlite3";
import fastify from "fastify";
import type { WebSocket } from "ws";

interface Write {
  readonly value: Buffer;
  acknowledge(offset: number): void;
}

const [port, file] = process.argv.slice(2);
const database = new Database(file!);
database.exec("PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; CREATE TABLE log(id INTEGER PRIMARY KEY, ts, value)");
const insert = database.prepare("INSERT INTO log(ts, value) VALUES (?, ?)");
const commit = database.transaction((writes: readonly Write[]) =>
  writes.map(({ value }) => Number(insert.run(Date.now(), value).lastInsertRowid)),
);
const subscribers = new Set<WebSocket>();
const waiting: Write[] = [];

function write(value: Buffer, acknowledge: Write["acknowledge"]): void {
  if (waiting.push({ value, acknowledge }) === 1) setImmediate(flush);
}

function flush(): void {
  const writes = waiting.splice(0);
  const offsets = commit(writes);
  for (const socket of subscribers)
    socket.send(JSON.stringify(writes.map(({ value }, index) => ({ offset: offsets[index], value: String(value) }))));
  for (const [index, each] of writes.entries()) each.acknowledge(offsets[index]!);
}

const app = fastify();
app.addContentTypeParser("*", { parseAs: "buffer" }, (_request, body, done) => done(null, body));
await app.register(websocket);
app.get("/subscribe", { websocket: true }, (socket) => {
  subscribers.add(socket.on("close", () => subscribers.delete(socket)));
});
app.get("/produce", { websocket: true }, (socket) => {
  socket.on("message", (value: Buffer) => write(value, (offset) => socket.send(String(offset))));
});
app.post<{ Body: Buffer }>("/values", (request, reply) => {
  write(request.body, (offset) => void reply.code(201).send({ offset }));
});
await app.listen({ host: "127.0.0.1", port: Number(port) });
