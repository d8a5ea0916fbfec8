/**
 * Hierarchical self-clocked fair queuing. Each item has a path, such as class, address and caller. At every level, the
 * branches that have items are served in proportion to their weights, measured in cost. A branch without items has no state.
 */

export interface Share {
  readonly name: string;
  readonly weight: number;
}

class Branch<Item> {
  readonly share: Share;
  /** Only at the end of a path, oldest first. */
  items: Item[] = [];
  readonly byName = new Map<string, Branch<Item>>();
  /** Ascending by `finish`. */
  order: Branch<Item>[] = [];
  size = 0;
  /** Virtual time: the `finish` of the child that was served last. */
  clock = 0;
  /** Its turn, on its parent's clock. */
  finish = 0;
  /** The virtual time that its next item takes. */
  step = 0;

  constructor(share: Share) {
    this.share = share;
  }

  get next(): Item | undefined {
    return this.items[0] ?? this.order[0]?.next;
  }

  schedule(child: Branch<Item>, cost: number): void {
    child.step = cost / child.share.weight;
    child.finish = this.clock + child.step;
    this.order.splice(this.order.findLastIndex(({ finish }) => finish <= child.finish) + 1, 0, child);
  }

  dropEmpty(): void {
    for (const { size, share } of this.order) if (size === 0) this.byName.delete(share.name);
    this.order = this.order.filter(({ size }) => size > 0);
  }
}

export class FairQueue<Item> {
  readonly #root = new Branch<Item>({ name: "", weight: 1 });
  readonly #costOf: (item: Item) => number;

  constructor(costOf: (item: Item) => number) {
    this.#costOf = costOf;
  }

  get size(): number {
    return this.#root.size;
  }

  /** What {@link shift} would return. */
  get next(): Item | undefined {
    return this.#root.next;
  }

  /** No path may be the beginning of another. */
  push(path: readonly Share[], item: Item): void {
    let branch = this.#root;
    for (const share of path) {
      branch.size++;
      let child = branch.byName.get(share.name);
      if (!child) {
        child = new Branch(share);
        branch.byName.set(share.name, child);
        branch.schedule(child, this.#costOf(item));
      }
      branch = child;
    }
    branch.size++;
    branch.items.push(item);
  }

  shift(): Item | undefined {
    return this.size === 0 ? undefined : this.#shift(this.#root);
  }

  #shift(branch: Branch<Item>): Item | undefined {
    branch.size--;
    const child = branch.order.shift();
    if (!child) return branch.items.shift();
    branch.clock = child.finish;
    const item = this.#shift(child);
    const { next } = child;
    if (next === undefined) branch.byName.delete(child.share.name);
    else branch.schedule(child, this.#costOf(next));
    return item;
  }

  /** Removes the newest item of the branch that has the most work waiting for its weight, at every level. */
  evict(): Item | undefined {
    return this.size === 0 ? undefined : this.#evict(this.#root);
  }

  #evict(branch: Branch<Item>): Item | undefined {
    branch.size--;
    let heaviest: Branch<Item> | undefined;
    let most = 0;
    for (const child of branch.order) {
      const work = child.size * child.step;
      if (work < most) continue;
      most = work;
      heaviest = child;
    }
    if (!heaviest) return branch.items.pop();
    const item = this.#evict(heaviest);
    if (heaviest.size === 0) {
      branch.byName.delete(heaviest.share.name);
      branch.order.splice(branch.order.lastIndexOf(heaviest), 1);
    }
    return item;
  }

  /** Removes and returns the matching items. Each path's are tested oldest first, and the rest keep their turn. */
  remove(matches: (item: Item) => boolean): Item[] {
    const removed: Item[] = [];
    const visit = (branch: Branch<Item>): void => {
      const before = removed.length;
      const kept: Item[] = [];
      for (const item of branch.items) (matches(item) ? removed : kept).push(item);
      for (const child of branch.order) visit(child);
      if (removed.length === before) return;
      branch.items = kept;
      branch.size -= removed.length - before;
      branch.dropEmpty();
    };
    visit(this.#root);
    return removed;
  }
}
