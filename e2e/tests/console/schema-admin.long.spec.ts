import { expect, test } from "../../fixtures/browser/browser-cluster.ts";

const REGISTRY = "/services/schema_registry";
/** A name that needs encoding in every URL that the console builds. */
const SHARED = "shop/money #1.proto";
const MONEY = 'syntax = "proto3";\nmessage Money { int64 cents = 1; }';
const order = (fields: string) => `syntax = "proto3";\nimport "money.proto";\nmessage Order { ${fields} }`;

// A cluster of its own, because the test changes the registry's default compatibility.
test.use({ clusterArgs: ["--brokers", "1"] });

test("schemas are created, their compatibility is changed, and they are deleted", async ({ ui }) => {
  const { page, cluster } = ui;
  const by = (testId: string) => page.getByTestId(testId);
  const read = async (path: string): Promise<unknown> => (await cluster.fetch(REGISTRY + path)).json();
  const draftSubject = async (subject: string, schema: string) => {
    await ui.open("/schemas");
    await by("schema-create").click();
    await by("schema-create-subject").fill(subject);
    await by("schema-create-type").selectOption("PROTOBUF");
    await by("schema-create-text").fill(schema);
  };
  const setLevel = async (button: string, level: string) => {
    await by(button).click();
    await by("compatibility-level").selectOption(level);
    await by("compatibility-save").click();
    await expect(by("compatibility-dialog")).toBeHidden();
  };
  const confirmDeletion = async (subject: string) => {
    await expect(by("schema-delete-confirm")).toBeDisabled();
    await by("schema-delete-typed").fill(subject);
    await by("schema-delete-confirm").click();
  };

  await draftSubject(SHARED, MONEY);
  await by("schema-create-confirm").click();
  await expect(by("schema-versions")).toHaveText("1");

  // The registry's error is shown next to the text, and the draft survives it.
  await draftSubject(SHARED, order("Money total = 1;"));
  await expect(by("schema-create-dialog").getByRole("alert")).toContainText("exists");
  await by("schema-create-subject").fill("sales-value");
  await by("schema-create-confirm").click();
  await expect(by("schema-create-dialog").getByRole("alert")).toContainText("money.proto");
  await by("schema-add-reference").click();
  await by("schema-reference-0-name").fill("money.proto");
  await by("schema-reference-0-subject").selectOption(SHARED);
  await by("schema-create-confirm").click();
  await expect(by("schema-level")).toHaveText("BACKWARD");
  const first = (await read("/subjects/sales-value/versions/1")) as { id: number };
  expect(first).toMatchObject({ references: [{ name: "money.proto", subject: SHARED, version: 1 }] });

  await by("schema-draft").fill(order("string total = 1;"));
  await by("schema-check").click();
  await expect(by("schema-verdict")).toHaveText("Incompatible");
  await setLevel("schema-compatibility", "NONE");
  await expect(by("schema-verdict")).toBeEmpty();
  await by("schema-check").click();
  await by("schema-register").click();
  await expect(by("schema-versions")).toHaveText("2");

  await ui.open("/schemas");
  await setLevel("schema-default-compatibility", "FULL");
  expect(await read("/config")).toMatchObject({ compatibilityLevel: "FULL" });
  await by("schema-sales-value").click();
  await expect(by("schema-level")).toHaveText("NONE");
  await setLevel("schema-compatibility", "inherited");
  await expect(by("schema-level")).toHaveText("FULL");

  await by("schema-delete").click();
  await by("schema-delete-version").selectOption("1");
  await confirmDeletion("sales-value");
  await expect(by("schema-versions")).toHaveText("1");
  expect(await read("/subjects/sales-value/versions")).toEqual([2]);
  expect((await cluster.fetch(`${REGISTRY}/schemas/ids/${first.id}`)).status).toBe(200);

  await ui.open("/schemas");
  await by(`schema-${SHARED}`).click();
  await by("schema-delete").click();
  await confirmDeletion(SHARED);
  await expect(page.locator("[data-sonner-toast][data-type=error]")).toContainText("is referenced by");

  await ui.open("/schemas/sales-value");
  await by("schema-delete").click();
  await by("schema-delete-permanent").check();
  await confirmDeletion("sales-value");
  await expect(by("schema-count")).toHaveText("1 subject");
  expect(await read("/subjects?deleted=true")).toEqual([SHARED]);
});
