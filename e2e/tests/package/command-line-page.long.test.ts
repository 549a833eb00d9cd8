/** Every task of "Command line" as printed, in a network namespace, where its ports are free and nothing is exposed. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { namespaces } from "../../fixtures/cluster/container.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { pageText } from "../../fixtures/manual/manual-blocks.ts";
import { UserProject } from "../../fixtures/manual/user-project.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

/** By the start of a task's heading: a further command, and what the two print together. */
const EFFECTS: Readonly<Record<string, readonly [check: string, output: RegExp]>> = {
  "Check that it is running": ["", /127\.0\.0\.1:9092/],
  "Create a topic": ["", /Created topic orders \(3 partitions, replication factor 2\)\./],
  "Change a topic's retention": ["npx vitrine topics describe orders", /^retention\.ms +86400000 +topic$/m],
  "Add partitions": ["npx vitrine topics describe orders", /^(?=.*86400000)(?=.*5000000).*\n5 /s],
  "Change a topic's replication": ["npx vitrine topics describe orders", / \d,\d,\d /],
  "Delete a topic": ["npx vitrine topics describe customers || echo exit $?", /Deleted topic customers\..*exit 2/s],
  "Import a CSV": ["npx vitrine consume people --exit-at-end", /Produced 1 record to people\..*"name":"Zoë"/s],
  "Read a topic": ["", /^(?=.*key=alice header\.region=EU value=\{"id":1,"total":250\}\n)(?:[^\n]+\n){2}$/s],
  "Read the last": ["", /^(?:\{"id":\d,"total":\d+\}\n){4}$/],
  "Find records": ["", /^\{"id":\d,"total":250\}\n$/],
  "Count the records": ["", /\b2\b/],
  "Export a topic": ["wc -l orders.ndjson", /^2 /],
  "Copy records": ["", /Produced 2 records to orders-copy\./],
  "Use schemas": ["", /^\{"cents":9007199254740993\}$/m],
  "Run a SQL script": ["", /^ID \| TOTAL\n-+\+-+\n +1 \| +250$/m],
  "See a consumer": ["", /^billing +Empty +classic +0 /m],
  "Register a schema": ["curl 127.0.0.1:8081/subjects", /\["notes-value"\]/],
  "Reset a consumer": [
    "npx vitrine consume orders --group billing --max-messages 2",
    /(?:\{"id":\d,"total":\d+\}\n){2}$/,
  ],
  "Allow a web page": ["curl -iH 'Origin: http://localhost:5173' 127.0.0.1:8080/topics/orders/records", /allow-origin/],
  "Change the port": ["kcat -L -b 127.0.0.1:19092", /4 brokers/],
  "Create a user": ["npx vitrine acls check billing read --topic orders", /billing may READ/],
  "Connect from another": ["npx vitrine status", /dev\.example\.org:19092/],
  "Stop the cluster": ["", /Stopped the cluster/],
  "Connect from a Docker": ["kcat -L -b 127.0.0.1:29092", /host\.docker\.internal:29092/],
};
const SEPARATOR = "=== next task";

describeWith(namespaces(), "Command line", () => {
  test("every task works in the page's order", { timeout: 600_000 }, async () => {
    const project = new UserProject(mkdtempSync(join(tmpdir(), "vitrine-tasks-")), dirname(process.execPath));
    onTestFinished(() => project.stopAll([]).then(() => rmSync(project.dir, { recursive: true })));
    const command = join(project.dir, "node_modules/.bin/vitrine");
    mkdirSync(dirname(command), { recursive: true });
    writeFileSync(command, `#!/bin/sh\nexec node "${await vitrineEntry()}" "$@"\n`, { mode: 0o755 });
    project.write("package.json", "{}");
    project.write("people.csv", "id,name\n7,Zoë\n");
    project.write(".curlrc", "fail-with-body\nsilent\n");
    project.write("hosts", "127.0.0.1 localhost dev.example.org host.docker.internal\n");
    Object.assign(project.env, { BROWSER: "true", CURL_HOME: project.dir });

    // The rest of the page is about init files, and `init.long.test.ts` runs it.
    const [page = ""] = pageText("cli.md").split("\n## Declare state at start-up\n");
    const tasks = page.split(/^### /m).map((section) => ({
      code: Array.from(section.matchAll(/^```sh\n([^`]+)/gm), ([, code]) => code).join(""),
      effect: Object.entries(EFFECTS).find(([start]) => section.startsWith(start))?.[1],
    }));
    expect(tasks.filter(({ effect }) => effect !== undefined)).toHaveLength(Object.keys(EFFECTS).length);
    const steps = tasks.map(({ code, effect }) => `${code}${effect?.[0] ?? ""}\necho ${SEPARATOR}`);
    project.write("tasks.sh", ["ip link set lo up", "mount --bind hosts /etc/hosts", ...steps].join("\n"));
    // The cluster ends with the process namespace.
    const { stdout } = await project.run("unshare -n -p --kill-child --mount-proc bash -exo pipefail tasks.sh");
    const outputs = stdout.split(`${SEPARATOR}\n`);
    for (const [at, { code, effect }] of tasks.entries()) expect(outputs[at], code).toMatch(effect?.[1] ?? "");
  });
});
