/** `vitrine recover PATH`: rebuilds a cluster that has lost a majority of its voters. */
import { resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { errorMessageOf } from "@vitrine/core";
import { DirectoryVerifier } from "@vitrine/storage/sqlite/verify";
import { byteProgress } from "../byte-progress.ts";
import { commandFor } from "../command-name.ts";
import { type Lock, takeLock } from "../data-directory/cluster-lock.ts";
import { planRebuild, type StoppedNode } from "./plans.ts";
import { recoveryReport } from "./recovery-report.ts";
import { findRecoveryTarget } from "./recovery-target.ts";
import { applyStep, hasLogDirectory, readNode } from "./steps.ts";

interface RecoverOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

export async function recover(given: string, { dryRun, yes, json = false }: RecoverOptions): Promise<void> {
  const { print, progress, fail } = byteProgress(json);
  const path = resolve(given);
  let lock: Lock | undefined;
  try {
    const { nodes, voters, isWholeCluster } = findRecoveryTarget(path);
    if (isWholeCluster) {
      const taken = takeLock(path);
      if ("heldBy" in taken) throw new Error(`it is in use by process ${taken.heldBy}; stop the cluster first`);
      lock = taken;
    }
    const damage: string[] = [];
    const stopped: StoppedNode[] = [];
    for (const node of nodes) {
      const hasPeers = voters.some((id) => id !== node.id);
      if (hasLogDirectory(node)) damage.push(...findDamage(node.dir, !hasPeers && nodes.length > 1, progress));
      stopped.push(await readNode(node, hasPeers));
    }
    const plan = planRebuild(stopped, voters, Date.now());
    if (!plan.ok) throw new Error(plan.message);
    const report = recoveryReport(plan.value, damage);
    print({ event: "plan", ...report.json }, report.text, process.stdout);
    if (dryRun) return;
    if (!yes && (json || !(await confirm())))
      return fail("The cluster was not rebuilt. To accept these losses, run the command again with --yes.");
    for (const step of plan.value.steps) await applyStep(step);
    const next = isWholeCluster
      ? `Start it with: ${commandFor("up", path)}`
      : "Start this node first, and then all the others with empty log directories. It serves once every voter runs.";
    print({ event: "done", dir: path }, `The cluster is rebuilt. ${next}\n`, process.stdout);
  } catch (error) {
    fail(`Cannot rebuild from ${path}: ${errorMessageOf(error).replace(/\.$/, "")}.`);
  } finally {
    lock?.release();
  }
}

function findDamage(
  dir: string,
  isSoleVoter: boolean,
  progress: ReturnType<typeof byteProgress>["progress"],
): string[] {
  const verifier = new DirectoryVerifier(dir);
  try {
    // Opening it would accept the loss before the user has confirmed anything.
    if (isSoleVoter && verifier.needsDecision)
      throw new Error(`${verifier.problems.join(" ")} To rebuild from the other nodes, first move ${dir} away`);
    let doneBytes = 0;
    const logs = verifier.verifyLogs((bytes) => {
      doneBytes += bytes;
      progress(`Verifying ${dir}`, doneBytes, verifier.sizeBytes, { dir, verified_bytes: doneBytes });
    });
    const ranges = logs.flatMap(({ descriptor: { topicName, partition }, damage }) =>
      damage.map(({ range }) => `${dir}: ${topicName}-${partition}, offsets ${range.from} to ${range.upTo - 1}`),
    );
    return [...verifier.problems, ...ranges];
  } finally {
    verifier.close();
  }
}

async function confirm(): Promise<boolean> {
  if (!process.stdin.isTTY) return false;
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const closed = new Promise<string>((end) => terminal.once("close", () => end("")));
  const typed = terminal.question('This cannot be undone. Type "rebuild" to continue: ').catch(() => "");
  const text = await Promise.race([typed, closed]);
  terminal.close();
  return text.trim() === "rebuild";
}
