// Most filters compare columns with values, as in width < 64 && optimizer contains "adam". The page evaluates such
// filters itself, so that the views follow each keystroke, even after swath has exited. It leaves all others to the
// coordinator. The tests of both read web/test/filters.json.

import { type Column } from './column'

// Operand has the values of a part of an expression for all rows: numbers, booleans or strings. A string is a constant,
// or the values are indices into the list texts of a column. Evaluating each part for all rows is several times as fast
// as evaluating the whole expression row by row.
interface Operand {
  type: 'number' | 'truth' | 'boolean' | 'text' // unlike the truth of a comparison, a boolean may be missing
  values: Float64Array
  text?: string
  texts?: string[]
  isState?: boolean
}

// The coordinator also knows finer states, such as "diverged".
const recordedStates = ['pending', 'waiting', 'running', 'finished', 'failed', 'cancelled']

const tokenPattern =
  /\s*(?:(\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)|"([^"\\]*)"|([\p{L}_][\p{L}\p{N}_.]*(?:\["[^"\\]*"\])?|&&|\|\||[<>=!]=|[-+*/()<>!,[\]]))\s*/uy

type BinaryOperation = (a: number, b: number) => boolean | number

// nearlyEqual reports whether numbers differ only by errors of rounding: 0.30000000000000004 is shown as 0.3. Integers
// have none.
export const nearlyEqual = (a: number, b: number): boolean =>
  a === b || (Math.abs(a - b) <= 4e-15 * Math.min(Math.abs(a), Math.abs(b)) && (a % 1 !== 0 || b % 1 !== 0))

// mayBeRounded reports whether a number may stand for several integers, which the coordinator tells apart.
export const mayBeRounded = (v: number): boolean => Math.abs(v) > Number.MAX_SAFE_INTEGER

export const isAtMost = (a: number, b: number): boolean => a <= b || nearlyEqual(a, b)

const operators: Record<string, BinaryOperation> = {
  '<': (a, b) => a < b && !nearlyEqual(a, b),
  '<=': isAtMost,
  '>': (a, b) => a > b && !nearlyEqual(a, b),
  '>=': (a, b) => isAtMost(b, a),
  '==': nearlyEqual,
  '!=': (a, b) => !Number.isNaN(a) && !Number.isNaN(b) && !nearlyEqual(a, b), // false if a value is missing
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
}

