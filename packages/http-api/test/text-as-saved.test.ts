/** Produces files in the formats that editors, PowerShell, Windows and spreadsheets save. */
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { serve, valuesOf } from "./harness.ts";

const ndjson = { "content-type": "application/x-ndjson" };
const plain = { "content-type": "text/plain" };
const lines = (text: string) =>
  text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Record<string, unknown>);

const utf16be = (text: string) => Buffer.from(text, "utf16le").swap16();
const MARKED: readonly [string, (text: string) => Buffer][] = [
  ["UTF-8", (text) => Buffer.from(`\ufeff${text}`)],
  ["UTF-16 LE", (text) => Buffer.from(`\ufeff${text}`, "utf16le")],
  ["UTF-16 BE", (text) => utf16be(`\ufeff${text}`)],
];

test.each(MARKED)("%s: the byte-order mark is stripped from all text bodies", async (_name, save) => {
  const h = await serve();
  const envelopes = '{"key":"a","value":1}\r\n{"key":"b","value":"Zoë"}\r\n';
  await h.send("POST", "/topics/streamed/records", save(envelopes), ndjson);
  expect(await valuesOf(h, "streamed")).toEqual(["1", '"Zoë"']);
  await h.send("POST", "/topics/lines/values?split=lines", save("eins\nzwei ë\n"), plain);
  expect(await valuesOf(h, "lines")).toEqual(["eins", "zwei ë"]);
  const json = { "content-type": "application/json" };
  await h.send("POST", "/topics/value/values", save('{"n":"Zoë"}\n'), json);
  expect(await valuesOf(h, "value")).toEqual(['{"n":"Zoë"}']);
  // /records parses curl's default content type as JSON.
  for (const type of [json, { "content-type": "application/x-www-form-urlencoded" }])
    expect((await h.send("POST", "/topics/closed/records", save('[{"value":"Zoë"},{"value":2}]'), type)).status).toBe(
      200,
    );
  expect(await valuesOf(h, "closed")).toEqual(['"Zoë"', "2", '"Zoë"', "2"]);
  expect((await h.send("PUT", "/topics/made", save('{"partitions":3}'), json)).status).toBe(201);
  expect(h.engine.topic("made")?.partitions).toHaveLength(3);
});

test("the charset of the content type is converted", async () => {
  const h = await serve();
  const latin1 = (text: string) => Buffer.from(text, "latin1");
  await h.send("POST", "/topics/t/values", latin1('{"n":"Zoë"}'), {
    "content-type": "application/json; charset=ISO-8859-1",
  });
  await h.send("POST", "/topics/t/values", latin1('"ä"\n"ö"\n'), {
    "content-type": 'application/x-ndjson;charset="latin1"',
  });
  await h.send("POST", "/topics/t/values?split=lines", latin1("grüß\n"), {
    "content-type": "text/plain; charset=windows-1252",
  });
  expect(await valuesOf(h, "t")).toEqual(['{"n":"Zoë"}', '"ä"', '"ö"', "grüß"]);
  expect(
    await h.send("POST", "/topics/t/values", "1", { "content-type": "application/json; charset=utf-7" }),
  ).toMatchObject({
    status: 415,
    json: { type: "/problems/unsupported-charset" },
  });
});

