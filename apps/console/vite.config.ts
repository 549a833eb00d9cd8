import tailwindcss from "@tailwindcss/vite";
import react from "@vitejs/plugin-react";
import { defineConfig, type Plugin } from "vite";

/** Importing one constant from a file of schemas adds all of TypeBox to the first visit. */
const withoutTypeBox: Plugin = {
  name: "first visit without TypeBox",
  renderChunk(_code, { isEntry, modules }) {
    const ids = Object.keys(modules).filter((id) => modules[id]!.renderedLength > 0);
    if (!isEntry || !ids.some((id) => id.includes("/typebox/"))) return;
    const files = ids.filter((id) => id.includes("/api/src/rest/")).join(", ");
    this.error(`The first visit would load TypeBox. Move the values that the console imports out of ${files}.`);
  },
};

/**
 * One page, files with hashed names, nothing inlined: the gateway's CSP is `default-src 'self'`.
 * recharts is reached only by a dynamic import, so it becomes a chunk of its own.
 */
export default defineConfig({
  plugins: [react(), tailwindcss(), withoutTypeBox],
  // The console can be served under any path prefix. The server makes the page's links absolute.
  base: "./",
  build: {
    target: "es2023",
    outDir: "dist",
    assetsDir: "assets",
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    // Otherwise each module that lazy pages share with the first visit is a chunk, and small chunks compress badly.
    rolldownOptions: { output: { codeSplitting: { groups: [{ name: "initial", tags: ["$initial"] }] } } },
    chunkSizeWarningLimit: 900,
    reportCompressedSize: true,
    // Ships the licenses of the bundled dependencies.
    license: { fileName: "third-party.md" },
  },
  server: { proxy: { "/v1": { target: process.env["VITRINE_GATEWAY"] ?? "http://127.0.0.1:8080", ws: true } } },
});
