/**
 * Runs the built image as an engine would: its entry point as PID 1, with its user, variables and working directory.
 * `buildah run` does not provide the first. The container shares the network namespace of this process.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { runCommand } from "../run-command.ts";
import { buildah, IMAGE, mountImage } from "./build.ts";

export interface ContainerSpec {
  readonly env?: Readonly<Record<string, string>>;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly user?: string;
}

interface ImageConfig {
  readonly Env: string[];
  readonly Entrypoint: string[];
  readonly User: string;
  readonly WorkingDir: string;
  readonly Healthcheck: { readonly Test: string[] };
}

const SET_UP = `
  hostname kafka
  mount -t proc proc "$0/proc"
  mount -t tmpfs -o mode=755 none "$0/dev"
  for device in null zero random urandom; do touch "$0/dev/$device"; mount --bind /dev/$device "$0/dev/$device"; done
  ln -s /proc/self/fd "$0/dev/fd"
  exec "$@"`;

export type ImageContainer = Awaited<ReturnType<typeof startContainer>>;

export async function startContainer({ env = {}, entrypoint, command = [], user }: ContainerSpec) {
  const inspected = JSON.parse(await buildah("inspect", "--type", "image", IMAGE)) as {
    Docker: { config: ImageConfig };
  };
  const { Env, Entrypoint, User, WorkingDir, Healthcheck } = inspected.Docker.config;
  const files = await mountImage(IMAGE);
  const { root } = files;
  const variables = [...Env, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)];
  const enter = ["chroot", `--userspec=${user ?? User}`, root, "/usr/bin/env", "-i", "-C", WorkingDir, ...variables];
  writeFileSync(join(root, "etc/hosts"), "127.0.0.1 localhost\n127.0.0.2 kafka\n");
  writeFileSync(join(root, "etc/resolv.conf"), "");

  let child: ChildProcess;
  let closed: Promise<unknown>;
  let output = "";
  const start = () => {
    const unshare = ["--mount", "--uts", "--pid", "--fork", "sh", "-ec", SET_UP, root];
    child = spawn("unshare", [...unshare, ...enter, ...(entrypoint ?? Entrypoint), ...command]);
    child.stdin!.end();
    output = "";
    for (const stream of [child.stdout!, child.stderr!])
      stream.on("data", (chunk: Buffer) => (output += String(chunk)));
    closed = once(child, "close");
  };
  const isRunning = () => child.exitCode === null && child.signalCode === null;
  const pid = () => execFileSync("ps", ["-o", "pid=", "--ppid", String(child.pid)], { encoding: "utf8" }).trim();
  const exec = (...args: string[]) => runCommand("nsenter", ["-t", pid(), "-m", "-u", "-p", ...enter, ...args]);
  const exited = () => closed.then(() => ({ exitCode: child.exitCode, output }));
  const stop = (signal: "SIGTERM" | "SIGKILL") => {
    if (isRunning()) process.kill(Number(pid()), signal);
    return exited();
  };
  const until = (condition: () => boolean | Promise<boolean>) =>
    waitFor(condition, { what: () => output, everyMs: 100 }, () => {
      if (!isRunning()) throw new Error(`the container exited:\n${output}`);
    });
  start();
  return {
    exec,
    exited,
    stop,
    until,
    /** Starts a stopped container again, with its files. */
    start,
    output: () => output,
    logged: (line: RegExp) => until(() => line.test(output)),
    isHealthy: async () => (await exec(...Healthcheck.Test.slice(1))).exitCode === 0,
    copy(path: string, content: string | Buffer) {
      writeFileSync(join(root, `${path}.part`), content, { mode: 0o755 });
      renameSync(join(root, `${path}.part`), join(root, path));
    },
    async [Symbol.asyncDispose]() {
      await stop("SIGKILL");
      await files[Symbol.asyncDispose]();
    },
  };
}
