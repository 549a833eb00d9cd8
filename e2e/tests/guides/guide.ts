/** Follows a guide of the manual as its reader does: in an empty folder, with the page's own code blocks. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type Browser, chromium, type Page } from "@playwright/test";
import { expect } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeTopic } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { codeBlocks, printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { type Shell, UserProject } from "../../fixtures/manual/user-project.ts";
import { findChromiumForTests } from "../../tools/chromium.ts";
import { Camera } from "../../tools/pictures/camera.ts";
import { withSystemFonts } from "../../tools/pictures/fonts.ts";
import { saveImage } from "../../tools/pictures/images.ts";

const UP_LINE = /^npx vitrine up\b([^#\n]*).*\n/m;
const RETAKES_PICTURES = process.env["VITRINE_TEST_PICTURES"] !== undefined;

const addressOf = (name: string) => name.replace(/^[^#]+/, "$&.md");

export interface GuideOptions {
  /** What the reader changes in every block, such as a port or a path. The cluster's addresses are always replaced. */
  readonly replace?: Readonly<Record<string, string>>;
  /** Each block runs in its own shell, so variables that the reader sets once belong here. `B` is always set. */
  readonly env?: Readonly<Record<string, string>>;
  /** The paths of programs that are not on the PATH, by command name. */
  readonly programs?: Readonly<Record<string, string>>;
  /** For a start that needs files: prepares the folder, and then runs the shell block that contains this text. */
  readonly beforeStart?: { readonly prepare: (project: UserProject) => Promise<void>; readonly block: string };
}

export class Guide {
  readonly cluster: RunningCluster;
  /** The reader's folder and shell. The cluster's data directory is its `./data`. */
  readonly project: UserProject;
  readonly #name: string;
  readonly #replace: Readonly<Record<string, string>>;
  readonly #stack: AsyncDisposableStack;
  #browser: Promise<Browser> | undefined;

  private constructor(
    name: string,
    cluster: RunningCluster,
    project: UserProject,
    options: GuideOptions,
    stack: AsyncDisposableStack,
  ) {
    this.#name = name;
    this.cluster = cluster;
    this.project = project;
    this.#replace = { ...addressesOf(cluster), ...options.replace };
    this.#stack = stack;
  }

