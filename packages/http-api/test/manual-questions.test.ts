/** Search on the real manual. The questions and the patterns that recognize their answers are model-labelled. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Manual } from "../src/docs/manual.ts";

const DOCS = join(import.meta.dirname, "../../../apps/docs");
const manual = new Manual(DOCS);

/** The link and the text of each of the first three results. */
async function firstSections(question: string): Promise<[link: string, text: string][]> {
  const links = [...(await manual.search(question)).matchAll(/<li><a href="\/docs\/([^"]+)">[^<]*<\/a><p/g)];
  return Promise.all(
    links.slice(0, 3).map(async ([, link = ""]) => {
      const [name = "", anchor = ""] = link.split("#");
      const html = (await manual.page(name))!.split("</main>")[0]!;
      const section = html.split(/<h\d/).find((part) => part.startsWith(anchor ? ` id="${anchor}"` : " id="))!;
      return [link, section.replaceAll(/<[^>]+>/g, "")];
    }),
  );
}

test("every line of search-phrases.txt names a section", async () => {
  const lines = readFileSync(join(DOCS, "search-phrases.txt"), "utf8").match(/^[^#\n].*/gm)!;
  for (const line of lines) {
    const [name = "", anchor] = line.split(": ")[0]!.split("#");
    expect((await manual.page(name))?.includes(anchor ? ` id="${anchor}"` : "<h1"), line).toBe(true);
  }
});

test.each([
  ["why is my consumer not getting messages", /auto\.offset\.reset/],
  ["max.message.bytes", /max\.message\.bytes\s+1048588/],
  ["copy a postgres table into a topic", /JdbcSource/],
  ["rate limit a client", /producer_byte_rate/],
  ["is it safe for production", /track record/],
  ["How do I delete a topic", /topics delete/],
  ["keep messages forever", /retention\.ms/],
  ["run on a different port", /--port/],
  ["8080 already in use", /--port/],
  ["add a new user", /users add/],
  ["my message is too big", /max\.message\.bytes/],
  ["app in docker can't reach the broker", /host\.docker\.internal/],
  ["docker compose example", /services:/],
  ["rewind a consumer to the beginning", /groups reset/],
  ["how far behind is my consumer", /groups describe|\/lag/],
  ["where are the log files of the server", /vitrine logs/],
  ["purge a topic", /DELETE \S+\/records/],
  ["increase number of partitions", /alter.*--partitions/],
  ["send a message with curl", /curl.*-d.*\/topics/],
  ["how many messages are in a topic", /COUNT\(\*\)/],
  ["upload a csv", /text\/csv|--format csv/],
  ["enable SSL", /--secure/],
  ["use my own certificate", /--tls-cert/],
  ["I forgot the admin password", /reset-password/],
  ["log in with Keycloak", /issuer/],
  ["CORS error in the browser", /--allow-origin/],
  ["show live messages in React", /vitrine\/react/],
  ["use it in jest tests", /startVitrine/],
  ["spring boot integration test", /spring\.kafka|SPRING_KAFKA/],
  ["clean up between tests", /vitrine (?:clear|reset)|\.(?:clear|reset)\(/],
  ["simulate a broker crash", /\/kill|\.kill/],
  ["scrape with prometheus", /\/metrics/],
  ["restore from a backup", /--data-dir/],
  ["disk is full, what now", /[Ff]ree (?:disk )?space/],
  ["upgrade without downtime", /vitrine wait/],
  ["stream changes from postgres", /PostgresConnector/],
  ["write a topic to S3", /connector\.class.*S3/],
  ["register an avro schema", /subjects\/\S+\/versions/],
  ["retry failed jobs", /redrive/],
  ["skip a poison message", /offsets\/skip/],
  ["avoid duplicates when retrying a POST", /Idempotency-Key/],
  ["use the UI with my existing kafka cluster", /vitrine attach/],
  ["does it run on a mac", /macOS/],
  ["create topics automatically on startup", /--topic|--init/],
  ["access it from another machine", /--advertised-host/],
  ["shut down the cluster", /vitrine down/],
  ["run behind nginx", /proxy_pass/],
  ["tumbling window in sql", /TUMBLING/],
  ["install without node", /\.whl/],
  ["what's new", /What each release adds/],
  ["release notes", /What each release adds/],
  ["changelog", /What each release adds/],
  ["what is new in 0.5.0", /What each release adds|Prevent lost updates/],
])("one of the first three results answers: %s", async (question, answer) => {
  const sections = await firstSections(question);
  const links = sections.map(([link]) => link).join(" ");
  expect(
    sections.some(([, text]) => answer.test(text)),
    links,
  ).toBe(true);
});
