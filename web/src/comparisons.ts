// Most filters compare columns with values, as in width < 64 && optimizer contains "adam". The page evaluates such filters itself, so
// that the views follow each key. The coordinator evaluates them too, and its answer is final.

import { type Column } from './column'

// Part has the values of a part of an expression for all rows: numbers, truth values or texts. A text is a constant, or the values are
// indices into the list texts of a column. Evaluating each part for all rows is several times as fast as evaluating the whole
// expression row by row.
interface Part {
  is: 'number' | 'truth' | 'text'
  of: Float64Array
  text?: string
  texts?: string[]
}

const word =
  /\s*(?:(\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)|"([^"\\]*)"|([\p{L}_][\p{L}\p{N}_.]*(?:\["[^"\\]*"\])?|&&|\|\||[<>=!]=|[-+*/()<>!,[\]]))\s*/uy

type Both = (a: number, b: number) => boolean | number

// near reports whether numbers differ only by errors of rounding: 0.30000000000000004 is shown as 0.3. Whole numbers have none.
const near = (a: number, b: number): boolean =>
  a === b || (Math.abs(a - b) <= 4e-15 * Math.min(Math.abs(a), Math.abs(b)) && (a % 1 !== 0 || b % 1 !== 0))

const signs: Record<string, Both> = {
  '<': (a, b) => a < b && !near(a, b),
  '<=': (a, b) => a <= b || near(a, b),
  '>': (a, b) => a > b && !near(a, b),
  '>=': (a, b) => a >= b || near(a, b),
  '==': near,
  '!=': (a, b) => (a < b || a > b) && !near(a, b), // false if a value is missing
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
}

const searches: Record<string, (text: string, part: string) => boolean> = {
  contains: (text, part) => text.includes(part),
  startsWith: (text, part) => text.startsWith(part),
  endsWith: (text, part) => text.endsWith(part),
}

const functions = new Map<string, (v: number) => number>([
  ['abs', Math.abs],
  ['ceil', Math.ceil],
  ['floor', Math.floor],
  ['round', (v) => Math.sign(v) * Math.round(Math.abs(v))], // halves are rounded away from 0
])

const more = new Error('the expression does more than the page knows')

// join combines two parts of the same kind, row by row.
function join(a: Part, b: Part, kind: Part['is'], is: Part['is'], both: Both): Part {
  if (a.is !== kind || b.is !== kind) throw more
  const [left, right] = [a.of, b.of]
  const of = new Float64Array(left.length)
  for (let r = 0; r < of.length; r++) of[r] = +both(left[r]!, right[r]!)
  return { is, of }
}

function compare(a: Part, sign: string, b: Part): Part {
  const search = searches[sign]
  if (a.is !== 'text' && !search) return join(a, b, 'number', 'truth', signs[sign]!)
  if (!a.texts || b.text === undefined) throw more
  if (search) {
    const found = a.texts.map((t) => Number(search(t, b.text!)))
    return { is: 'truth', of: a.of.map((place) => found[place] ?? 0) }
  }
  if (!['==', '!='].includes(sign)) throw more
  const place = a.texts.indexOf(b.text)
  return join(a, { ...b, of: b.of.fill(place) }, 'text', 'truth', signs[sign]!)
}

// meant reads a single = as ==, which it can only mean. It also quotes a word that is a value of the column it is compared with, as in
// optimizer = adamw. Strings in quotes stay as they are.
export const meant = (where: string, columns?: Map<string, Column>): string =>
  where
    .replace(/"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?|[<>=!]=|=/g, (part) => (part === '=' ? '==' : part))
    .replace(
      /"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?|([\p{L}_][\p{L}\p{N}_.]*)(\s*[=!]=\s*)([\p{L}_][\p{L}\p{N}_./-]*)/gu,
      (all, name?: string, sign?: string, word = '') =>
        name &&
        columns?.get(name)?.texts?.includes(word) &&
        !columns.has(word) &&
        !['true', 'false', 'null', 'nil'].includes(word)
          ? `${name}${sign}"${word}"`
          : all,
    )

// compared returns a 1 for each row for which the expression is true. It returns null if the page cannot evaluate the expression.
export function compared(where: string, columns: Map<string, Column>, rows: number): Uint8Array | null {
  const words: RegExpExecArray[] = []
  for (word.lastIndex = 0; word.lastIndex < where.length;) {
    const w = word.exec(where)
    if (!w) return null
    words.push(w)
  }
  let at = 0
  const take = (...list: string[]) => (list.includes(words[at]?.[3] ?? '') ? words[at++]![3]! : '')
  const chain = (part: () => Part, list: string[], kind: 'number' | 'truth', both: (sign: string) => Both) => {
    let a = part()
    for (let sign = take(...list); sign; sign = take(...list)) a = join(a, part(), kind, kind, both(sign))
    return a
  }
  const either = (): Part =>
    chain(
      () => chain(comparison, ['&&', 'and'], 'truth', () => (a, b) => a && b),
      ['||', 'or'],
      'truth',
      () => (a, b) => a || b,
    )
  const sum = () =>
    chain(
      () => chain(single, ['*', '/'], 'number', (s) => signs[s]!),
      ['+', '-'],
      'number',
      (s) => signs[s]!,
    )
  const comparison = (): Part => {
    const a = sum()
    const sign = take('<', '<=', '>', '>=', '==', '!=', ...Object.keys(searches))
    if (sign) return compare(a, sign, sum())
    if (!take('in')) return a
    if (!take('[')) throw more
    let found = compare(a, '==', single())
    while (take(',')) found = join(found, compare(a, '==', single()), 'truth', 'truth', (x, y) => x || y)
    if (!take(']')) throw more
    return found
  }
  const single = (): Part => {
    if (take('-')) return join({ is: 'number', of: new Float64Array(rows) }, single(), 'number', 'number', signs['-']!)
    if (take('(')) {
      const a = either()
      if (!take(')')) throw more
      return a
    }
    if (take('not', '!')) {
      if (words[at]?.[3] !== '(') throw more
      const a = single()
      return join(a, a, 'truth', 'truth', (v) => !v)
    }
    const [, number, text, name] = words[at++] ?? []
    const f = functions.get(name ?? '')
    if (f && words[at]?.[3] === '(') {
      const a = single()
      return join(a, a, 'number', 'number', f)
    }
    const c = columns.get(name ?? '')
    if (number !== undefined) return { is: 'number', of: new Float64Array(rows).fill(Number(number)) }
    if (text !== undefined) return { is: 'text', of: new Float64Array(rows), text }
    if (!c) throw more
    const of = c.values.subarray(0, rows)
    return c.texts ? { is: 'text', of, texts: c.texts } : { is: 'number', of }
  }
  try {
    const all = either()
    return at === words.length && all.is === 'truth' ? Uint8Array.from(all.of) : null
  } catch (e) {
    if (e !== more) throw e
    return null
  }
}