test("an undeclared non-UTF-8 line is rejected with a hint, and its neighbours are written", async () => {
  const h = await serve();
  const body = Buffer.from("one\nZoë\nthree\n", "latin1");
  for (const type of [plain, { "content-type": "application/x-www-form-urlencoded" }]) {
    const receipts = lines((await h.send("POST", "/topics/t/values?split=lines", body, type)).text);
    expect(receipts[0]!["receipts"]).toMatchObject([
      { n: 0, offset: expect.any(Number) },
      { n: 1, error: { status: 400, type: "/problems/not-utf-8", line: 2 } },
      { n: 2 },
    ]);
    expect(JSON.stringify(receipts[0]!["receipts"])).toMatch(/charset=windows-1252.*application\/octet-stream/);
  }
  expect(await valuesOf(h, "t")).toEqual(["one", "three", "one", "three"]);
  const json = await h.send("POST", "/topics/t/values", Buffer.from('{"n":"Zoë"}', "latin1"), {
    "content-type": "application/json",
  });
  expect(json).toMatchObject({ status: 400, json: { type: "/problems/invalid-json", byte: 8 } });
  expect(json.text).toMatch(/charset=windows-1252/);
  // The second byte of this character in Shift_JIS is a backslash.
  const japanese = Buffer.from([0x7b, 0x22, 0x6e, 0x22, 0x3a, 0x22, 0x83, 0x5c, 0x22, 0x7d]);
  const typed = (charset: string) => ({ "content-type": `application/json${charset}` });
  expect((await h.send("POST", "/topics/t/values", japanese, typed(""))).text).toContain("not UTF-8");
  expect((await h.send("POST", "/topics/japanese/values", japanese, typed("; charset=shift_jis"))).status).toBe(201);
  expect(await valuesOf(h, "japanese")).toEqual(['{"n":"ソ"}']);
});

test("NDJSON that is sent as JSON or with curl's default type gets a hint", async () => {
  const h = await serve();
  const response = await h.send("POST", "/topics/t/records", '{"value":1}\n{"value":2}\n');
  expect(response).toMatchObject({
    status: 400,
    json: { line: 2, hint: expect.stringContaining("application/x-ndjson") },
  });
});

test("a CSV without its content type, and a container file, get hints", async () => {
  const h = await serve();
  expect(await h.send("POST", "/topics/t/records", "id,name\n1,a\n")).toMatchObject({
    status: 400,
    json: { hint: expect.stringContaining("Content-Type: text/csv") },
  });
  for (const [file, hint] of [
    [gzipSync("id,name\n1,a\n"), "Content-Encoding: gzip"],
    [Buffer.from("PK\u0003\u0004\u0014\u0000"), "as CSV"],
  ] as const)
    for (const type of ["text/csv", "application/x-ndjson"]) {
      const { text } = await h.send("POST", "/topics/t/records", file, { "content-type": type });
      expect(lines(text)).toMatchObject([{ error: { status: 400, hint: expect.stringContaining(hint) }, taken: 0 }]);
    }
});

test("JSON that is sent as NDJSON gets a hint", async () => {
  const h = await serve();
  for (const body of ['[{"value":1},{"value":2}]', '[\n{"value":1},\n{"value":2}\n]\n']) {
    const { text } = await h.send("POST", "/topics/t/records", body, ndjson);
    expect(lines(text)).toMatchObject([{ error: { hint: expect.stringContaining("Content-Type: application/json") } }]);
  }
});

test("binary bodies retain their byte-order mark and encoding", async () => {
  const h = await serve();
  const bytes = Buffer.from([0xef, 0xbb, 0xbf, 0x5a, 0xeb, 0x0d]);
  const types = [{}, { "content-type": "application/octet-stream" }, plain, { "content-type": "image/png" }];
  for (const type of types) expect((await h.send("POST", "/topics/t/values", bytes, type)).status).toBe(201);
  await h.send("POST", "/topics/t/values?split=lines", bytes, { "content-type": "application/octet-stream" });
  const { json } = await h.send("GET", "/topics/t/records?value_format=base64");
  expect((json["records"] as unknown as { value: string }[]).map(({ value }) => value)).toEqual(
    Array.from({ length: 5 }, () => bytes.toString("base64")),
  );
});

test("an error in mid-stream reports that the preceding records were written", async () => {
  const h = await serve();
  const body = Buffer.concat([Buffer.from("\ufeff1\n2\n", "utf16le"), Buffer.from([0x33])]);
  const receipts = lines((await h.send("POST", "/topics/t/values", body, ndjson)).text);
  expect(receipts).toMatchObject([
    { error: { status: 400, side_effects: "applied" }, taken: 2, receipts: [{ offset: 0, last_offset: 1 }] },
  ]);
});

