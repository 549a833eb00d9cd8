/** The chat example behind nginx, whose default settings forward no WebSockets. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { runChat, startChatCluster } from "../../fixtures/browser/chat.ts";
import { dataDirectory, type OtherServer, startServer } from "../../fixtures/connect/other-servers.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";

const UPGRADE = `proxy_http_version 1.1;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection $connection_upgrade;`;

async function startNginx(program: string, target: string, settings: string): Promise<OtherServer> {
  const dataDir = dataDirectory("nginx");
  const [port] = await freePorts(1);
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
  // Without a master process, a kill leaves no worker behind.
  const config = `daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
    http {
      access_log off; ${temporary.join(" ")}
      map $http_upgrade $connection_upgrade { default upgrade; "" ""; }
      server {
        listen 127.0.0.1:${port};
        location / { proxy_pass ${target}; proxy_set_header Host $http_host; ${settings} }
      }
    }`;
  writeFileSync(join(dataDir, "nginx.conf"), config);
  return startServer({ program, args: ["-p", dataDir, "-c", "nginx.conf", "-e", "stderr"], dataDir }, port!);
}

for (const [transport, settings] of [
  ["websocket", UPGRADE],
  ["sse", ""],
] as const)
  test(`the chat works ${settings ? "with" : "without"} the Upgrade headers`, async ({ browser }) => {
    const program = installed("nginx", ["/usr/sbin"]);
    if (!program.ok) return test.skip(true, program.reason);
    test.slow();
    await using chat = await startChatCluster();
    await using nginx = await startNginx(program.path, chat.cluster.url, settings);
    expect(await runChat(browser, chat, `http://localhost:${nginx.port}`)).toEqual([transport]);
  });
