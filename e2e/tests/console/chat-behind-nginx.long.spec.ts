/** The chat example behind nginx, whose default settings forward no WebSockets. */
import { expect, test } from "@playwright/test";
import { runChat, startChatCluster } from "../../fixtures/browser/chat.ts";
import { startNginx } from "../../fixtures/http/nginx.ts";
import { installed } from "../../fixtures/manual/installed.ts";

const UPGRADE = `proxy_http_version 1.1;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection $connection_upgrade;`;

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
