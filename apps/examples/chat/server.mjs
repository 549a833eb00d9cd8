// The chat's backend. It signs users in, invites them to rooms, and gives each page a token for its user's rooms.
// Messages never pass through it. See /docs/messaging#example-applications for how to run it.
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

const { B = "https://127.0.0.1:8080", PAGE_B = B, PORT = 5173, PAGE_SCRIPT = "chat.js" } = process.env;
const { VITRINE_USER, VITRINE_PASSWORD } = process.env;
const NAME = /^[\w-]{1,30}$/;

async function vitrine(path, body) {
  const response = await fetch(B + path, {
    headers: { authorization: `Basic ${Buffer.from(`${VITRINE_USER}:${VITRINE_PASSWORD}`).toString("base64")}` },
    ...(body && { method: "POST", body: JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** The invitations are the only state: a user is in the rooms that its key has. A token takes up to 100 keys. */
async function roomsOf(user) {
  const { records } = await vitrine(`/topics/chat-invitations/records?key=${user}&limit=100`);
  return records.map(({ value }) => value);
}

async function token(user) {
  const rooms = (await roomsOf(user)).map(({ id }) => id);
  const grants = [{ topics: ["chat-invitations"], keys: [user] }];
  if (rooms.length > 0) grants.push({ topics: ["chat-messages"], operations: ["READ", "WRITE"], keys: rooms });
  return { ...(await vitrine("/page-tokens", { subject: user, grants })), user };
}

async function invite(user, room) {
  if (!(await roomsOf(user)).some(({ id }) => id === room.id))
    await vitrine("/topics/chat-invitations/records", { key: user, value: room });
  return room;
}

/** Returns the response's JSON, or undefined if the request is not allowed. */
async function act(request, response) {
  const { pathname, searchParams } = new URL(request.url, "http://localhost");
  const name = searchParams.get("name") ?? "";
  // This example believes any name. A real backend takes the user from its own sign-in.
  const [, user] = /\bchat_user=([\w-]+)/.exec(request.headers.cookie ?? "") ?? [];
  if (pathname === "/sign-in" && NAME.test(name)) {
    response.setHeader("set-cookie", `chat_user=${name}; HttpOnly; SameSite=Strict`);
    return { user: name };
  }
  if (pathname === "/session") return { user: user ?? null };
  if (user === undefined) return undefined;
  if (pathname === "/token") return token(user);
  if (pathname === "/rooms" && NAME.test(name)) return invite(user, { id: randomUUID().slice(-12), title: name });
  if (pathname !== "/invitations" || !NAME.test(name)) return undefined;
  const room = (await roomsOf(user)).find(({ id }) => id === searchParams.get("room"));
  return room && invite(name, room);
}

async function handle(request, response) {
  if (request.method === "POST") {
    const result = await act(request, response);
    return response.writeHead(result ? 200 : 403, { "content-type": "application/json" }).end(JSON.stringify(result));
  }
  const [path, type] = request.url === "/chat.js" ? [PAGE_SCRIPT, "text/javascript"] : ["index.html", "text/html"];
  const text = await readFile(new URL(path, import.meta.url), "utf8");
  response.writeHead(200, { "content-type": type }).end(text.replace("https://127.0.0.1:8080", PAGE_B));
}

createServer((request, response) => {
  handle(request, response).catch((error) => {
    console.error(error);
    response.writeHead(502).end();
  });
}).listen(PORT, "127.0.0.1", () => console.log(`Open http://localhost:${PORT}/`));
