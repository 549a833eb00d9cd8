/**
 * `vitrine recover PATH`: rebuilds a cluster that has lost a majority of its voters, or with `--rejoin`, lets one node
 * of another history join the running voters. PATH is either the data directory of `vitrine up`, which has all nodes,
 * or a single node whose peers are on other hosts.
 *
 * A rebuild starts a new history from the metadata that has survived. It gives up whatever only the lost nodes had, and
 * cannot be undone. Therefore:
 *
 * - It is rejected if a majority of the voters is found to have the cluster's data, here or running (QV13, QV16).
 * - It neither accepts the loss of a file nor applies a step without confirmation: `--yes`, or an answer at a terminal.
 *   A dry run does neither, even with `--yes`.
 * - It prints what may be lost before the first step. If it is interrupted, it can be run again (QV12).
 *
 * This file has the order of the checks and the dialogue. `plans.ts` and `rejoin.ts` choose the steps.
 */
import { resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { type History, votersOf } from "@vitrine/broker";
import { errorMessageOf } from "@vitrine/core";
import { acceptDirectoryLoss, DirectoryVerifier } from "@vitrine/storage/sqlite/verify";
import { refusalToChangeBackup } from "../backup/restore-mark.ts";
import { byteProgress } from "../byte-progress.ts";
import { commandFor } from "../command-name.ts";
import { type Lock, takeLock } from "../data-directory/cluster-lock.ts";
import { checkOwners } from "../data-directory/node-directory.ts";
import { checkMajorityIsLost, checkNoneIsNewer, queryVoters, type RunningVoters } from "./live-check.ts";
import { type NodeLocation, planRebuild, type Rebuild, type StoppedNode } from "./plans.ts";
import { recoveryReport } from "./recovery-report.ts";
import { checkRebuildSource, findRecoveryTarget, type RecoveryTarget } from "./recovery-target.ts";
import { planRejoin } from "./rejoin.ts";
import { applyStep, hasLogDirectory, peekMetadata, readNode } from "./steps.ts";

interface RecoverOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
  readonly rejoin?: boolean;
  readonly acceptLoss?: boolean;
}

type Output = ReturnType<typeof byteProgress>;

/** One run of the command. */
interface Recovery {
  /** PATH, made absolute. */
  readonly path: string;
  readonly target: RecoveryTarget;
  /** Empty for a data directory, whose lock shows that the cluster is stopped. */
  readonly running: RunningVoters;
  readonly options: RecoverOptions;
  readonly output: Output;
}

interface VerifiedNode extends NodeLocation {
  /** All damage, for the report. */
  readonly findings: readonly string[];
  /** Describes the missing or unreadable files that the directory cannot be opened without (DF9); null if none. */
  readonly loss: string | null;
}

const NODE_STEPS =
  "Start this node first, and then all the others: with their log directories where those survive, and " +
  "otherwise with empty ones. Do not put back a directory that you moved away. " +
  "The cluster serves once every voter runs.";
const CLIENT_STEPS =
  "Stop the clients now, and start them again once the cluster serves, so that they discard their old epochs. If its " +
  "status lists groups, reset those first with the commands shown there, or they can skip records at reused offsets.";

export async function recover(given: string, options: RecoverOptions): Promise<void> {
  const output = byteProgress(options.json ?? false);
  const path = resolve(given);
  let lock: Lock | undefined;
  try {
    const target = findRecoveryTarget(path);
    const refusal = refusalToChangeBackup(path);
    if (refusal !== null) throw new Error(refusal.replace(/\.$/, ""));
    const isDataDirectory = target.config === null;
    if (isDataDirectory) {
      if (options.rejoin) throw new Error("--rejoin applies to one node; specify that node's directory");
      const taken = takeLock(path);
      if ("heldBy" in taken) throw new Error(`it is in use by process ${taken.heldBy}; stop the cluster first`);
      lock = taken;
    }
    const owned = await checkOwners(target.clusterId, target.nodes);
    if (!owned.ok) throw new Error(owned.message);

    const recovery = { path, target, running: await findRunningVoters(target, output), options, output };
    if (options.rejoin) await rejoin(recovery);
    else await rebuild(recovery);
  } catch (error) {
    const action = options.rejoin ? "rejoin" : "rebuild";
    output.fail(`Cannot ${action} from ${path}: ${errorMessageOf(error).replace(/\.$/, "")}.`);
  } finally {
    lock?.release();
  }
}

/** If the query is impossible, for example without the cluster's secret, it warns and continues as if none ran. */
async function findRunningVoters({ config }: RecoveryTarget, output: Output): Promise<RunningVoters> {
  if (config === null) return new Map();
  try {
    return await queryVoters(config);
  } catch (error) {
    output.warn(`The other voters were not checked: ${errorMessageOf(error)}`);
    return new Map();
  }
}

/** Asks for no confirmation: it only renames, and `planRejoin` requires `--accept-loss` to set records aside (QV32). */
async function rejoin({ path, target, running, options, output }: Recovery): Promise<void> {
  const { dryRun = false, acceptLoss = false } = options;
  const node = target.nodes[0]!;
  // Opening the directory of a running node fails as "in use". That would lead the operator to stop a healthy voter.
  const liveHistory = running.get(node.id);
  if (liveHistory && isMajority(votersOf(liveHistory, running).length, target))
    throw new Error(`node ${node.id} is already running with a majority of the voters`);

  const hasPeers = true;
  const step = planRejoin(target, await readNode(node, hasPeers), running, { acceptLoss, wallMs: Date.now() });
  if (step && !dryRun) await applyStep(step);

  const part = step?.type === "set-aside" ? "log directory" : "metadata";
  const change = step ? `Its ${part} ${dryRun ? "would be" : "is"} set aside as ${step.to}` : "Nothing conflicts";
  const event = { event: dryRun ? "plan" : "done", dir: path, moved_to: step?.to ?? null };
  output.print(event, `Node ${node.id} can rejoin. ${change}.${dryRun ? "" : " Start the node."}\n`, process.stdout);
}

