// orderOf returns the indices of the first n values in ascending order, or in descending order if down is set. Equal values keep
// their order, and NaN comes last.
//
// Browsers sort plain numbers several times as fast as indices with a comparison function. So the lowest bits of each value are
// replaced by its index. Values that differ only in these bits are sorted once more with a comparison function.
export function orderOf(values: ArrayLike<number>, n = values.length, down = false): Int32Array {
  const value = (place: number) => (down ? -values[place]! : values[place]!) + 0 // + 0 turns -0 into 0
  const low = 2 ** (32 - Math.clz32(n)) - 1 // mask of the bits for an index
  const keys = new Float64Array(n)
  const words = new Uint32Array(keys.buffer)
  const out = new Int32Array(n)
  let numbers = 0
  for (let i = 0; i < n; i++) {
    const v = value(i)
    if (v !== v) continue
    keys[numbers] = Math.min(Number.MAX_VALUE, Math.max(-Number.MAX_VALUE, v))
    words[2 * numbers] = (words[2 * numbers]! & ~low) | (v < 0 ? low - i : i) // a negative number with greater bits is less, so its index is inverted
    numbers++
  }
  keys.subarray(0, numbers).sort()
  for (let i = 0; i < numbers; i++) {
    const place = words[2 * i]! & low
    out[i] = keys[i]! < 0 ? low - place : place
  }
  const alike = (i: number, k: number) =>
    words[2 * i + 1] === words[2 * k + 1] && ((words[2 * i]! ^ words[2 * k]!) & ~low) === 0
  for (let from = 0, to = 1; from < numbers; from = to++) {
    let same = true
    for (; to < numbers && alike(from, to); to++) same &&= values[out[to]!] === values[out[from]!]
    if (!same) out.subarray(from, to).sort((a, b) => value(a) - value(b) || a - b)
  }
  for (let i = 0, k = numbers; k < n; i++) if (values[i] !== values[i]) out[k++] = i
  return out
}
