/** The registry behind `mock://NAME`. Like Confluent's, it lasts as long as the process and checks no compatibility. */
import type { RegistryRequest, SchemaBody } from "@vitrine/formats/registry-client";

const registries = new Map<string, MockRegistry>();

export function mockRegistry(url: string): MockRegistry {
  if (!registries.has(url)) registries.set(url, new MockRegistry());
  return registries.get(url)!;
}

class MockRegistry {
  /** The index plus one is the id. */
  readonly #schemas: string[] = [];
  /** The ids of each subject's versions. */
  readonly #subjects = new Map<string, number[]>();

  respond(request: RegistryRequest): { readonly status: number; readonly text: string } {
    const found = this.#find(request);
    if (found !== null) return { status: 200, text: JSON.stringify(found) };
    return { status: 404, text: JSON.stringify({ error_code: 40403, message: `${request.path} was not found` }) };
  }

  #find({ path, body }: RegistryRequest): SchemaBody | null {
    const [, collection, name, part, version] = path.split("?")[0]!.split("/");
    if (collection === "schemas") return this.#byId(Number(part));
    const ids = this.#subjects.get(name!) ?? [];
    if (body === undefined) return this.#byId(version === "latest" ? ids.at(-1) : ids[Number(version) - 1]);
    const schema = JSON.stringify(body);
    let id = this.#schemas.indexOf(schema) + 1;
    if (!ids.includes(id)) {
      if (part !== "versions") return null;
      id ||= this.#schemas.push(schema);
      ids.push(id);
      this.#subjects.set(name!, ids);
    }
    return { ...body, id, version: ids.indexOf(id) + 1 };
  }

  #byId(id = 0): SchemaBody | null {
    const schema = this.#schemas[id - 1];
    return schema === undefined ? null : { ...(JSON.parse(schema) as SchemaBody), id };
  }
}