const stringOperators: Record<string, (text: string, part: string) => boolean> = {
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

const unsupportedExpression = new Error('the expression does more than the page knows')

// combineOperands combines two operands of the same type, row by row.
function combineOperands(
  a: Operand,
  b: Operand,
  operandType: Operand['type'],
  resultType: Operand['type'],
  operation: BinaryOperation,
): Operand {
  if (a.type !== operandType || b.type !== operandType) throw unsupportedExpression
  const [left, right] = [a.values, b.values]
  const values = new Float64Array(left.length)
  for (let r = 0; r < values.length; r++) values[r] = +operation(left[r]!, right[r]!)
  return { type: resultType, values }
}

function compareOperands(a: Operand, operator: string, b: Operand): Operand {
  const search = stringOperators[operator]
  const type = a.type === 'boolean' && ['==', '!='].includes(operator) ? 'boolean' : 'number'
  if (a.type !== 'text' && !search) return combineOperands(a, b, type, 'truth', operators[operator]!)
  if (!a.texts || b.text === undefined) throw unsupportedExpression
  if (search) {
    const found = a.texts.map((t) => Number(search(t, b.text!)))
    return { type: 'truth', values: a.values.map((place) => found[place] ?? 0) }
  }
  if (!['==', '!='].includes(operator) || (a.isState && !recordedStates.includes(b.text))) throw unsupportedExpression
  const place = a.texts.indexOf(b.text)
  return combineOperands(a, { ...b, values: b.values.fill(place) }, 'text', 'truth', operators[operator]!)
}

// columnOperand returns the values of a column that has one type. The category null is a missing value.
function columnOperand({ of, name, type, values, texts, literals }: Column): Operand {
  if (type === 'list' || type === 'mixed') throw unsupportedExpression
  if (!literals) return { type, values, ...(type === 'text' && { texts: [] }) }
  const valueOf = (literal: string, i: number) =>
    literal === 'nil' ? NaN : type === 'number' ? Number(literal) : type === 'boolean' ? Number(literal === 'true') : i
  const categories = literals.map(valueOf)
  return {
    type,
    values: values.map((v) => categories[v] ?? NaN),
    ...(type === 'text' && { texts: texts!, isState: of === 'trial' && name === 'state' }),
  }
}

// fixEqualsAndQuoteValues reads a single = as ==, which it can only mean. It also quotes a word that is a value of the
// column it is compared with, as in optimizer = adamw. Strings in quotes stay as they are.
export const fixEqualsAndQuoteValues = (where: string, columns: Column[]): string =>
  where
    .replace(/"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?|[<>=!]=|=/g, (part) => (part === '=' ? '==' : part))
    .replace(
      /"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?|([\p{L}_][\p{L}\p{N}_.]*)(\s*[=!]=\s*)([\p{L}_][\p{L}\p{N}_./-]*)/gu,
      (all, name?: string, operator?: string, word = '') =>
        name &&
        columns.find((c) => c.expr === name)?.literals?.includes(`"${word}"`) &&
        !columns.some((c) => c.expr === word) &&
        !['true', 'false', 'null', 'nil'].includes(word)
          ? `${name}${operator}"${word}"`
          : all,
    )

// evaluateFilterIfSupported returns a 1 for each row for which the expression is true. It returns null if the page
// cannot evaluate the expression.
export function evaluateFilterIfSupported(where: string, columns: Column[], rowCount: number): Uint8Array | null {
  const tokens: RegExpExecArray[] = []
  for (tokenPattern.lastIndex = 0; tokenPattern.lastIndex < where.length;) {
    const w = tokenPattern.exec(where)
    if (!w) return null
    tokens.push(w)
  }
  let at = 0
  const acceptToken = (...symbols: string[]) => (symbols.includes(tokens[at]?.[3] ?? '') ? tokens[at++]![3]! : '')
  const parseChain = (
    parseOperand: () => Operand,
    symbols: string[],
    operandType: 'number' | 'truth',
    operationOf: (operator: string) => BinaryOperation,
  ) => {
    let a = parseOperand()
    for (let operator = acceptToken(...symbols); operator; operator = acceptToken(...symbols))
      a = combineOperands(a, parseOperand(), operandType, operandType, operationOf(operator))
    return a
  }
  const parseOr = (): Operand =>
    parseChain(
      () => parseChain(parseComparison, ['&&', 'and'], 'truth', () => (a, b) => a && b),
      ['||', 'or'],
      'truth',
      () => (a, b) => a || b,
    )
  const parseSum = () =>
    parseChain(
      () => parseChain(parseUnary, ['*', '/'], 'number', (s) => operators[s]!),
      ['+', '-'],
      'number',
      (s) => operators[s]!,
    )
  const parseComparison = (): Operand => {
    const a = parseSum()
    const operator = acceptToken('<', '<=', '>', '>=', '==', '!=', ...Object.keys(stringOperators))
    if (operator) return compareOperands(a, operator, parseSum())
    if (!acceptToken('in')) return a
    if (!acceptToken('[')) throw unsupportedExpression
    let found = compareOperands(a, '==', parseUnary())
    while (acceptToken(','))
      found = combineOperands(found, compareOperands(a, '==', parseUnary()), 'truth', 'truth', (x, y) => x || y)
    if (!acceptToken(']')) throw unsupportedExpression
    return found
  }
  const parseUnary = (): Operand => {
    if (acceptToken('-'))
      return combineOperands(
        { type: 'number', values: new Float64Array(rowCount) },
        parseUnary(),
        'number',
        'number',
        operators['-']!,
      )
    if (acceptToken('(')) {
      const a = parseOr()
      if (!acceptToken(')')) throw unsupportedExpression
      return a
    }
    if (acceptToken('not', '!')) {
      if (tokens[at]?.[3] !== '(') throw unsupportedExpression
      const a = parseUnary()
      return combineOperands(a, a, 'truth', 'truth', (v) => !v)
    }
    const [, number, text, name] = tokens[at++] ?? []
    const f = functions.get(name ?? '')
    if (f && tokens[at]?.[3] === '(') {
      const a = parseUnary()
      return combineOperands(a, a, 'number', 'number', f)
    }
    const c = columns.find((column) => column.expr === (name ?? ''))
    if (mayBeRounded(Number(number))) throw unsupportedExpression
    if (number !== undefined) return { type: 'number', values: new Float64Array(rowCount).fill(Number(number)) }
    if (text !== undefined) return { type: 'text', values: new Float64Array(rowCount), text }
    if (name === 'true' || name === 'false')
      return { type: 'boolean', values: new Float64Array(rowCount).fill(Number(name === 'true')) }
    if (!c) throw unsupportedExpression
    return columnOperand(c)
  }
  try {
    const all = parseOr()
    return at === tokens.length && all.type === 'truth' ? Uint8Array.from(all.values) : null
  } catch (e) {
    if (e !== unsupportedExpression) throw e
    return null
  }
}