async function rebuild(recovery: Recovery): Promise<void> {
  const { path, target, running, options, output } = recovery;
  const { nodes, voters, config } = target;
  const first = nodes[0]!;

  // These checks come before any directory is opened, because opening recovers its files, as a start does. The node's
  // history is read from a copy, and only if there are running voters to compare it with.
  const ownHistory = running.size === 0 ? null : ((await peekMetadata(first.dir))?.lineage ?? null);
  checkMajorityIsLost(target, ownHistory, running);
  if (config) checkRebuildSource(first, config);

  const verified = nodes.filter(hasLogDirectory).map((node) => verifyNode(node, output));
  await acceptLostFiles(recovery, verified);
  const plan = await planFromSurvivors(recovery, ownHistory);

  // A voter that did not respond may only be stopped, in which case no rebuild is needed. The report names it.
  const silentVoters = config ? voters.filter((id) => id !== first.id && !running.has(id)) : [];
  const damage = verified.flatMap(({ findings }) => findings);
  const report = recoveryReport(plan, damage, silentVoters);
  output.print({ event: "plan", ...report.json }, report.text, process.stdout);
  if (options.dryRun) return;
  if (!(await isConfirmed(options)))
    return output.fail("The cluster was not rebuilt. To rebuild it, run the command again with --yes.");

  for (const step of plan.steps) await applyStep(step);
  const next = config ? NODE_STEPS : `Start it with: ${commandFor("up", path)}`;
  output.print({ event: "done", dir: path }, `The cluster is rebuilt. ${next}\n${CLIENT_STEPS}\n`, process.stdout);
}

/**
 * Makes the directories that have lost a file openable, or throws (QV15). No plan can be made until they are open, and
 * accepting a loss changes the directory. So this has a confirmation of its own, before that of the plan, and a dry run
 * ends here.
 */
async function acceptLostFiles(
  { target, options, output }: Recovery,
  verified: readonly VerifiedNode[],
): Promise<void> {
  // A cluster of one node has no quorum to rebuild. Opening its directory fails with the advice for that case.
  if (target.nodes.length <= 1 && target.voters.length <= 1) return;

  const votersWithDirectory = verified.filter(({ id }) => target.voters.includes(id));
  for (const { dir, loss } of verified) {
    if (loss === null) continue;
    // The cluster may well start, and the damaged node then fetches from its peers what a rebuild would give up.
    if (isMajority(votersWithDirectory.length, target))
      throw new Error(
        `${loss} A majority of the voters has a directory, so try to start the cluster. To rebuild it instead, ` +
          "first move away the directories that you give up",
      );
    if (options.dryRun || !(await isConfirmed(options, `${loss} The rebuild continues with what is readable.\n`)))
      throw new Error(`${loss} Put the file back, or rebuild from what is readable with --yes and without --dry-run`);
    await acceptDirectoryLoss(dir, (_level, message) => output.warn(message));
  }
}

async function planFromSurvivors({ target, running, options }: Recovery, ownHistory: History | null): Promise<Rebuild> {
  // A node with peers sets a damaged file aside when it is opened, and expects to fetch those logs again. A survivor
  // may have the only copy, so it would drop readable records, even in a dry run. Opened without peers, it
  // fails instead (QV15).
  const hasPeers = false;
  const stopped: StoppedNode[] = [];
  for (const node of target.nodes) stopped.push(await readNode(node, hasPeers));

  // The plan counts on the replicas of running voters with this node's history (QV18), and a running voter with newer
  // data prevents the rebuild (QV17). With `--accept-loss`, the operator gives up their data, so neither applies.
  const intactVoters = ownHistory === null || options.acceptLoss ? [] : votersOf(ownHistory, running);
  const plan = planRebuild(stopped, target.voters, Date.now(), { isOneNode: target.config !== null, intactVoters });
  if (!plan.ok) throw new Error(plan.message);
  if (!options.acceptLoss) checkNoneIsNewer(plan.value.lineage, running);
  return plan.value;
}

function isMajority(voterCount: number, { voters }: RecoveryTarget): boolean {
  return voterCount > voters.length / 2;
}

function verifyNode({ id, dir }: NodeLocation, { progress }: Output): VerifiedNode {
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
    return { id, dir, findings: [...problems, ...ranges], loss: needsDecision ? problems.join(" ") : null };
  } finally {
    verifier.close();
  }
}

/** Without `--yes`, it prompts. A script cannot answer, so with `--json` or without a terminal, the answer is no. */
async function isConfirmed({ yes, json }: RecoverOptions, notice = ""): Promise<boolean> {
  if (yes) return true;
  if (json || !process.stdin.isTTY) return false;
  process.stderr.write(notice);
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const closed = new Promise<string>((end) => terminal.once("close", () => end("")));
  const typed = terminal.question('This cannot be undone. Type "rebuild" to continue: ').catch(() => "");
  const text = await Promise.race([typed, closed]);
  terminal.close();
  return text.trim() === "rebuild";
}
