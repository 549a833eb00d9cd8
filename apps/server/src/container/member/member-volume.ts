/** The files in a member's volume. */
import { join } from "node:path";
import type { HostPort } from "@vitrine/broker";
import { readIfExists, writeAtomically } from "../../data-directory/atomic-file.ts";
import { attempt, checkUnused, makeDirectory } from "../../data-directory/data-directory.ts";
import { reachable } from "../../layout/layout.ts";
import { type Outcome, failure } from "../../outcome.ts";
import type { MemberIdentity, MemberPlan, MemberRequest } from "./member-plan.ts";

/** `cluster.json`. It lacks the fields that `vitrine up` requires, so no release starts it as a cluster (CM2). */
interface MemberFile {
  readonly formatVersion: 1;
  readonly member: MemberIdentity;
  readonly secret: string;
  /** The peer listener, from inside the container. */
  readonly address: HostPort;
}

export function readVolume(dataDir: string): Outcome<MemberRequest["volume"]> {
  const file = join(dataDir, "cluster.json");
  const text = attempt(dataDir, () => readIfExists(file));
  if (!text.ok) return text;
  if (text.value === null) {
    const unused = checkUnused(dataDir);
    return unused.ok ? { ok: true, value: "empty" } : unused;
  }
  try {
    return { ok: true, value: (JSON.parse(text.value) as Partial<MemberFile>).member ?? "single" };
  } catch {
    return failure(`${file} is not valid JSON; restore it from a backup, or use an empty volume.`);
  }
}

/** CM8: how the health check reaches the container's node; null unless that is a dedicated controller. */
export function dedicatedControllerIn(dataDir: string) {
  const { member, secret, address } = JSON.parse(
    readIfExists(join(dataDir, "cluster.json")) ?? "{}",
  ) as Partial<MemberFile>;
  return member?.roles.includes("broker") === false && secret && address ? { secret, address } : null;
}

/** Returns the paths of the configuration files. */
export function writeVolume({ identity, secret, listeners, node, gateway, options: { dataDir } }: MemberPlan) {
  return attempt(dataDir, () => {
    const { host, port } = listeners.peer.bound;
    const stored: MemberFile = { formatVersion: 1, member: identity, secret, address: { host: reachable(host), port } };
    writeAtomically(join(dataDir, "cluster.json"), stored);
    const nodeDir = node["log.dirs"]!;
    for (const dir of [nodeDir, join(dataDir, "logs")]) makeDirectory(dir);
    const files = { node: join(nodeDir, "broker.json"), gateway: join(nodeDir, "gateway.json") };
    writeAtomically(files.node, node);
    if (gateway !== null) writeAtomically(files.gateway, gateway);
    return files;
  });
}
