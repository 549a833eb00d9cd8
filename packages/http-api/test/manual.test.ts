import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { serve } from "./harness.ts";

const PAGES = {
  index:
    "# Manual\n\nSee [topics](topics.md).\n\n## Use\n\n| [G](groups.md) | x |\n\n## Run\n\n| [T](topics.md) | y |\n",
  groups:
    "# Consumer groups\n\n## Consumer lag\n\nLag is the distance to the end.\n\n## `acks=all`, again\n\nReplicas.\n",
  topics: "# Topics\n\n## Durability\n\nSet `min.insync.replicas` to 2. A `<b>` stays text. Followers may lag.\n",
};

async function serveManual(pathPrefix = "") {
  const docsDir = mkdtempSync(join(tmpdir(), "vitrine-manual-"));
  onTestFinished(() => rmSync(docsDir, { recursive: true }));
  for (const [name, text] of Object.entries(PAGES)) writeFileSync(join(docsDir, `${name}.md`), text);
  const server = await serve({ docsDir, pathPrefix });
  const get = async (path: string) => (await server.send("GET", path)).text;
  const search = (query: string) => get(`/docs?q=${encodeURIComponent(query)}`);
  const results = async (query: string) =>
    Array.from((await search(query)).matchAll(/<li><a href="([^"]+)">[^<]*<\/a><p/g), ([, href]) => href);
  return { docsDir, server, get, search, results };
}

test("the sidebar groups pages by the index's headings and outlines the current page", async () => {
  const { get } = await serveManual();
  const sidebar = (await get("/docs/groups")).split('id="manual-contents"')[1]!;
  expect(
    Array.from(sidebar.matchAll(/<summary>([^<]+)|href="([^"]+)"/g), ([, heading, href]) => heading ?? href),
  ).toEqual(["Use", "/docs/groups", "#consumer-lag", "#acksall-again", "Run", "/docs/topics"]);
  expect(sidebar.match(/<details[^>]*>/g)).toEqual(["<details open>", "<details>"]);
});

test("search ranks headings first and finds setting names, prefixes and typing errors", async () => {
  const { results, search } = await serveManual();
  expect(await results("lag")).toEqual(["/docs/groups#consumer-lag", "/docs/topics#durability"]);
  for (const query of ["min.insync.replicas", "insync", "durab", "durabilty"])
    expect(await results(query), query).toEqual(["/docs/topics#durability"]);
  expect(await search("durabilty")).toContain("No exact match");
  expect(await search("zookeeper")).toContain("No results");
});

test("search knows stop words, stems, synonyms and a section's phrases", async () => {
  const { docsDir, results, search } = await serveManual();
  writeFileSync(join(docsDir, "search-phrases.txt"), "topics#durability: fsync; power cut\n");
  for (const query of ["what is a follower", "modify", "power cuts"])
    expect(await results(query), query).toEqual(["/docs/topics#durability"]);
  expect(await search("backlog")).toContain('<p class="soft"><mark>Lag</mark> is the distance to the end.</p>');
});

test("the query and the excerpts stay text, and a query that is too long is rejected", async () => {
  const { search, server } = await serveManual();
  expect(await search("stays")).toContain("A &#60;b&#62; <mark>stays</mark> text.");
  expect(await search('"><script>alert(1)</script>')).not.toContain("<script");
  expect((await server.send("GET", `/docs?q=${"a".repeat(201)}`)).status).toBe(422);
});

test("search follows edited and deleted pages", async () => {
  const { docsDir, results } = await serveManual();
  expect(await results("quota")).toEqual([]);
  writeFileSync(join(docsDir, "topics.md"), "# Topics\n\nA quota.\n");
  expect(await results("quota")).toEqual(["/docs/topics"]);
  rmSync(join(docsDir, "topics.md"));
  expect(await results("quota")).toEqual([]);
});

test("the manual's address may end in a slash", async () => {
  const { get } = await serveManual("/kafka");
  expect(await get("/kafka/docs/")).toBe(await get("/kafka/docs"));
});

test("a page's path in the repository leads to the page, and a folder to the index", async () => {
  const { docsDir, server, get } = await serveManual("/kafka");
  mkdirSync(join(docsDir, "start"));
  writeFileSync(join(docsDir, "start/testing.md"), "# Testing\n");
  const base = await server.app.listen({ port: 0, host: "127.0.0.1" });
  const follow = async (path: string) => (await fetch(`${base}/kafka/docs/${path}`)).text();
  for (const path of ["start/testing", "start/testing.md", "testing/"])
    expect(await follow(path), path).toContain('<h1 id="testing">');
  for (const path of ["start", "start/"]) expect(await follow(path), path).toBe(await get("/kafka/docs"));
  expect(await follow("start/%2F%2Fnothing")).toContain("the manual has no page");
});

test("inline code keeps each word with a hyphen together", async () => {
  const { docsDir, get } = await serveManual();
  writeFileSync(join(docsDir, "topics.md"), "`up --data-dir <a-b>`\n");
  expect(await get("/docs/topics")).toContain("<code>up <span>--data-dir</span> <span>&#60;a-b&#62;</span></code>");
});

test("the search form and its results keep the path prefix", async () => {
  const { get, results } = await serveManual("/kafka");
  expect(await get("/kafka/docs")).toContain('action="/kafka/docs"');
  expect(await results("insync")).toEqual(["/kafka/docs/topics#durability"]);
});

test("a picture has an image for each theme, and one with any other markup stays text", async () => {
  const { docsDir, get } = await serveManual("/kafka");
  const picture = `<picture>
  <source media="(prefers-color-scheme: dark)" srcset="../images/log-dark.png">
  <img alt="A <log>" src="../images/log-light.png">
</picture>`;
  writeFileSync(join(docsDir, "topics.md"), `${picture}\n\n${picture.replace("<img", '<img onload="x()"')}\n`);
  expect((await get("/kafka/docs/topics")).match(/<img[^>]*>/g)).toEqual([
    '<img src="/kafka/docs/log-light.png" alt="A &#60;log&#62;" class="light">',
    '<img src="/kafka/docs/log-dark.png" alt="A &#60;log&#62;" class="dark">',
  ]);
});

test("markup in a page stays text", async () => {
  const { docsDir, get } = await serveManual();
  writeFileSync(join(docsDir, "topics.md"), '# Topics\n\n<a id="x" onclick="x()"></a>\n');
  expect(await get("/docs/topics")).toContain("&#60;a id=&#34;x&#34; onclick=");
});
