import { Readable } from "node:stream";
import { NODE_PRINCIPAL } from "@vitrine/core";
import { UNSECURED } from "@vitrine/http-server";
import { expect, test } from "vitest";
import type { ApiSecurity } from "../src/index.ts";
import { serve } from "./harness.ts";

test("only a node may run a backup's steps, whose results are JSON, files or errors", async () => {
  const administrator = { type: "User", name: "admin" };
  const security: ApiSecurity = {
    authenticate: ({ headers }) => ({ ...UNSECURED, principal: headers["node"] ? NODE_PRINCIPAL : administrator }),
  };
  const backups = {
    open: async () => "snapshot-1",
    async run(id: string, step: string) {
      if (step === "fail") throw new Error("the disk is full");
      return step === "files" ? Readable.from([`files of ${id}`]) : { id, step };
    },
  };
  const { app } = await serve({ security, backups });
  const post = (url: string, node = "yes") => app.inject({ method: "POST", url, headers: { host: "localhost", node } });
  expect((await post("/backups")).json()).toEqual({ id: "snapshot-1" });
  expect((await post("/backups/one/cut")).json()).toEqual({ result: { id: "one", step: "cut" } });
  expect((await post("/backups/one/files")).body).toBe("files of one");
  expect((await post("/backups/one/fail")).json()).toMatchObject({ status: 409, detail: "the disk is full" });
  for (const url of ["/backups", "/backups/one/files"]) expect((await post(url, "")).statusCode).toBe(403);
});
