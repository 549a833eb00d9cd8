/** Reads and validates `--topic`, `--init` and `VITRINE_INIT` before the cluster starts. */
import { isUtf8 } from "node:buffer";
import { closeSync, openSync, readSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { escapeText } from "../terminal-text.ts";
import { errorMessageOf } from "@vitrine/core";
import { type Outcome, failure } from "../outcome.ts";
import type { DeclaredState, InitSource } from "./declared-state.ts";
import { parseTopicFlag } from "./topic-flag.ts";

export interface InitOptions {
  readonly topic?: readonly string[];
  readonly init?: string;
  /** From a container's variables. The other declarations of a name take precedence. */
  readonly declared?: Pick<DeclaredState, "topics" | "users">;
}

const FILE_BYTES_MAX = 8 * 1024 * 1024;
const TOO_LARGE = "it is larger than 8 MiB; load bulk data with `vitrine produce`";
const REFERENCED_BYTES_MAX = 32 * 1024 * 1024;
const TOO_MANY = "the seed and SQL files exceed 32 MiB together; load bulk data with `vitrine produce`";
const ERRORS_SHOWN_MAX = 20;

export async function loadDeclared({ topic = [], init, declared }: InitOptions): Promise<Outcome<DeclaredState>> {
  const source = await sourceOf(init, process.env.VITRINE_INIT);
  if (!source.ok) return source;
  const errors: string[] = [];
  const file = source.value === null ? null : await (await import("./parse-init.ts")).parseInit(source.value, errors);
  const topics = [...(file?.topics ?? []), ...topic.map((text) => parseTopicFlag(text, errors))];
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
  if (errors.length === 0) return { ok: true, value: { schemas, topics, sql, queues, connectors, users, acls } };
  const shown = errors.slice(0, ERRORS_SHOWN_MAX).map(escapeText);
  if (errors.length > shown.length) shown.push(`and ${errors.length - shown.length} more`);
  return failure(["The declared state is invalid, so the cluster was not started:", ...shown].join("\n  "));
}

function isNotIn(list: readonly { readonly name: string }[]) {
  return (item: { readonly name: string }) => !list.some(({ name }) => name === item.name);
}

async function sourceOf(option: string | undefined, variable = ""): Promise<Outcome<InitSource | null>> {
  if (option === undefined && variable === "") return { ok: true, value: null };
  const isInline = option === undefined && /^\s*\{|\n|^\w+: /.test(variable);
  const path = option ?? variable;
  const read = isInline ? { ok: true as const, value: variable } : path === "-" ? await readInput() : readText(path);
  if (!read.ok) return read;
  const directory = isInline ? "." : dirname(path);
  const name = isInline ? "VITRINE_INIT" : path !== "-" ? path : read.value.trim().includes("\n") ? "stdin" : null;
  const readFile = (file: string) => readText(resolve(directory, file));
  let totalBytes = 0;
  const readBytes = (file: string): Outcome<Buffer> => {
    const bytes = readLimited(resolve(directory, file));
    if (!bytes.ok) return bytes;
    if (bytes.value.length > FILE_BYTES_MAX) return failure(`Cannot read ${file}: ${TOO_LARGE}.`);
    totalBytes += bytes.value.length;
    return totalBytes > REFERENCED_BYTES_MAX ? failure(`Cannot read ${file}: ${TOO_MANY}.`) : bytes;
  };
  return { ok: true, value: { text: read.value, name, readFile, readBytes, env: process.env } };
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
  return { ok: true, value: bytes.subarray(0, size) };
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
