#!/usr/bin/env node
/**
 * Starts the system's Firefox for Playwright, and relays WebDriver BiDi between them. Playwright sends
 * `emulation.setMediaFeaturesOverride` for every new context and fails if it is unknown, as in Firefox 153 and 157.
 * The relay confirms that command without forwarding it, so `colorScheme` has no effect.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createInterface } from "node:readline";
import { WebSocket, WebSocketServer } from "ws";

const MISSING_COMMAND = "emulation.setMediaFeaturesOverride";
/** Playwright connects to the address that follows this text. */
const LISTENING = "WebDriver BiDi listening on ";

/** Resolves with the relay's address. */
async function startRelay(firefoxUrl: string): Promise<string> {
  const browser = new WebSocket(`${firefoxUrl}/session`);
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  server.once("connection", (playwright) => {
    playwright.on("message", (data: Buffer) => {
      const { id, method } = JSON.parse(data.toString()) as { id: number; method: string };
      if (method === MISSING_COMMAND) playwright.send(JSON.stringify({ type: "success", id, result: {} }));
      else browser.send(data, { binary: false });
    });
    browser.on("message", (data: Buffer) => playwright.send(data, { binary: false }));
    playwright.on("close", () => browser.close());
    browser.on("close", () => playwright.close());
  });
  await Promise.all([once(browser, "open"), once(server, "listening")]);
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const firefox = spawn("firefox", process.argv.slice(2), { stdio: ["ignore", "inherit", "pipe"] });
firefox.on("exit", (code) => process.exit(code ?? 1));
for await (const line of createInterface(firefox.stderr))
  console.error(line.startsWith(LISTENING) ? LISTENING + (await startRelay(line.slice(LISTENING.length))) : line);
