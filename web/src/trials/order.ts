// sortedIndices returns the indices of the values in ascending or descending order. Equal values keep
// their order, and NaN comes last.
//
// Browsers sort plain numbers several times as fast as indices with a comparison function. So the lowest bits of each
// value are replaced by its index. Values that differ only in these bits are sorted once more with a comparison
// function.
export function sortedIndices(values: ArrayLike<number>, descending = false): Int32Array {
  const count = values.length
  const value = (index: number) => (descending ? -values[index]! : values[index]!) + 0 // + 0 turns -0 into 0
  const low = 2 ** (32 - Math.clz32(count)) - 1 // mask of the bits for an index
  const keys = new Float64Array(count)
  const words = new Uint32Array(keys.buffer)
  const out = new Int32Array(count)
  let numbers = 0
  for (let i = 0; i < count; i++) {
    const v = value(i)
    if (v !== v) continue
    keys[numbers] = Math.min(Number.MAX_VALUE, Math.max(-Number.MAX_VALUE, v))
    // A negative number with greater bits is less, so its index is inverted.
    words[2 * numbers] = (words[2 * numbers]! & ~low) | (v < 0 ? low - i : i)
    numbers++
  }
  keys.subarray(0, numbers).sort()
  for (let i = 0; i < numbers; i++) {
    const index = words[2 * i]! & low
    out[i] = keys[i]! < 0 ? low - index : index
  }
  const sameHighBits = (i: number, k: number) =>
    words[2 * i + 1] === words[2 * k + 1] && ((words[2 * i]! ^ words[2 * k]!) & ~low) === 0
  for (let from = 0, to = 1; from < numbers; from = to++) {
    let same = true
    for (; to < numbers && sameHighBits(from, to); to++) same &&= values[out[to]!] === values[out[from]!]
    if (!same) out.subarray(from, to).sort((a, b) => value(a) - value(b) || a - b)
  }
  for (let i = 0, k = numbers; k < count; i++) if (values[i] !== values[i]) out[k++] = i
  return out
}

// sortedSample returns some thousand finite values in ascending order, which is enough to estimate quantiles.
export function sortedSample(values: ArrayLike<number>): number[] {
  const sample: number[] = []
  const step = Math.max(1, Math.floor(values.length / 2000))
  for (let i = 0; i < values.length; i += step) if (Number.isFinite(values[i])) sample.push(values[i]!)
  return sample.sort((a, b) => a - b)
}
