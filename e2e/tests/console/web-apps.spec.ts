/** The examples of web-apps.md and browser-reference.md. Only the ports differ, and the workspace stands in for npm. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, type Page, test } from "@playwright/test";
import { emitDeclarations } from "../../../apps/vitrine/src/declarations.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { codeBlocks, printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { UserProject } from "../../fixtures/manual/user-project.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { ROOT } from "../../tools/run-command.ts";

const GUIDE = "web-apps.md";
const CLIENT = "packages/live-client/src";
/** The examples that name their file in the first line. */
const FILES = new Map(
  [GUIDE, "browser-reference.md"].flatMap(codeBlocks).flatMap(({ code }) => {
    const name = /^(?:\/\/|<!--|#) (\w+\.\w+)/.exec(code)?.[1];
    return name === undefined ? [] : [[name, code] as const];
  }),
);

let project: UserProject;
let cluster: RunningCluster;
let site: string;

test.beforeAll(async () => {
  const [port] = await freePorts(1);
  site = `http://localhost:${port}`;
  project = new UserProject(mkdtempSync(join(tmpdir(), "vitrine-guide-")), dirname(process.execPath));
  project.write("init.yaml", FILES.get("init.yaml")!);
  const [up] = printedCommands(GUIDE, "vitrine up").replace("5173", String(port)).split("\n");
  cluster = await startCluster({
    ephemeral: true,
    cwd: project.dir,
    args: ["--brokers", "1", ...up!.split(" --detach ")[1]!.split(" ")],
  });
  for (const [name, code] of FILES) project.write(name, code.replaceAll("http://127.0.0.1:8080", cluster.url));
  installPackages();
  project.start(`exec node node_modules/vite/bin/vite.js --port ${port} --strictPort`);
  await waitFor(() => fetch(site).catch(() => false), { what: "Vite to serve the page" });
});
test.beforeEach(async () => expect((await cluster.control("/clear")).status).toBe(204));
test.afterAll(async () => {
  await project?.stopAll([]);
  await cluster?.stop();
  if (project) rmSync(project.dir, { recursive: true, force: true, maxRetries: 20 });
});

/** The package `vitrine` has the client's sources, and the declarations that are published. */
function installPackages(): void {
  const modules = join(project.dir, "node_modules");
  mkdirSync(join(modules, "vitrine"), { recursive: true });
  const homes = { react: "e2e", "react-dom": "e2e", vite: "apps/vitrine", "@types": "apps/console" };
  for (const [name, home] of Object.entries(homes))
    symlinkSync(join(ROOT, home, "node_modules", name), join(modules, name));
  emitDeclarations([`${CLIENT}/browser.ts`, `${CLIENT}/react.ts`], join(modules, "vitrine/types"));
  const exports = { "./*": { types: `./types/${CLIENT}/*.d.ts`, default: "./*.js" } };
  project.write("node_modules/vitrine/package.json", JSON.stringify({ name: "vitrine", type: "module", exports }));
  for (const entry of ["browser", "react", "queues"])
    project.write(`node_modules/vitrine/${entry}.js`, `export * from "${join(ROOT, CLIENT, entry)}.ts";`);
  project.write("package.json", "{}");
}

async function runVitrine(command: string): Promise<void> {
  await project.run(`${command.replace("npx vitrine", `node '${await vitrineEntry()}'`)} --url ${cluster.url}`);
}

const region = (page: Page, name: string) => page.getByRole("region", { name });
const click = (page: Page, name: string) => page.getByRole("button", { name }).click();
const write = (topic: string, records: object[]) =>
  cluster.json(`/topics/${topic}/records`, { method: "POST", body: JSON.stringify(records) });
const valuesOf = async <Value>(topic: string) =>
  (await cluster.json<{ records: { value: Value }[] }>(`/topics/${topic}/latest`)).records.map(({ value }) => value);

test("the curl requests create, change, read and delete a key", async () => {
  const requests = printedCommands(GUIDE, "-X PATCH").replaceAll("localhost:8080", new URL(cluster.url).host);
  const { stdout } = await project.run(requests.replaceAll("curl ", "curl -fsS --noproxy '*' "));
  expect(stdout).toContain('{"title":"No VPN","votes":0,"owner":"ann"}'.repeat(2));
  expect(await valuesOf("tickets")).toEqual([]);
});

test("the examples type-check against the published declarations", async () => {
  const flags = "--ignoreConfig --noEmit --strict --jsx react-jsx --module preserve --target esnext --lib esnext,dom";
  await project.run(`'${ROOT}/node_modules/.bin/tsc' ${flags} *.ts *.tsx`);
});

test("the options for Playwright declare the guide's topics", async () => {
  project.write(
    "declared.mjs",
    `import { startVitrine } from "${join(await vitrineEntry(), "../index.js")}";
     import { vitrineOptions } from "./options.ts";
     const { url, stop } = await startVitrine(vitrineOptions);
     for (const name of ["notes", "tickets", "slots"])
       console.log(name + " " + /"compact"/.test(await (await fetch(url + "/topics/" + name)).text()));
     await stop();`,
  );
  expect((await project.run("node declared.mjs")).stdout).toBe("notes false\ntickets true\nslots true\n");
});

test("the backend's script writes, reads and loads without a listener, and then exits", async () => {
  await write("tickets", [{ key: "t0", value: { title: "No coffee", votes: 0 } }]);
  expect(await project.run("node report.mjs")).toEqual({ stdout: "created\nNo VPN\nt0 t2\n", stderr: "" });
  expect((await project.run("node report.mjs")).stdout).toBe("exists\nNo VPN\nt0 t2\n");
});

test("two backends give no ticket two owners and no agent three tickets, also if requests are repeated", async () => {
  const ids = ["a", "b", "c", "d", "e", "f", "g"];
  await write(
    "tickets",
    ids.map((key) => ({ key, value: { title: key, votes: 0 } })),
  );
  project.write(
    "race.mjs",
    `import { openDesk } from "./desk.mjs";
     const desks = [openDesk("${cluster.url}"), openDesk("${cluster.url}")];
     const requests = ${JSON.stringify(ids)}.flatMap((id) => ["x", "y", "z"].map((agent) => [id, agent]));
     const assign = (request, at) => desks[at % 2].assign(...request);
     const first = await Promise.all(requests.map(assign));
     const second = [];
     for (const [at, request] of requests.entries()) second.push(await assign(request, at + 1));
     const winners = (results) => requests.filter((_, at) => results[at] === "assigned").map((pair) => pair.join(" "));
     console.log(JSON.stringify([winners(first), winners(second)]));
     for (const desk of desks) desk.close();`,
  );
  const [first, second] = JSON.parse((await project.run("node race.mjs")).stdout) as [string[], string[]];
  expect(first.length).toBeGreaterThan(0);
  expect(second).toEqual(expect.arrayContaining(first));
  expect(second.map((pair) => pair.at(-1)!).toSorted()).toEqual(["x", "x", "y", "y", "z", "z"]);
  const tickets = await valuesOf<{ title: string; owner?: string }>("tickets");
  const owned = tickets.flatMap(({ title, owner }) => (owner ? `${title} ${owner}` : []));
  expect(owned.toSorted()).toEqual(second.toSorted());
  const reserved = (await valuesOf<{ ticketId: string }[]>("slots")).flat().map(({ ticketId }) => ticketId);
  expect(reserved.toSorted()).toEqual(second.map((pair) => pair[0]!).toSorted());
});

test("overlapping calls never leave an owner without a slot, and a sweep frees exactly the unused ones", async () => {
  await write(
    "tickets",
    ["a", "b", "c"].map((key) => ({ key, value: { title: key, votes: 0 } })),
  );
  project.write(
    "overlap.mjs",
    `import { connect, latestStore } from "vitrine/browser";
     import { openDesk } from "./desk.mjs";
     const [desks, cluster] = [[0, 1, 2].map(() => openDesk("${cluster.url}")), connect("${cluster.url}")];
     const [tickets, slots] = ["tickets", "slots"].map((topic) => latestStore(cluster, topic));
     const counts = { owned: 0, withoutSlot: 0, unused: 0 };
     for (let round = 0; round < 12; round++) {
       const { values: before } = await tickets.load();
       const calls = [...before].flatMap(([id, { owner }], at) => [
         ...desks.map((desk) => desk.assign(id, (round + at) % 3 ? "x" : "y")),
         owner && desks[round % 3].unassign(id, owner),
         round % 4 === at && tickets.set(id, { title: id, votes: 0 }),
       ]);
       await Promise.all(calls);
       const [{ values: after }, { values: held }] = await Promise.all([tickets.load(), slots.load()]);
       for (const { owner, slotId } of after.values())
         if (owner) counts[held.get(owner).some(({ id }) => id === slotId) ? "owned" : "withoutSlot"]++;
       // As if all reservations were old.
       for (const agent of held.keys()) await slots.tryUpdate(agent, (all) => all.map((one) => ({ ...one, atMs: 0 })));
       await desks[0].sweep();
       const owners = [...after.values()].filter(({ owner }) => owner);
       counts.unused += Math.abs([...(await slots.load()).values.values()].flat().length - owners.length);
     }
     console.log(JSON.stringify(counts));
     for (const one of [...desks, cluster]) one.close();`,
  );
  const counts = JSON.parse((await project.run("node overlap.mjs")).stdout) as { owned: number };
  expect(counts.owned).toBeGreaterThan(5);
  expect(counts).toMatchObject({ withoutSlot: 0, unused: 0 });
});

test("the total follows the page's and the worker's changes, and the worker stops at a signal", async ({ page }) => {
  await write("tickets", [{ key: "t0", value: { title: "No coffee", votes: 2, owner: "ann" } }]);
  await page.goto(`${site}/#ann`);
  await expect(region(page, "Workload")).toHaveText("Liveann: 1 assigned, 2 votes");
  for (const name of ["Create", "Vote", "Take"]) await click(page, name);
  await expect(region(page, "Workload")).toHaveText("Liveann: 2 assigned, 3 votes");

  await click(page, "Escalate");
  const backend = project.start("exec node backend.mjs");
  await expect(region(page, "Tickets")).toContainText("Printer jam: 1 votes, lead");
  await expect(region(page, "Workload")).toHaveText("Liveann: 1 assigned, 2 voteslead: 1 assigned, 1 votes");
  await click(page, "Delete");
  await expect(region(page, "Workload")).toHaveText("Liveann: 1 assigned, 2 votes");
  backend.signalGroup("SIGTERM");
  expect(await backend.closed, backend.stderr()).toMatchObject({ code: 0 });
});

test("a group member continues after the records that its earlier run has processed", async () => {
  for (const [offset, text] of ["first", "second"].entries()) {
    await project.run(`node send.mjs ${text}`);
    const member = project.start("exec node archive.mjs");
    await member.prints("archived:");
    member.signalGroup("SIGINT");
    expect(await member.closed, member.stderr()).toMatchObject({ code: 0 });
    expect(member.stdout()).toContain('assigned: {"chat":[0]}\n');
    expect(member.stdout().match(/^archived.*/gm)).toEqual([`archived: ${offset} ${text}`]);
  }
});

test("the printed page token shows the total and adds a job, but cannot change a ticket", async () => {
  await using secured = await startCluster({
    secure: true,
    cwd: project.dir,
    args: ["--brokers", "1", "--init", "init.yaml"],
  });
  await secured.json("/topics/tickets/keys/t1", { method: "PUT", body: '{"votes":2,"owner":"ann"}' });
  const body = codeBlocks(GUIDE).find(({ code }) => code.includes('"grants"'))!.code;
  const { token } = await secured.json<{ token: string }>("/page-tokens", { method: "POST", body });
  project.write(
    "visitor.mjs",
    `import { connect, latestStore, tableStore } from "vitrine/browser";
     const cluster = connect("${secured.url}", { token: "${token}" });
     const { rows, error } = await new Promise((resolve) =>
       tableStore(cluster, "workload").subscribe((table) => (table.rows[0] || table.status === "error") && resolve(table)));
     await cluster.produce("escalations", { key: "t1", value: { to: "lead" } });
     const status = await latestStore(cluster, "tickets").delete("t1").catch(({ problem }) => problem.status);
     console.log(JSON.stringify({ rows, error, status }));
     cluster.close();`,
  );
  const { stdout } = await project.run(`NODE_EXTRA_CA_CERTS='${secured.security.ca_file}' node visitor.mjs`);
  expect(JSON.parse(stdout)).toMatchObject({ rows: [{ OWNER: "ann", TICKETS: 1, VOTES: 2 }], status: 403 });
});

test("pages with and without React share the notes and tickets, and one of them takes a ticket", async ({
  context,
}) => {
  const open = async (path: string) => {
    const page = await context.newPage();
    await page.goto(`${site}/${path}`);
    return page;
  };
  await write(
    "notes",
    Array.from({ length: 25 }, (_, at) => ({ key: "t1", value: `note ${at}` })),
  );
  const [ann, bob] = [await open("#ann"), await open("#bob")];
  const plain = await open("plain.html");
  await expect(region(ann, "Tickets")).toHaveText("LiveNo tickets");

  await expect(region(bob, "Notes").getByRole("paragraph")).toHaveCount(20);
  await click(bob, "Load earlier");
  await click(ann, "Add note");
  await expect(region(bob, "Notes").getByRole("paragraph")).toHaveCount(26);
  await expect(plain.locator("#notes")).toContainText("note 24\nann called the customer");

  await click(ann, "Create");
  await expect(plain.getByRole("status")).toHaveText("Live");
  await expect(plain.locator("#tickets")).toHaveText("t1 Printer jam");
  await Promise.all([ann, bob].map((page) => page.getByRole("button", { name: "Vote" }).dblclick()));
  for (const page of [ann, bob]) await expect(region(page, "Tickets")).toHaveText("LivePrinter jam: 4 votes, open");
  await Promise.all([click(ann, "Take"), click(bob, "Take")]);
  const outcomes = async () =>
    (await Promise.all([ann, bob].map((page) => page.getByRole("alert").innerText()))).join();
  await expect.poll(outcomes).toMatch(/^(?:It is yours,ann has it|bob has it,It is yours)$/);
  await click(plain, "Take");
  await expect(plain.getByRole("alert")).toHaveText("It is not available");

  await click(bob, "Delete");
  await expect(region(ann, "Tickets")).toHaveText("LiveNo tickets");
  await click(ann, "Take");
  await expect(ann.getByRole("alert")).toHaveText("It was deleted");
  await click(ann, "Create");
  await expect(region(bob, "Tickets")).toContainText("open");
  await click(plain, "Take");
  await expect(plain.getByRole("alert")).toHaveText("It is yours");
  await expect(region(ann, "Notes")).toContainText("cy took the ticket");

  await runVitrine("npx vitrine topics alter tickets --config max.message.bytes=80");
  await click(ann, "Vote");
  await expect(ann.getByRole("alert")).toContainText("max.message.bytes");
  await expect(region(ann, "Tickets")).toHaveText("LivePrinter jam: 0 votes, cy");

  await cluster.stop();
  await expect(region(ann, "Tickets")).toHaveText("Not current: disconnectedPrinter jam: 0 votes, cy");
  await expect(plain.getByRole("status")).toHaveText("Not current: disconnected");
});
