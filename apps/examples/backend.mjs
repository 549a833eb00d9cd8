// Serves activity.html for a secured cluster, and gives each visitor a short-lived token for the topic "activity".
// VITRINE_USER=shop VITRINE_PASSWORD=... NODE_EXTRA_CA_CERTS=ca.pem node backend.mjs
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

const { B = "https://127.0.0.1:8080", PORT = 5173, TOKEN_SECONDS = 300, VITRINE_USER, VITRINE_PASSWORD } = process.env;

async function pageToken(response) {
  // A real backend checks its own session here, and chooses the topics for that visitor.
  const created = await fetch(`${B}/page-tokens`, {
    method: "POST",
    headers: {
      authorization: `Basic ${Buffer.from(`${VITRINE_USER}:${VITRINE_PASSWORD}`).toString("base64")}`,
      "content-type": "application/json",
    },
    body: JSON.stringify({ topics: ["activity"], operations: ["READ", "WRITE"], expires_in_s: Number(TOKEN_SECONDS) }),
  });
  const body = await created.text();
  if (!created.ok) throw new Error(body);
  response.writeHead(200, { "content-type": "application/json", "cache-control": "no-store" }).end(body);
}

async function file(url, response) {
  const [, name] = /^\/(activity\.html|style\.css)$/.exec(url) ?? [];
  if (name === undefined) return void response.writeHead(404).end();
  const text = await readFile(new URL(name, import.meta.url), "utf8");
  response
    .writeHead(200, { "content-type": `text/${name.split(".")[1]}` })
    .end(text.replaceAll("http://127.0.0.1:8080", B));
}

createServer(({ method, url }, response) => {
  const handled = method === "POST" && url === "/token" ? pageToken(response) : file(url, response);
  handled.catch((error) => {
    console.error(error);
    response.writeHead(502).end();
  });
}).listen(PORT, "127.0.0.1", () => console.log(`Open http://localhost:${PORT}/activity.html`));
