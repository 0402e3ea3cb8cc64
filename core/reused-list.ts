/** A list that keeps its storage when it is emptied. Setting the length of an array calls into V8's runtime. */
export class ReusedList<T> {
  readonly items: T[] = []
  length = 0

  push(item: T): void {
    this.items[this.length++] = item
  }

  toArray(): T[] {
    return this.items.slice(0, this.length)
  }
}
