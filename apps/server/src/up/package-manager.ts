/**
 * Watches the package manager that started this process (`npx vitrine`, `npm start`). If it is killed, its child gets
 * no signal and would keep running and holding its ports.
 */
import { readFileSync } from "node:fs";
import { isAlive } from "../supervisor/process-identity.ts";

const POLL_INTERVAL_MS = 500;
const QUERY_TIMEOUT_MS = 10_000;
/** Longer than any realistic chain of package managers. */
const ANCESTORS_MAX = 16;

export interface Ancestor {
  readonly pid: number;
  readonly parentPid: number;
  /** The program and its arguments. */
  readonly argv: readonly string[];
  /** Whether its environment names a package manager; false if the system does not expose it. */
  readonly hasManager: () => boolean;
}

const MANAGER = /^(npm|npx|pnpm|pnpx|pnx|yarn|yarnpkg|corepack|bun|bunx)(-cli)?([-.\d]*)(\.[cm]?js|\.exe|\.cmd)?$/i;
const RUNTIME = /^(node|nodejs|bun)(\.exe)?$/i;
const SHELL = /^(sh|bash|dash|ash|zsh|busybox|cmd|powershell|pwsh)(\.exe)?$/i;

const nameOf = (path = "") => path.slice(Math.max(path.lastIndexOf("/"), path.lastIndexOf("\\")) + 1);

function isManager([program, ...args]: readonly string[]): boolean {
  if (MANAGER.test(nameOf(program))) return true;
  return RUNTIME.test(nameOf(program)) && MANAGER.test(nameOf(args.find((arg) => !arg.startsWith("-"))));
}

/** Package managers run scripts with `sh -c` or `cmd /c`, unlike an interactive shell. */
const isScriptShell = ([program, ...args]: readonly string[]) =>
  SHELL.test(nameOf(program)) && args.some((arg) => /^(-c|\/c)$/i.test(arg));

/** Whether this process adopts orphans. */
const isReaper = ({ pid, argv: [program] }: Ancestor) => pid === 1 || nameOf(program) === "systemd";

/**
 * The ancestors from our parent up to the outermost package manager. Processes above it, such as a user's shell or a CI
 * runner, are not watched. Empty if no manager started this process; "gone" if one did and has been killed.
 */
export function managersAbove(
  self: Omit<Ancestor, "argv">,
  find: (pid: number) => Ancestor | null,
): readonly number[] | "gone" {
  const pids: number[] = [];
  let outermost = 0;
  let child = self;
  while (pids.length < ANCESTORS_MAX) {
    const next = find(child.parentPid);
    if (next === null) break;
    if (!isManager(next.argv) && !isScriptShell(next.argv)) {
      if (isReaper(next) && child.hasManager()) return "gone";
      break;
    }
    pids.push(next.pid);
    if (isManager(next.argv)) outermost = pids.length;
    child = next;
  }
  return pids.slice(0, outermost);
}

const NAMES_MANAGER = /(^|\0)npm_(config_user_agent|execpath)=/;

/**
 * Calls back once when the package manager that started this process exits. Never calls back if there is none, or if
 * this process was detached.
 */
export function onPackageManagerGone(callback: () => void): void {
  // Every package manager sets one of these variables for its children.
  if (process.env["npm_config_user_agent"] === undefined && process.env["npm_execpath"] === undefined) return;
  const self = { pid: process.pid, parentPid: process.ppid, hasManager: () => true };
  const watch = (managers: readonly number[] | "gone") => {
    // Asynchronous, like a signal, so that the caller can finish its setup first.
    if (managers === "gone") return void setImmediate(callback);
    if (managers.length === 0) return;
    const timer = setInterval(() => {
      if (managers.every(isAlive)) return;
      clearInterval(timer);
      callback();
    }, POLL_INTERVAL_MS);
    timer.unref();
  };
  if (process.platform === "linux") watch(managersAbove(self, fromProc));
  else listProcesses((find) => watch(managersAbove(self, find)));
}

function fromProc(pid: number): Ancestor | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const parentPid = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1]);
    // npm overwrites its command line with one space-separated string.
    const argv = readFileSync(`/proc/${pid}/cmdline`, "utf8").replace(/\0+$/, "").split("\0");
    return {
      pid,
      parentPid,
      argv: argv.length === 1 ? argumentsOf(argv[0]!) : argv,
      hasManager: () => hasManagerVariable(pid),
    };
  } catch {
    return null;
  }
}

function hasManagerVariable(pid: number): boolean {
  try {
    return NAMES_MANAGER.test(readFileSync(`/proc/${pid}/environ`, "latin1"));
  } catch {
    return false;
  }
}

const WINDOWS_QUERY =
  'Get-CimInstance Win32_Process | ForEach-Object { "$($_.ProcessId) $($_.ParentProcessId) $($_.CommandLine)" }';

/** Lists all processes asynchronously, because that takes a second on Windows and would delay the start. */
function listProcesses(done: (find: (pid: number) => Ancestor | null) => void): void {
  const [program, args]: [string, string[]] =
    process.platform === "win32"
      ? ["powershell.exe", ["-NoProfile", "-Command", WINDOWS_QUERY]]
      : ["ps", ["-axwwo", "pid=,ppid=,command="]];
  process
    .getBuiltinModule("node:child_process")
    .execFile(program, args, { maxBuffer: 2 ** 26, timeout: QUERY_TIMEOUT_MS, windowsHide: true }, (error, stdout) => {
      if (error === null) done(ancestorsIn(stdout));
    });
}

/** Reads lines of pid, parent's pid and command line. Pure. */
export function ancestorsIn(list: string): (pid: number) => Ancestor | null {
  const all = new Map<number, Ancestor>();
  for (const [, pid, parentPid, command] of list.matchAll(/^\s*(\d+)\s+(\d+)\s+(.*)$/gm))
    all.set(Number(pid), {
      pid: Number(pid),
      parentPid: Number(parentPid),
      argv: argumentsOf(command!),
      hasManager: () => false,
    });
  return (pid) => all.get(pid) ?? null;
}

const argumentsOf = (command: string): string[] =>
  [...command.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain ?? "");
