/** How a page of the manual becomes HTML, sections and search terms. Anchors follow GitHub's rule. */
import { expect, test } from "vitest";
import { htmlPage, textHtml } from "./html.ts";
import { renderMarkdown } from "./markdown.ts";
import { partsOf, synonymsOf, termOf, withoutStopWords, wordsOf } from "./search-terms.ts";

test("each heading begins a section with its own anchor, depth and passages", () => {
  const markdown = [
    "# Topics & `more`",
    "First <b>paragraph</b>.",
    "## Limits",
    "- one\n- two",
    "### Limits",
    "| a | b |\n| - | - |\n| 1 | 2 |",
    "## Limits",
    "```\nx < y\n```",
  ].join("\n\n");
  expect(renderMarkdown(markdown).sections).toEqual([
    { anchor: "topics--more", depth: 1, heading: "Topics & more", passages: ["First <b>paragraph</b>."] },
    { anchor: "limits", depth: 2, heading: "Limits", passages: ["one", "two"] },
    { anchor: "limits-1", depth: 3, heading: "Limits", passages: ["a b", "1 2"] },
    { anchor: "limits-2", depth: 2, heading: "Limits", passages: ["x < y"] },
  ]);
});

test.for([
  ["../reference/limits.md#memory", "/docs/limits#memory"],
  ["queues.md", "/docs/queues"],
  ["./pictures/flow.webp", "/docs/flow.webp"],
  ["#below", "#below"],
  ["/openapi.json", "/openapi.json"],
  ["https://example.com/a", "https://example.com/a"],
  ["//example.com", "#"],
  ["javascript:run", "#"],
])("a link to %s leads to %s", ([written, served]) => {
  expect(renderMarkdown(`[text](${written})`).html).toBe(`<p><a href="${served}">text</a></p>\n`);
});

test("a picture has one image for each theme", () => {
  const picture =
    '<picture>\n<source media="(prefers-color-scheme: dark)" srcset="night.png">\n' +
    '<img alt="A map" src="day.png">\n</picture>';
  expect(renderMarkdown(picture).html).toBe(
    '<p><img src="/docs/day.png" alt="A map" class="light"><img src="/docs/night.png" alt="A map" class="dark"></p>\n',
  );
});

test("text, titles and queries are escaped, and bodies are not", () => {
  expect(textHtml("a<b `x --dry-run` & `<y>`")).toBe(
    "a&#60;b <code>x <span>--dry-run</span></code> &#38; <code>&#60;y&#62;</code>",
  );
  const page = htmlPage("<title>", "<p>body</p>", { contents: "<ul></ul>", query: '"q"' });
  for (const part of [
    "<title>&#60;title&#62; - ",
    "<main><p>body</p></main>",
    'value="&#34;q&#34;"',
    "<ul></ul></nav>",
  ])
    expect(page).toContain(part);
  expect(htmlPage("title", "body")).not.toMatch(/<form|id="manual-contents"/);
});

test("a question keeps names and phrasal verbs whole, and loses stop words unless it has no others", () => {
  const words = withoutStopWords(wordsOf("How do I log in, and shut down with min.insync.replicas Settings?"));
  expect(words.map(termOf)).toEqual(["login", "shutdown", "min.insync.replicas", "set"]);
  expect(withoutStopWords(["with", "the"])).toEqual(["with", "the"]);
  expect(partsOf("a.b_c-d")).toEqual(["a", "b", "c", "d"]);
  // This word is in two groups.
  expect(synonymsOf("add").toSorted()).toEqual(["create", "grow", "increase", "more", "new", "raise"].map(termOf));
});