test("split=lines: CR LF and CR end a line as LF does", async () => {
  const h = await serve();
  await h.send("POST", "/topics/t/values?split=lines", "one\r\ntwo\rthree\n", plain);
  expect(await valuesOf(h, "t")).toEqual(["one", "two", "three"]);
});

test("text/csv: each row up to an invalid one becomes a JSON object, on both routes", async () => {
  const h = await serve();
  const csv = { "content-type": "text/csv" };
  const body = "id;name\r\n7;Zoë\r\n9;Max\r\n8\r\n10;Ann\r\n";
  for (const [topic, route] of [
    ["a", "values?key=id"],
    ["b", "values?split=rows&key=id"],
    ["c", "records?key=id"],
  ]) {
    const { status, text } = await h.send("POST", `/topics/${topic}/${route}`, body, csv);
    expect(status).toBe(422);
    expect(lines(text)).toMatchObject([{ line: 4, taken: 2, receipts: [{ offset: 0, last_offset: 1 }] }]);
    const { json } = await h.send("GET", `/topics/${topic}/records`);
    expect(json["records"]).toMatchObject([
      { key: "7", value: { id: 7, name: "Zoë" } },
      { key: "9", value: { id: 9, name: "Max" } },
    ]);
  }
  await h.send("POST", "/topics/t/values?separator=comma", "1,x;y\n", {
    "content-type": "text/csv; header=absent",
  });
  await h.send("POST", "/topics/t/values?split=lines", "1,2\n", csv);
  await h.send("POST", "/topics/t/values?split=none", "a,b\n1,2\n", csv);
  expect(await valuesOf(h, "t")).toEqual(['[1,"x;y"]', "1,2", "a,b\n1,2\n"]);
});

test("an ambiguous column writes nothing, and each hinted parameter reads it", async () => {
  const h = await serve();
  const upload = (query: string) =>
    h.send("POST", `/topics/t/records?${query}`, "id;net price\n1;1.249\n", { "content-type": "text/csv" });
  const { json } = await upload("");
  expect(json).toMatchObject({ status: 422, type: "/problems/column-type", line: 2, side_effects: "none" });
  for (const [hinted] of String(json["hint"]).matchAll(/types=\S+/g)) await upload(hinted);
  expect(await valuesOf(h, "t")).toEqual(["1.249", "1249", '"1.249"'].map((price) => `{"id":1,"net price":${price}}`));
});

test("RF8 the first rows of an endless CSV are written without waiting for more", async () => {
  const h = await serve();
  await h.app.listen({ port: 0, host: "127.0.0.1" });
  const headers = { "content-type": "text/csv" };
  const body = request(`${h.app.listeningOrigin}/topics/t/records`, { method: "POST", headers });
  body.write("id,zip\n1,94107\n");
  const [response] = (await once(body, "response")) as [IncomingMessage];
  await once(response, "data");
  expect(await valuesOf(h, "t")).toEqual(['{"id":1,"zip":94107}']);
  body.on("error", () => {}).end("2,02134\n");
  await expect(response.toArray()).rejects.toThrow("aborted");
  expect(await valuesOf(h, "t")).toHaveLength(1);
});

test("the complete rows of a truncated CSV are written", async () => {
  const h = await serve();
  const whole = gzipSync("a\n1\n2\n3", { level: 0 });
  const headers = { "content-type": "text/csv", "content-encoding": "gzip" };
  const { json } = await h.send("POST", "/topics/t/values", whole.subarray(0, -8), headers);
  expect(json).toMatchObject({ type: "/problems/body-cut", taken: 2 });
});

