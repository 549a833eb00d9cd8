// Serves activity.html and inbox.html for a secured cluster, and gives each visitor short-lived tokens.
// VITRINE_USER=shop VITRINE_PASSWORD=... NODE_EXTRA_CA_CERTS=ca.pem node backend.mjs
import { hash, randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

const { B = "https://127.0.0.1:8080", PORT = 5173, TOKEN_SECONDS = 300, VITRINE_USER, VITRINE_PASSWORD } = process.env;

// A real backend takes the user id from its own session. The page must never choose its key.
function visitorOf(request, response) {
  const [, session = randomUUID()] = /\bexample_session=([\w-]+)/.exec(request.headers.cookie ?? "") ?? [];
  response.setHeader("set-cookie", `example_session=${session}; HttpOnly; SameSite=Strict`);
  return `visitor-${hash("sha256", session).slice(0, 24)}`;
}

async function pageToken(scope, response) {
  const created = await fetch(`${B}/page-tokens`, {
    method: "POST",
    headers: {
      authorization: `Basic ${Buffer.from(`${VITRINE_USER}:${VITRINE_PASSWORD}`).toString("base64")}`,
      "content-type": "application/json",
    },
    body: JSON.stringify({ ...scope, operations: ["READ", "WRITE"], expires_in_s: Number(TOKEN_SECONDS) }),
  });
  const body = await created.text();
  if (!created.ok) throw new Error(body);
  response.writeHead(200, { "content-type": "application/json", "cache-control": "no-store" }).end(body);
}

async function file(url, response) {
  const [, name] = /^\/(activity\.html|inbox\.html|style\.css)$/.exec(url) ?? [];
  if (name === undefined) return void response.writeHead(404).end();
  const text = await readFile(new URL(name, import.meta.url), "utf8");
  response
    .writeHead(200, { "content-type": `text/${name.split(".")[1]}` })
    .end(text.replaceAll("http://127.0.0.1:8080", B));
}

async function handle(request, response) {
  switch (`${request.method} ${request.url}`) {
    case "POST /token":
      return pageToken({ topics: ["activity"] }, response);
    case "POST /inbox-token":
      return pageToken({ topics: ["inbox"], keys: [visitorOf(request, response)] }, response);
    case "GET /visitor":
      return response.setHeader("cache-control", "no-store").end(visitorOf(request, response));
    default:
      return file(request.url, response);
  }
}

createServer((request, response) => {
  handle(request, response).catch((error) => {
    console.error(error);
    response.writeHead(502).end();
  });
}).listen(PORT, "127.0.0.1", () => console.log(`Open http://localhost:${PORT}/activity.html or /inbox.html`));
