/** `vitrine recover PATH`: rebuilds a cluster that has lost a majority of its voters. */
import { resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { votersOf } from "@vitrine/broker";
import { errorMessageOf } from "@vitrine/core";
import { acceptDirectoryLoss, DirectoryVerifier } from "@vitrine/storage/sqlite/verify";
import { byteProgress } from "../byte-progress.ts";
import { commandFor } from "../command-name.ts";
import { type Lock, takeLock } from "../data-directory/cluster-lock.ts";
import { checkOwners } from "../data-directory/node-directory.ts";
import { checkMajorityIsLost, checkNoneIsNewer, queryVoters } from "./live-check.ts";
import { planRebuild, type StoppedNode } from "./plans.ts";
import { recoveryReport } from "./recovery-report.ts";
import { checkRebuildSource, findRecoveryTarget } from "./recovery-target.ts";
import { planRejoin } from "./rejoin.ts";
import { applyStep, hasLogDirectory, peekMetadata, readNode } from "./steps.ts";

interface RecoverOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
  readonly rejoin?: boolean;
  readonly acceptLoss?: boolean;
}

const CLIENT_STEPS =
  "Lost offsets are reused, so consumers can skip new records. Stop the clients now. Once the cluster serves, reset " +
  "the groups that its status lists, with the commands shown there, and start the clients again.";

export async function recover(given: string, options: RecoverOptions): Promise<void> {
  const { dryRun, yes, rejoin, json = false, acceptLoss = false } = options;
  const { print, progress, warn, fail } = byteProgress(json);
  const path = resolve(given);
  let lock: Lock | undefined;
  try {
    const target = findRecoveryTarget(path);
    const { clusterId, nodes, voters, config } = target;
    if (config === null) {
      if (rejoin) throw new Error("--rejoin applies to one node; specify that node's directory");
      const taken = takeLock(path);
      if ("heldBy" in taken) throw new Error(`it is in use by process ${taken.heldBy}; stop the cluster first`);
      lock = taken;
    }
    const owned = await checkOwners(clusterId, nodes);
    if (!owned.ok) throw new Error(owned.message);
    const onUnchecked = (error: unknown) => warn(`The other voters were not checked: ${errorMessageOf(error)}`);
    const running = (config && (await queryVoters(config).catch(onUnchecked))) ?? new Map<number, null>();
    const first = nodes[0]!;
    if (rejoin) {
      // A member in good standing must not be told to stop.
      const live = running.get(first.id);
      const isMember = live && votersOf(live, running).length > voters.length / 2;
      if (isMember) throw new Error(`node ${first.id} is already running with a majority of the voters`);
      const step = planRejoin(target, await readNode(first, true), running, { acceptLoss, wallMs: Date.now() });
      if (step && !dryRun) await applyStep(step);
      const part = step?.type === "set-aside" ? "log directory" : "metadata";
      const text = step ? `Its ${part} ${dryRun ? "would be" : "is"} set aside as ${step.to}` : "Nothing conflicts";
      const event = { event: dryRun ? "plan" : "done", dir: path, moved_to: step?.to ?? null };
      return print(event, `Node ${first.id} can rejoin. ${text}.${dryRun ? "" : " Start the node."}\n`, process.stdout);
    }
    const own = running.size === 0 ? null : ((await peekMetadata(first.dir))?.lineage ?? null);
    checkMajorityIsLost(target, own, running);
    if (config) checkRebuildSource(first, config);
    const isConfirmed = async (notice = "") => yes === true || (!json && (await confirm(notice)));
    const verified = nodes.filter(hasLogDirectory).map((node) => ({ ...node, ...findDamage(node.dir, progress) }));
    const damage = verified.flatMap(({ findings }) => findings);
    const hasMajority = verified.filter(({ id }) => voters.includes(id)).length > voters.length / 2;
    // QV15. For a cluster of one node, opening the directory fails with its own advice.
    for (const { dir, loss } of nodes.length > 1 || voters.length > 1 ? verified : []) {
      if (loss === null) continue;
      if (hasMajority)
        throw new Error(
          `${loss} A majority of the voters has a directory, so try to start the cluster. To rebuild it instead, ` +
            "first move away the directories that you give up",
        );
      if (dryRun || !(await isConfirmed(`${loss} The rebuild continues with what is readable.\n`)))
        throw new Error(`${loss} Put the file back, or rebuild from what is readable with --yes and without --dry-run`);
      await acceptDirectoryLoss(dir, (_level, message) => warn(message));
    }
    const stopped: StoppedNode[] = [];
    for (const node of nodes) stopped.push(await readNode(node, false));
    const intactVoters = own === null || acceptLoss ? [] : votersOf(own, running);
    const plan = planRebuild(stopped, voters, Date.now(), { isOneNode: config !== null, intactVoters });
    if (!plan.ok) throw new Error(plan.message);
    if (!acceptLoss) checkNoneIsNewer(plan.value.lineage, running);
    const silentVoters = config ? voters.filter((id) => id !== first.id && !running.has(id)) : [];
    const report = recoveryReport(plan.value, damage, silentVoters);
    print({ event: "plan", ...report.json }, report.text, process.stdout);
    if (dryRun) return;
    if (!(await isConfirmed()))
      return fail("The cluster was not rebuilt. To accept these losses, run the command again with --yes.");
    for (const step of plan.value.steps) await applyStep(step);
    const next =
      config === null
        ? `Start it with: ${commandFor("up", path)}`
        : "Start this node first, and then all the others: with their log directories where those survive, and " +
          "otherwise with empty ones. Do not put back a directory that you moved away. " +
          "The cluster serves once every voter runs.";
    print({ event: "done", dir: path }, `The cluster is rebuilt. ${next}\n${CLIENT_STEPS}\n`, process.stdout);
  } catch (error) {
    fail(`Cannot ${rejoin ? "rejoin" : "rebuild"} from ${path}: ${errorMessageOf(error).replace(/\.$/, "")}.`);
  } finally {
    lock?.release();
  }
}

/** `loss` describes the files that the directory cannot be opened without (DF9). */
function findDamage(
  dir: string,
  progress: ReturnType<typeof byteProgress>["progress"],
): { readonly findings: string[]; readonly loss: string | null } {
  const verifier = new DirectoryVerifier(dir);
  try {
    let doneBytes = 0;
    const logs = verifier.verifyLogs((bytes) => {
      doneBytes += bytes;
      progress(`Verifying ${dir}`, doneBytes, verifier.sizeBytes, { dir, verified_bytes: doneBytes });
    });
    const ranges = logs.flatMap(({ descriptor: { topicName, partition }, damage }) =>
      damage.map(({ range }) => `${dir}: ${topicName}-${partition}, offsets ${range.from} to ${range.upTo - 1}`),
    );
    const { problems, needsDecision } = verifier;
    return { findings: [...problems, ...ranges], loss: needsDecision ? problems.join(" ") : null };
  } finally {
    verifier.close();
  }
}

async function confirm(notice: string): Promise<boolean> {
  if (!process.stdin.isTTY) return false;
  process.stderr.write(notice);
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const closed = new Promise<string>((end) => terminal.once("close", () => end("")));
  const typed = terminal.question('This cannot be undone. Type "rebuild" to continue: ').catch(() => "");
  const text = await Promise.race([typed, closed]);
  terminal.close();
  return text.trim() === "rebuild";
}
