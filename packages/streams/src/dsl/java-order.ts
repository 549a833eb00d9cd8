/** The iteration order of Java's collections, on which the text of a topology's description depends. */

/** The order of a `HashSet` to which the names were added. */
export function hashOrder(names: readonly string[]): string[] {
  let capacity = 16;
  while (names.length > capacity * 0.75) capacity *= 2;
  const bucketOf = (name: string) => {
    let hash = 0;
    for (let index = 0; index < name.length; index++) hash = (Math.imul(hash, 31) + name.charCodeAt(index)) | 0;
    return (hash ^ (hash >>> 16)) & (capacity - 1);
  };
  return names.toSorted((a, b) => bucketOf(a) - bucketOf(b));
}

interface Tree {
  readonly name: string;
  isRed: boolean;
  readonly sides: (Tree | null)[];
}

/** Makes the child on `side` the root. */
function rotate(tree: Tree, side: number): Tree {
  const top = tree.sides[side]!;
  tree.sides[side] = top.sides[1 - side]!;
  top.sides[1 - side] = tree;
  return top;
}

function insert(tree: Tree | null, name: string, compare: (a: string, b: string) => number): Tree {
  if (tree === null) return { name, isRed: true, sides: [null, null] };
  const side = compare(name, tree.name) < 0 ? 0 : 1;
  const child = (tree.sides[side] = insert(tree.sides[side]!, name, compare));
  const redSide = child.isRed ? child.sides.findIndex((next) => next?.isRed) : -1;
  if (redSide < 0) return tree;
  tree.isRed = true;
  const sibling = tree.sides[1 - side];
  if (sibling?.isRed) {
    sibling.isRed = child.isRed = false;
    return tree;
  }
  if (redSide !== side) tree.sides[side] = rotate(child, redSide);
  return Object.assign(rotate(tree, side), { isRed: false });
}

/** A red-black tree, as `TreeSet` is. Its shape matters because the comparison changes between insertions. */
export class TreeOrder {
  #root: Tree | null = null;

  add(name: string, compare: (a: string, b: string) => number): void {
    this.#root = Object.assign(insert(this.#root, name, compare), { isRed: false });
  }

  names(tree = this.#root): string[] {
    return tree === null ? [] : [...this.names(tree.sides[0]), tree.name, ...this.names(tree.sides[1])];
  }
}