  /**
   * Starts a cluster on free ports, with the options of the guide's `npx vitrine up` line. `name` is a page, or one of
   * its sections, as in `analytics#web-analytics`.
   */
  static async open(name: string, options: GuideOptions = {}): Promise<Guide> {
    await using stack = new AsyncDisposableStack();
    const dir = mkdtempSync(join(tmpdir(), "vitrine-guide-"));
    stack.defer(() => rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 }));
    const project = new UserProject(join(dir, "project"), await writeCommands(join(dir, "bin"), options));
    if (options.beforeStart) {
      await options.beforeStart.prepare(project);
      await project.run(printedCommands(addressOf(name), options.beforeStart.block));
    }

    const printed = replaced(UP_LINE.exec(printedCommands(addressOf(name), "npx vitrine up"))![1]!, options.replace);
    const args = printed.split(" ").filter((arg) => arg !== "" && arg !== "--detach");
    const cluster = stack.use(await startCluster({ args, cwd: project.dir, dataDir: join(project.dir, "data") }));
    stack.defer(() => project.stopAll([]));
    Object.assign(project.env, { B: new URL(cluster.url).origin, no_proxy: "127.0.0.1,localhost" }, options.env);
    return new Guide(name, cluster, project, options, stack.move());
  }

  /** The page's only block in `language` that contains `text`, without the line that started the cluster. */
  block(text: string, language = "sh"): string {
    const found = codeBlocks(addressOf(this.#name)).filter(
      (one) => one.language === language && one.code.includes(text),
    );
    if (found.length !== 1)
      throw new Error(`${addressOf(this.#name)} has ${found.length} ${language} blocks with ${text}`);
    return this.localized(found[0]!.code);
  }

  /** A block's code with this cluster's addresses, and without the line that started the cluster. */
  localized(code: string): string {
    return replaced(code.replace(UP_LINE, ""), this.#replace);
  }

  /** Runs the shell block that contains `text`, and expects the exit code. */
  run(text: string, exitCode = 0): ReturnType<UserProject["run"]> {
    return this.project.run(this.block(text), exitCode);
  }

  /** Starts a shell block that keeps running. It is killed when the guide is disposed. */
  start(text: string): Shell {
    return this.project.start(this.block(text));
  }

  /** Kills the leader of the topic's first partition, and returns a function that restarts it. */
  async killLeader(topic: string): Promise<() => Promise<void>> {
    const { leader } = (await describeTopic(this.cluster, topic)).partitions[0]!;
    const send = async (action: string) => {
      const path = `/brokers/${leader}/${action}`;
      const isSecured = this.cluster.ready.security !== undefined;
      const response = await (isSecured ? this.cluster.fetch(path, { method: "POST" }) : this.cluster.control(path));
      expect(response.ok, await response.text()).toBe(true);
    };
    await send("kill");
    return () => send("restart");
  }

  browser(): Promise<Browser> {
    return (this.#browser ??= findChromiumForTests().then(async ({ executablePath, args }) => {
      const env = { ...process.env, ...withSystemFonts(dirname(this.project.dir)) };
      // Stands in for importing the CA. Playwright's own option ends with a page, which a beacon outlives.
      const trust = this.cluster.ready.security === undefined ? [] : ["--ignore-certificate-errors"];
      return this.#stack.use(await chromium.launch({ executablePath, args: [...args, ...trust], env }));
    }));
  }

  /**
   * With `VITRINE_TEST_PICTURES` set, retakes `images/guide-NAME.webp`: of an open page, or of a console path such as
   * `/flow`. `prepare` can resize the page, type into it and wait for the result.
   */
  async picture(subject: Page | string, prepare?: (page: Page) => Promise<unknown>): Promise<void> {
    if (!RETAKES_PICTURES) return;
    const page = typeof subject === "string" ? await this.#openConsole(subject) : subject;
    await prepare?.(page);
    saveImage(`guide-${this.#name.split("#").at(-1)}`, await page.screenshot({ animations: "disabled" }));
  }

  async #openConsole(path: string): Promise<Page> {
    const camera = await Camera.enter(await this.browser(), this.cluster);
    await camera.page.setViewportSize({ width: 1360, height: 680 });
    await camera.open(path);
    return camera.page;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

/** Scripts instead of links, because a virtual environment's Python finds its packages by the path it is run as. */
async function writeCommands(dir: string, { programs }: GuideOptions): Promise<string> {
  mkdirSync(dir);
  const write = (name: string, script: string) =>
    writeFileSync(join(dir, name), `#!/bin/sh\n${script} "$@"\n`, { mode: 0o755 });
  write("npx", `shift\nexec node '${await vitrineEntry()}'`);
  for (const [name, path] of Object.entries({ node: process.execPath, ...programs })) write(name, `exec '${path}'`);
  return dir;
}

function addressesOf({ ready }: RunningCluster): Record<string, string> {
  return {
    "127.0.0.1:8080": new URL(ready.gateway).host,
    "127.0.0.1:8081": new URL(ready.schema_registry).host,
    "127.0.0.1:8083": new URL(ready.connect).host,
    "127.0.0.1:8088": new URL(ready.ksql).host,
    ...Object.fromEntries(ready.brokers.map(({ kafka }, index) => [`127.0.0.1:${9092 + index}`, kafka])),
  };
}

/** Replaces in one pass, because a free port can contain the digits of a printed one. */
function replaced(code: string, replacements: Readonly<Record<string, string>> = {}): string {
  const patterns = Object.keys(replacements).map((text) => RegExp.escape(text));
  if (patterns.length === 0) return code;
  return code.replaceAll(new RegExp(patterns.join("|"), "g"), (text) => replacements[text]!);
}
