/** A TypeScript compiler process that has loaded the files to mutate, and only what they import. */
import { join } from "node:path";
import { API, type Project, type Snapshot } from "typescript/sync";
import { findTypedEdits, type TypedEdit } from "./typed-edits.ts";

const configOf = (file: string) =>
  /^apps\/console\/|^packages\/live-client\/src\/react/.test(file) ? "apps/console/tsconfig.json" : "tsconfig.json";

export class TypedSources {
  readonly #root: string;
  readonly #api: API;
  readonly #loaded = new Map<string, { snapshot: Snapshot; project: Project }>();

  constructor(root: string, files: readonly string[]) {
    this.#root = root;
    this.#api = new API({ cwd: root });
    for (const [config, ofConfig] of Map.groupBy(files, configOf)) {
      const { options, fileNames } = this.#api.parseConfigFile(join(root, config));
      const declarations = fileNames.filter((path) => path.endsWith(".d.ts"));
      const rootFiles = [...ofConfig.map((file) => join(root, file)), ...declarations];
      const snapshot = this.#api.createSnapshot({ createPrograms: [{ rootFiles, compilerOptions: options }] });
      const project = snapshot.operation.createdPrograms[0].getProject();
      for (const file of ofConfig) this.#loaded.set(file, { snapshot, project });
    }
  }

  editsOf(file: string): TypedEdit[] {
    const { program, checker } = this.#loaded.get(file)!.project;
    return findTypedEdits(file, program.getSourceFile(join(this.#root, file))!, checker);
  }

  /** Whether the edited file has no new type error. A bug that the compiler reports needs no test. */
  compiles({ file, start, end, replacement }: TypedEdit): boolean {
    const { snapshot, project } = this.#loaded.get(file)!;
    const path = join(this.#root, file);
    const { text } = project.program.getSourceFile(path)!;
    const countErrors = ({ program }: Project) =>
      program.getSyntacticDiagnostics(path).length + program.getSemanticDiagnostics(path).length;
    let errors = Infinity;
    this.#api.runWithTemporaryFileUpdate(
      snapshot,
      path,
      text.slice(0, start) + replacement + text.slice(end),
      (edited) => {
        errors = countErrors(edited.getProject(project.id)!);
      },
    );
    return errors <= countErrors(project);
  }

  close(): void {
    this.#api.close();
  }
}
