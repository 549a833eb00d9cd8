/** Reads what the image's `kafka-server-start` and `kafka-storage` (apps/vitrine/image) pass to the broker. */
import { join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { readIfExists } from "../data-directory/atomic-file.ts";
import type { DeclaredUser } from "../init/declared-state.ts";
import { type Outcome, failure } from "../outcome.ts";

const STATE_DIR = "/var/lib/vitrine-start";
const ADD_SCRAM = "kafka-storage format --add-scram";

interface StartScriptState {
  /** The properties file, followed by the overrides. */
  readonly properties: string;
  readonly clusterId: string | null;
  readonly users: readonly DeclaredUser[];
}

export function readStartScriptState(): Outcome<StartScriptState> {
  const read = (name: string) => readIfExists(join(STATE_DIR, name)) ?? "";
  try {
    const users = parseScramCredentials(read("scram-credentials"));
    if (!users.ok) return users;
    const clusterId = read("cluster-id").trim() || null;
    return { ok: true, value: { properties: read("server.properties"), clusterId, users: users.value } };
  } catch (error) {
    return failure(`Cannot read the start scripts' files in ${STATE_DIR}: ${errorMessageOf(error)}`);
  }
}

/** One credential per line. Messages never quote a password. */
export function parseScramCredentials(text: string): Outcome<DeclaredUser[]> {
  const users = new Map<string, DeclaredUser>();
  for (const line of text.split("\n").filter(Boolean)) {
    const list = /^SCRAM-SHA-(?:256|512)=\[(.*)\]$/.exec(line)?.[1] ?? "";
    const matches = list.split(",").map((field) => /^\s*(name|password|iterations)=("?)(.*)\2$/.exec(field));
    const fields = new Map(matches.map((match) => [match?.[1], match?.[3]]));
    const [name, password] = [fields.get("name"), fields.get("password")];
    if (!name || !password || matches.includes(null))
      return failure(`${ADD_SCRAM} needs SCRAM-SHA-256=[name=NAME,password=PASSWORD], or the same with SCRAM-SHA-512.`);
    if ((users.get(name)?.password ?? password) !== password)
      return failure(`${ADD_SCRAM} gives ${name} two passwords; use the same one for both mechanisms.`);
    users.set(name, { name, password, role: null, at: ADD_SCRAM });
  }
  return { ok: true, value: [...users.values()] };
}
