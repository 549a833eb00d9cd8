import { expect, test } from "@playwright/test";
import { runChat, startChatCluster } from "../../fixtures/browser/chat.ts";

test("two users of the chat example get private rooms, history and senders, through a broker kill", async ({
  browser,
}) => {
  test.slow();
  await using chat = await startChatCluster();
  expect(await runChat(browser, chat, chat.cluster.url)).toEqual(["websocket"]);
});
