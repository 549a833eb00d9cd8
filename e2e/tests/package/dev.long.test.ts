/** `pnpm dev`, debugged as CONTRIBUTING.md describes: a signal, and then Node's inspector protocol. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { ROOT } from "../../tools/run-command.ts";

const POLL = { timeout: 90_000, interval: 100 };

interface InspectorMessage {
  readonly method?: string;
  readonly params?: {
    readonly sessionId?: string;
    readonly message?: string;
    readonly url?: string;
    readonly callFrames?: readonly { readonly location: { readonly lineNumber: number } }[];
  };
}

test("a debugger stops a broker at a line of its source, and sees its threads' sources", async () => {
  await using stack = new AsyncDisposableStack();
  const dir = stack.adopt(mkdtempSync(join(tmpdir(), "vitrine-dev-")), (path) => rmSync(path, { recursive: true }));
  const args = ["apps/vitrine/src/dev/main.ts", "--port", "0", "--data-dir", dir];
  const dev = spawn(process.execPath, args, { cwd: ROOT, env: { ...process.env, NODE_OPTIONS: "--inspect-port=0" } });
  const exited = once(dev, "exit");
  stack.defer(async () => {
    dev.kill("SIGTERM");
    await exited;
  });
  let output = "";
  for (const stream of [dev.stdout, dev.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  await expect.poll(() => output, POLL).toContain("Token");
  const gateway = /HTTP +(\S+)/.exec(output)![1]!;
  expect(await (await fetch(`${gateway}/client.js`)).text()).toContain("export");

  process.kill(Number(/broker 1: (\d+)/.exec(output)![1]), "SIGUSR1");
  const inspectorUrl = () => /^\[broker-1] .*(ws:\/\/\S+)\n/m.exec(output)?.[1];
  await expect.poll(inspectorUrl, POLL).toBeDefined();
  const socket = stack.adopt(new WebSocket(inspectorUrl()!), (one) => one.close());
  await once(socket, "open");
  let id = 0;
  const send = (method: string, params: object = {}) => socket.send(JSON.stringify({ id: ++id, method, params }));
  const threadScripts: string[] = [];
  const pausedLines: number[] = [];
  socket.addEventListener("message", ({ data }) => {
    const { method, params = {} } = JSON.parse(data as string) as InspectorMessage;
    if (method === "NodeWorker.attachedToWorker") {
      const message = JSON.stringify({ id: 1, method: "Debugger.enable" });
      send("NodeWorker.sendMessageToWorker", { sessionId: params.sessionId, message });
    } else if (method === "NodeWorker.receivedMessageFromWorker")
      threadScripts.push((JSON.parse(params.message!) as InspectorMessage).params?.url ?? "");
    else if (method === "Debugger.paused") {
      pausedLines.push(params.callFrames![0]!.location.lineNumber);
      send("Debugger.disable");
    }
  });
  const source = join(ROOT, "packages/broker/src/handlers/00-produce.ts");
  const lines = readFileSync(source, "utf8").split("\n");
  const lineNumber = lines.findIndex((line) => line.includes("request.body as ProduceRequest"));
  send("Debugger.enable");
  send("Debugger.setBreakpointByUrl", { url: pathToFileURL(source).href, lineNumber });
  send("NodeWorker.enable", { waitForDebuggerOnStart: false });
  await expect.poll(() => threadScripts.join(), POLL).toContain("packages/storage/src/sqlite/storage-thread.ts");

  // Each new topic has another leader, so one of these writes reaches broker 1.
  let topics = 0;
  const writeAndLook = async () => {
    await fetch(`${gateway}/topics/debugged-${topics++}/values`, { method: "POST", body: "hello" });
    return pausedLines;
  };
  await expect.poll(writeAndLook, POLL).toEqual([lineNumber]);

  process.kill(Number(/broker 2: (\d+)/.exec(output)![1]), "SIGKILL");
  await expect.poll(() => output, POLL).toMatch(/^broker.2 .*SIGKILL/m);
}, 240_000);
