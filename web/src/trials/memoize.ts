// memoize keeps the result of compute for as long as its argument lives, which must never change.
export function memoize<K extends object, T>(compute: (key: K) => T): (key: K) => T {
  const cache = new WeakMap<K, T>()
  return (key) => (cache.has(key) ? cache : cache.set(key, compute(key))).get(key)!
}

// Lazy holds values that are computed when they are first needed.
export class Lazy {
  private values = new Map<string, unknown>()

  get<T>(name: string, compute: () => T): T {
    return (this.values.has(name) ? this.values : this.values.set(name, compute())).get(name) as T
  }
}

// lazyValuesOf returns the values that derive from an object, which must never change.
export const lazyValuesOf: (source: object) => Lazy = memoize(() => new Lazy())