test("split=array needs an array of at most 200,000 elements", async () => {
  const h = await serve();
  for (const [body, slug] of [
    [`[0${",0".repeat(200_000)}]`, "body-too-large"],
    ["{}", "not-an-array"],
  ] as const)
    expect((await h.send("POST", "/topics/t/values?split=array", body)).json["type"]).toBe(`/problems/${slug}`);
});

test("a CSV whose line breaks curl -d stripped writes nothing, and the response explains why", async () => {
  const h = await serve();
  const csv = { "content-type": "text/csv" };
  const problem = { status: 422, records: 0, taken: 0, hint: expect.stringContaining("--data-binary") };
  expect((await h.send("POST", "/topics/t/records", "id,name1,Zoë2,Max", csv)).json).toMatchObject(problem);
  const minimal = { ...csv, prefer: "return=minimal" };
  expect((await h.send("POST", "/topics/t/records", "id,name1,Zoë2,Max", minimal)).json).toMatchObject(problem);
  expect((await h.send("POST", "/topics/t/records", "id,name\n", csv)).text).toBe("");
  expect((await h.send("POST", "/topics/t/records", "id,name\n1,Zoë", csv)).text).not.toContain("hint");
});

test("split=none stores a CSV unchanged, as one record with its content type", async () => {
  const h = await serve();
  const sent = await h.send("POST", "/topics/t/values?key=k&split=none", "a,b\n1,2\n", { "content-type": "text/csv" });
  expect(sent).toMatchObject({ status: 201, json: { offsets: [{ first_offset: 0, last_offset: 0 }] } });
  const { json } = await h.send("GET", "/topics/t/records");
  expect(json["records"]).toMatchObject([{ key: "k", headers: [["content-type", "text/csv"]], value: "a,b\n1,2\n" }]);
  const other = await h.send("POST", "/topics/t/values?split=rows", "{}", { "content-type": "application/json" });
  expect(other).toMatchObject({
    status: 415,
    json: { detail: 'split=rows requires text/csv, not "application/json"' },
  });
});

test("an event whose data is a CSV is one record", async () => {
  const h = await serve();
  const event = {
    "ce-specversion": "1.0",
    "ce-type": "t",
    "ce-source": "/s",
    "ce-id": "1",
    "content-type": "text/csv",
  };
  await h.send("POST", "/topics/t/values", "a,b\n1,2\n", event);
  expect(await valuesOf(h, "t")).toEqual(["a,b\n1,2\n"]);
});

test("CSV parameters are rejected for other bodies", async () => {
  const h = await serve();
  expect(
    await h.send("POST", "/topics/t/records?types=text", "{}", { "content-type": "application/json" }),
  ).toMatchObject({
    status: 422,
    json: { detail: "?types applies only to text/csv rows" },
  });
});

test.each([
  ['a\n1\n2\n"x', ['{"a":1}', '{"a":2}']],
  ['a,b\n1,2\n"', ['{"a":1,"b":2}']],
])("text/csv: the complete rows of %j are written before its unclosed quote is reported", async (text, values) => {
  const h = await serve();
  const sent = await h.send("POST", "/topics/t/values", text, { "content-type": "text/csv" });
  expect(lines(sent.text).at(-1)).toMatchObject({ taken: values.length, error: { side_effects: "applied" } });
  expect(await valuesOf(h, "t")).toEqual(values);
});

test("a single text value is converted from the charset that it names", async () => {
  const h = await serve();
  const post = (body: Buffer, type: string) => h.send("POST", "/topics/t/values", body, { "content-type": type });
  await post(Buffer.from("café", "latin1"), "text/plain; charset=windows-1252");
  await post(Buffer.from("\uFEFFgrüß", "utf16le"), "text/plain; charset=utf-16");
  expect(await valuesOf(h, "t")).toEqual(["café", "grüß"]);
  expect((await h.send("GET", "/topics/t/records?offset=0")).text).not.toContain("windows-1252");
  expect((await post(Buffer.from("a"), "text/plain; charset=usacii")).status).toBe(415);
});
