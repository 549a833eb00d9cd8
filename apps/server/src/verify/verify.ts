/** `vitrine verify PATH`. Exit codes: 0 no damage, 1 the check failed, 2 damage was found. */
import { basename, relative, resolve } from "node:path";
import { describeSpans } from "@vitrine/api";
import { counted, errorMessageOf } from "@vitrine/core";
import { acceptDirectoryLoss, DirectoryVerifier } from "@vitrine/storage/sqlite/verify";
import { refusalToChangeBackup } from "../backup/restore-mark.ts";
import { byteProgress, megabytes } from "../byte-progress.ts";
import { commandFor } from "../command-name.ts";
import { errorCodeOf } from "../outcome.ts";
import { findNodes } from "./find-nodes.ts";
import { type DamageReport, reportDamage } from "./good-copies.ts";

const EXIT_DAMAGED = 2;

export async function verify(
  target: string,
  { json = false, acceptLoss = false }: { readonly json?: boolean; readonly acceptLoss?: boolean },
): Promise<void> {
  const { print, progress, warn, fail } = byteProgress(json);
  const path = resolve(target);
  const verifiers: DirectoryVerifier[] = [];
  try {
    const { dirs, hasPeers, ...found } = findNodes(path);
    if (acceptLoss && dirs.length > 1)
      throw new Error(
        "--accept-loss applies to one node. Start this cluster, and its nodes repair each other; for a node that " +
          `does not start, specify its directory, such as ${dirs[0]}`,
      );
    const refusal = acceptLoss ? refusalToChangeBackup(path) : null;
    if (refusal !== null) throw new Error(refusal.replace(/\.$/, ""));
    if (acceptLoss) await acceptDirectoryLoss(dirs[0]!, (_level, message) => warn(message), { hasPeers });
    for (const dir of dirs) verifiers.push(new DirectoryVerifier(dir));
    const totalBytes = verifiers.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    let doneBytes = 0;
    const onBytes = (bytes: number) => {
      doneBytes += bytes;
      progress("Verifying", doneBytes, totalBytes, { verified_bytes: doneBytes });
    };
    const replicas = verifiers.flatMap((verifier, at) =>
      verifier.verifyLogs(onBytes).map((log) => ({ ...log, node: relative(path, dirs[at]!) || basename(path) })),
    );
    const damage = reportDamage(replicas);
    const problems = [...found.problems, ...verifiers.flatMap((verifier) => verifier.problems)];
    const count = problems.length + damage.length;
    const lines = [
      ...problems,
      ...damage.map(describeDamage),
      `Verified ${megabytes(totalBytes)} in ${counted(replicas.length, "replica")} on ${counted(dirs.length, "node")}: ` +
        `${count === 0 ? "no damage" : counted(count, "problem")} found.`,
    ];
    if (acceptLoss)
      lines.push("That covers only the remaining data. After the start, `vitrine status` lists what may be lost.");
    if (count > 0 && hasPeers)
      lines.push("A running cluster repairs damage from another node's good copy when a read or its scrub finds it.");
    if (!hasPeers && verifiers.some(({ needsDecision }) => needsDecision))
      lines.push(
        `Without peers, this node does not start. Restore the files, or run: ${commandFor("verify --accept-loss", path)}`,
      );
    if (damage.some(({ without_copy }) => without_copy.length > 0))
      lines.push(
        "For offsets without a copy, restore the file, or start the cluster and run the `vitrine topics accept-loss` " +
          "command that `vitrine status` then prints.",
      );
    const result = {
      event: "done",
      ok: count === 0,
      dir: path,
      bytes: totalBytes,
      replicas: replicas.length,
      problems,
      damage,
    };
    print(result, `${lines.join("\n")}\n`, process.stdout);
    if (count > 0) process.exitCode = EXIT_DAMAGED;
  } catch (error) {
    const isDenied = /^(?:EACCES|EROFS|SQLITE_CANTOPEN|SQLITE_READONLY)/.test(errorCodeOf(error));
    const hint = isDenied ? "; it needs write access for lock files, so run it as the owner or on a writable copy" : "";
    fail(`The check of ${path} failed: ${errorMessageOf(error).replace(/\.$/, "")}${hint}.`);
  } finally {
    for (const verifier of verifiers) verifier.close();
  }
}

function describeDamage(report: DamageReport): string {
  const { file, topic, partition, cause, copies, without_copy: lost } = report;
  const exception = lost.length === 0 ? "" : `, except for ${describeSpans(lost)}`;
  const copy = copies.length === 0 ? "No good copy in this directory" : `Good copy on ${copies.join(", ")}${exception}`;
  return `${file}: ${topic}-${partition}, ${describeSpans([report])} (${cause}). ${copy}.`;
}
