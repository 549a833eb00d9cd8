/** Reads and validates `--topic`, `--init` and `VITRINE_INIT` before the cluster starts. */
import { isUtf8 } from "node:buffer";
import { closeSync, existsSync, openSync, readSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { escapeText } from "../terminal-text.ts";
import { errorMessageOf, objectOf, ownValue } from "@vitrine/core";
import { type Outcome, failure } from "../outcome.ts";
import { compareWithApplied, hasApplied } from "./applied-before.ts";
import type { DeclaredState, InitSource, StoredDeclarations, StoredInit } from "./declared-state.ts";
import { parseTopicFlag } from "./topic-flag.ts";

export interface InitOptions {
  readonly topic?: readonly string[];
  readonly init?: string;
  /** From a container's variables. The other declarations of a name take precedence. */
  readonly declared?: Pick<DeclaredState, "topics" | "users">;
  /** From the data directory, without what this start replaces or forgets. Absent for an ephemeral cluster. */
  readonly stored?: StoredDeclarations;
}

const FILE_BYTES_MAX = 8 * 1024 * 1024;
const TOO_LARGE = "it is larger than 8 MiB; load bulk data with `vitrine produce`";
const REFERENCED_BYTES_MAX = 32 * 1024 * 1024;
const TOO_MANY = "the seed and SQL files exceed 32 MiB together; load bulk data with `vitrine produce`";
const ERRORS_SHOWN_MAX = 20;

export async function loadDeclared(options: InitOptions): Promise<Outcome<DeclaredState>> {
  const { init, declared, stored } = options;
  const variable = process.env.VITRINE_INIT ?? "";
  const isNamed = init !== undefined || variable !== "";
  const opened = isNamed ? await openInit(init, variable) : stored?.init ? await reopenInit(stored.init) : null;
  if (opened?.ok === false) return opened;
  const skipsUser = (name: string) => !isNamed && hasApplied(stored, "user", name);
  const errors: string[] = [];
  const source = opened && { ...opened.value.source, skipsUser };
  const file = source && (await (await import("./parse-init.ts")).parseInit(source, errors));
  const flags = options.topic ?? stored?.topics ?? [];
  const [ofFile, ofFlags] = [file?.topics ?? [], flags.map((text) => parseTopicFlag(text, errors))];
  // What this start names replaces a stored declaration of the same topic.
  const topics = [
    ...(isNamed || !options.topic ? ofFile : ofFile.filter(isNotIn(ofFlags))),
    ...(options.topic ? ofFlags : ofFlags.filter(isNotIn(ofFile))),
  ];
  const { schemas = [], sql = [], queues = [], connectors = [], acls = [] } = file ?? {};
  const users = [...(file?.users ?? [])];
  topics.push(...(declared?.topics.filter(isNotIn(topics)) ?? []));
  users.push(...(declared?.users.filter(isNotIn(users)) ?? []));
  for (const list of [topics, queues, connectors, users]) {
    const names = new Set<string>();
    for (const { name, at } of list) {
      if (name !== "" && names.has(name)) errors.push(`${at}: ${name} is declared twice`);
      names.add(name);
    }
  }
  if (errors.length === 0) {
    const state = { schemas, topics, sql, queues, connectors, users, acls };
    if (stored === undefined) return { ok: true, value: state };
    const next = { topics: flags, init: opened?.value.toStore() };
    const recalled = isNamed ? null : file;
    return { ok: true, value: compareWithApplied(state, stored.applied, next, recalled) };
  }
  const shown = errors.slice(0, ERRORS_SHOWN_MAX).map(escapeText);
  if (errors.length > shown.length) shown.push(`and ${errors.length - shown.length} more`);
  return failure(["The declared state is invalid, so the cluster was not started:", ...shown].join("\n  "));
}

function isNotIn(list: readonly { readonly name: string }[]) {
  return (item: { readonly name: string }) => !list.some(({ name }) => name === item.name);
}

type ReadFile = (file: string) => Outcome<Buffer>;

interface OpenInit {
  readonly source: InitSource;
  /** Call it after parsing, which reads the referenced files. */
  toStore(): StoredInit;
}

/** `readStored` replaces a referenced file that is gone. */
async function openInit(option: string | undefined, variable = "", readStored?: ReadFile): Promise<Outcome<OpenInit>> {
  const isInline = option === undefined && /^\s*\{|\n|^\w+: /.test(variable);
  const path = option ?? variable;
  const read = isInline ? { ok: true as const, value: variable } : path === "-" ? await readInput() : readText(path);
  if (!read.ok) return read;
  const directory = isInline ? "." : dirname(path);
  const name = isInline ? "VITRINE_INIT" : path !== "-" ? path : read.value.trim().includes("\n") ? "stdin" : null;
  const isFile = !isInline && path !== "-" && !/^\/(?:dev\/(?:fd|stdin)|proc\/)/.test(path) && statSync(path).isFile();
  const init = { text: read.value, name, path: isFile ? resolve(path) : null };
  const readFile: ReadFile = (file) =>
    readStored && !existsSync(resolve(directory, file)) ? readStored(file) : readLimited(resolve(directory, file));
  return { ok: true, value: withFiles(init, readFile) };
}

/** IN21: reads each file again, or uses its stored copy if it is gone. */
async function reopenInit(init: StoredInit): Promise<Outcome<OpenInit>> {
  const read: ReadFile = (file) => {
    const base64 = ownValue(init.files, file);
    return base64 === undefined
      ? failure(`${file} does not exist, and no copy of it is stored.`)
      : { ok: true, value: Buffer.from(base64, "base64") };
  };
  if (init.path !== null && existsSync(init.path)) return openInit(init.path, "", read);
  return { ok: true, value: withFiles(init, read) };
}

function withFiles(init: Omit<StoredInit, "files">, read: ReadFile): OpenInit {
  const files = new Map<string, Buffer>();
  const readAndKeep = (file: string) => {
    const bytes = read(file);
    if (bytes.ok) files.set(file, bytes.value);
    return bytes;
  };
  const readFile = (file: string) => {
    const bytes = readAndKeep(file);
    return bytes.ok ? decode(bytes.value, file) : bytes;
  };
  let totalBytes = 0;
  const readBytes = (file: string): Outcome<Buffer> => {
    const bytes = readAndKeep(file);
    if (!bytes.ok) return bytes;
    if (bytes.value.length > FILE_BYTES_MAX) return failure(`Cannot read ${file}: ${TOO_LARGE}.`);
    totalBytes += bytes.value.length;
    return totalBytes > REFERENCED_BYTES_MAX ? failure(`Cannot read ${file}: ${TOO_MANY}.`) : bytes;
  };
  return {
    source: { text: init.text, name: init.name, readFile, readBytes, env: process.env },
    toStore: () => ({
      ...init,
      files: objectOf(Array.from(files, ([file, bytes]) => [file, bytes.toString("base64")])),
    }),
  };
}

async function readInput(): Promise<Outcome<string>> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    if ((size += chunk.length) > FILE_BYTES_MAX) break;
  }
  if (size === 0) return failure("--init - found no input. With --detach or exec, pass a file instead.");
  return decode(Buffer.concat(chunks), "standard input");
}

/** Reads up to the limit only, because the path may be a pipe or a device. */
function readLimited(path: string): Outcome<Buffer> {
  const bytes = Buffer.allocUnsafe(FILE_BYTES_MAX + 1);
  let size = 0;
  try {
    const fd = openSync(path, "r");
    try {
      for (let read = 1; read > 0 && size < bytes.length; size += read)
        read = readSync(fd, bytes, size, bytes.length - size, null);
    } finally {
      closeSync(fd);
    }
  } catch (error) {
    return failure(`Cannot read ${path}: ${errorMessageOf(error)}.`);
  }
  // A view would keep the whole buffer alive for each small file.
  return { ok: true, value: Buffer.from(bytes.subarray(0, size)) };
}

function readText(path: string): Outcome<string> {
  const bytes = readLimited(path);
  return bytes.ok ? decode(bytes.value, path) : bytes;
}

function decode(bytes: Buffer, name: string): Outcome<string> {
  if (bytes.length > FILE_BYTES_MAX) return failure(`Cannot read ${name}: ${TOO_LARGE}.`);
  if (!isUtf8(bytes)) return failure(`Cannot read ${name}: it is not valid UTF-8.`);
  return { ok: true, value: bytes.toString().replace(/^\ufeff/, "") };
}
