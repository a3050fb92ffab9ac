// The parts of the pages that only compute. esbuild bundles them with these tests: see .ci/web.sh.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { evaluateFilterIfSupported, fixEqualsAndQuoteValues } from '../src/trials/expression'
import { sampleAtPixels, hasDiverged, exponentialMovingAverage } from '../src/trials/curvedata'
import {
  uniformFormatter,
  elideCommonAffixes,
  formatDuration,
  formatNumber,
  shortestUniqueNames,
  formatWithCommas,
  formatMeanWithMargin,
} from '../src/ui/format'
import { bestSoFarHistory } from '../src/trials/history'
import { axisBinsOf } from '../src/draw/bins'
import { meanConcurrency } from '../src/trials/concurrency'
import { filterAdvice } from '../src/trials/filteradvice'
import { brushExpression, brushOf, brushTest, parseBrushes, serializeBrushes } from '../src/trials/brush'
import { withUpdates } from '../src/trials/data'
import { applyFilter } from '../src/trials/filter'
import { SweepModel } from '../src/trials/model'
import { TrialKind, Trials } from '../src/trials/trials'
import { colorRampOf, shadesOf } from '../src/draw/shade'
import { sortedIndices } from '../src/trials/order'
import {
  valueRangeBetween,
  discreteScale,
  distinctValuesIfDiscrete,
  zoomToGoodRanges,
  linearScale,
  logScale,
  jitteredAxisPositionsOf,
  chooseScale,
} from '../src/draw/scale'
import { leaderboardEntries } from '../src/trials/leaderboardentries'
import filters from './filters.json'

test('a single = in a filter means ==, except within a text', () => {
  assert.equal(
    fixEqualsAndQuoteValues('a = 1 && b != 2 && c <= 3 && d == "x = y" && e = \'=\' && f="=', []),
    'a == 1 && b != 2 && c <= 3 && d == "x = y" && e == \'=\' && f=="=',
  )
})

test('sortedIndices agrees with a comparison sort, including for special values', () => {
  const special = [
    NaN,
    Infinity,
    -Infinity,
    0,
    -0,
    1,
    -1,
    5e-324,
    -5e-324,
    1 + 2 ** -52,
    1 + 2 ** -51,
    -1 - 2 ** -52,
    Number.MAX_VALUE,
  ]
  let seed = 1
  const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647
  for (let round = 0; round < 500; round++) {
    const values = Float64Array.from({ length: Math.floor(60 * random()) }, () =>
      random() < 0.6 ? special[Math.floor(special.length * random())] : random() - 0.5,
    )
    for (const down of [false, true]) {
      const before = (x, y) => (down ? x > y : x < y)
      const want = [...values.keys()].sort((a, b) => {
        const [x, y] = [values[a], values[b]]
        if (x !== x || y !== y) return Number(x !== x) - Number(y !== y) || a - b
        return before(x, y) ? -1 : before(y, x) ? 1 : a - b
      })
      assert.deepEqual([...sortedIndices(values, down)], want, `${[...values]}, down: ${down}`)
    }
  }
})

test('a curve of one point is visible in a density', () => {
  const one = { index: 0, all: 1, x: Float64Array.of(1), y: Float64Array.of(0.5), low: 0.5, high: 0.5, positive: 0.5 }
  assert.deepEqual([...sampleAtPixels(one, 0, 2, 5, false)], [NaN, 0.5, 0.5, 0.5, NaN])
})

// The coordinator's tests read the same table: results/dashboardfilter_test.go.
const literalOf = (v) =>
  Array.isArray(v) ? `[${v.map(literalOf).join(', ')}]` : v === null ? 'nil' : JSON.stringify(v)
const tableColumns = filters.columns.map((c) => ({
  ...c,
  name: c.label,
  texts: c.literals?.map((literal) => (literal.startsWith('"') ? JSON.parse(literal) : literal.replace('nil', 'null'))),
  values: Float64Array.from(filters.rows, ({ [c.label]: v }) =>
    v === undefined ? NaN : (c.literals?.indexOf(literalOf(v)) ?? v),
  ),
}))
const tableColumn = (name) => tableColumns.find((c) => c.name === name)

test('evaluateFilterIfSupported agrees with the coordinator, and returns null for unsupported filters', () => {
  const columns = [...tableColumns, { ...tableColumn('val/loss'), expr: 'best["val/loss"]' }]
  const found = (where) => evaluateFilterIfSupported(where, columns, filters.rows.length)?.join('') ?? null
  for (const [where, want] of Object.entries(filters.known)) assert.equal(found(where), want, where)
  for (const where of [...Object.keys(filters.other), ...filters.wrong]) assert.equal(found(where), null, where)
})

test('a brush selects what its expression does on the coordinator', () => {
  for (const [name, low, high, want] of [
    ['aug', 1, 1, 'aug == true'],
    ['aug', 0, 1, 'aug in [false, true]'],
    ['aug', 1, 2, '(aug == true || aug == nil)'],
    ['clip', 2, 2, 'clip == nil'],
    ['layers', 1, 1, 'layers == [3]'],
    ['layers', 1, 2, 'layers in [[3], [nil, "a"]]'],
    ['feat', 1, 1, 'feat == 10'],
    ['feat', 2, 2, 'feat == "10"'],
    ['opt', 0, 0, 'opt == "null"'],
    ['batch-size', 16, 16, 'params["batch-size"] == 16'],
    ['rate', 0.1 * 3 - 0.1, Infinity, 'rate >= 0.2'],
  ]) {
    const column = tableColumn(name)
    const brush = brushOf(column, { low, high })
    assert.equal(brushExpression(column, brush), want)
    assert.equal(
      column.values.map(brushTest(column, brush)).join(''),
      { ...filters.known, ...filters.other }[want],
      want,
    )
  }
  assert.equal(brushOf(tableColumn('rate'), { low: -Infinity, high: Infinity }), null)
})

test('an address keeps the values of its brushes, and says so if one cannot be applied', () => {
  const columnsOf = (...columns) => new Map(columns.map((c) => [c.name, c]))
  const opt = (...literals) => ({ name: 'opt', expr: 'opt', type: 'text', literals })
  const before = opt('"lion"', '"sgd"')
  const address = serializeBrushes(new Map([[before, brushOf(before, { low: 1, high: 1 })]]))
  const after = opt('"adam"', '"lion"', '"sgd"')
  assert.deepEqual([0, 1, 2].map(brushTest(after, parseBrushes(address, columnsOf(after)).brushes.get(after))), [
    false,
    false,
    true,
  ])
  const rate = tableColumn('rate')
  const columns = columnsOf(after, rate, tableColumn('clip'))
  assert.deepEqual(parseBrushes('rate:0.1:Infinity', columns), {
    brushes: new Map([[rate, { low: 0.1 }]]),
    isComplete: true,
  })
  for (const text of [
    'opt:1:1',
    'clip:0:0',
    'gone:1:2',
    'rate:x:y',
    '{"opt":{"low":1}}',
    '{"rate":{}}',
    '{"rate":{"literals":1}}',
    '{"rate',
    '%',
  ])
    assert.deepEqual(parseBrushes(text, columns), { brushes: new Map(), isComplete: false }, text)
})

test('a brush takes what lies between its ends', () => {
  assert.deepEqual(valueRangeBetween(linearScale(0, 10), 0.25, 0.5), { low: 2.5, high: 5 })
  assert.deepEqual(valueRangeBetween(linearScale(0, 10), 0.5, -1), { low: -Infinity, high: 5 })
  const { low, high } = valueRangeBetween(logScale(1e-5, 1e-1), 0.123456, 0.87654)
  assert.equal(brushExpression({ expr: 'lr' }, brushOf({}, { low, high })), 'lr >= 0.0000312 && lr <= 0.0321')
  const sizes = discreteScale([2, 4, 8, 16]) // each has a quarter of the axis, and its value is in the middle
  assert.deepEqual(valueRangeBetween(sizes, 0.3, 0.7), { low: 4, high: 8 })
  assert.equal(valueRangeBetween(sizes, 0.2, 0.3), null)
})

test('a scale fits its column', () => {
  const column = (of, values, more) => ({ name: 'x', label: 'x', of, values: Float64Array.from(values), ...more })
  const rates = Array.from({ length: 100 }, (_, i) => 10 ** (-5 + i / 25))
  assert.ok(chooseScale(column('parameter', rates)).log)
  assert.deepEqual(chooseScale(column('parameter', [16, 2, NaN, 2, 8], { choices: true })).values, [2, 8, 16])
  assert.equal(distinctValuesIfDiscrete(column('parameter', rates)), null)
  // The first trials of a random search have few values, but these are no steps of the axis.
  const first = chooseScale(column('parameter', [0.05, 0.002, 0.9], { scale: 'log' }))
  assert.deepEqual([first.log, first.texts], [true, undefined])
  assert.ok(Math.abs(logScale(1, 100).at(10) - 0.5) < 1e-12)
})

test('a logarithmic axis has a place for a baseline of 0', () => {
  const values = Float64Array.from([0, 1e-4, 1e-3, 0.06, 0.07, 0.08, 0.1, NaN])
  const column = { name: 'lr', label: 'lr', of: 'parameter', values, scale: 'log' }
  const s = chooseScale(column)
  assert.deepEqual([s.at(0), s.at(0.1), s.at(NaN)], [0, 1, NaN])
  assert.deepEqual(s.ticks(5)[0], { at: 0, text: '0' })
  assert.ok(Math.abs(s.at(1e-3) - s.at(1e-4) - (s.at(0.1) - s.at(0.01))) < 1e-12)
  assert.ok(Math.abs(s.value(s.at(1e-3)) - 1e-3) < 1e-12)
  const evenInLogarithm = Float64Array.from([1e-4, 1e-3, 1e-2, 1e-1, 1])
  assert.equal(chooseScale({ ...column, values: evenInLogarithm, scale: 'linear' }).log, false)
})

test('numbers and durations are formatted for display', () => {
  assert.deepEqual(
    [0.50834, 1635, 0.00003, 0, NaN, -Infinity].map((v) => formatNumber(v)),
    ['0.5083', '1635', '3e-5', '0', '–', '-∞'],
  )
  assert.deepEqual(
    [0.99996, 99.9999, 0.99999999999, 1, 20240115, 2 ** 40].map((v) => formatNumber(v)),
    ['0.99996', '99.9999', '1', '1', '20240115', '1099511627776'],
  )
  assert.deepEqual([0.44, 200, 7500, 1e6].map(formatDuration), ['0.4 s', '3 min 20 s', '2 h 5 min', '11 days'])
  assert.equal(formatWithCommas(1234567), '1,234,567')
})

test('a column has one format for its numbers, and none is cut', () => {
  const column = (...values) => values.map(uniformFormatter(values))
  assert.deepEqual(column(0.935, 0.9351, NaN), ['0.9350', '0.9351', '–'])
  assert.deepEqual(column(8.004e-4, 17.69e-4, 9e-4), ['8.004e-4', '17.690e-4', '9.000e-4'])
  assert.deepEqual(column(1, 20, 20240115), ['1', '20', '20240115'])
  assert.deepEqual(column(2.347e-5, 9.039e-4, 0.001), ['2.35e-5', '9.04e-4', '1.00e-3'])
  assert.deepEqual(column(1e-4, 2.5e-4), ['1.0e-4', '2.5e-4'])
  assert.deepEqual(column(1e-5, 0.001234, 0.5), ['0.00001', '0.00123', '0.50000'])
  // Zero, and numbers that span decades.
  for (const [values, want] of [
    [[0, 2e-5, 3e-5], '0 2e-5 3e-5'],
    [[0, 2e-5, 0.00012, 0.49], '0.00000 0.00002 0.00012 0.49000'],
    [[1.234e-9, 0.5], '1.23e-9 5.00e-1'],
  ]) {
    assert.equal(values.map(uniformFormatter(values)).join(' '), want)
  }
  assert.deepEqual(column(0.99996, 0.5, 0.25), ['0.99996', '0.5000', '0.2500'])
  assert.deepEqual(
    [
      formatMeanWithMargin(0.90236, 0.00419),
      formatMeanWithMargin(0.9, 0),
      formatMeanWithMargin(12.3, 4.56),
      formatMeanWithMargin(0.5, NaN),
    ],
    ['0.9024 ± 0.0042', '0.9000 ± < 1e-4', '12.3 ± 4.6', '0.5'],
  )
})

test('names and strings are shortened to their distinguishing parts', () => {
  const corpora = [
    '/mnt/corpora/2026/books-and-papers/train.parquet',
    '/mnt/corpora/2026/web-crawl/train.parquet',
    'null',
  ]
  assert.deepEqual(elideCommonAffixes(corpora), ['…/books-and-papers/…', '…/web-crawl/…', 'null'])
  assert.deepEqual(elideCommonAffixes(['adam', 'adamw']), ['adam', 'adamw'])
  assert.deepEqual(
    [...shortestUniqueNames(['model.encoder.layers', 'a.lr', 'b.lr', 'seed', 'x.seed']).values()],
    ['layers', 'a.lr', 'b.lr', 'seed', 'x.seed'],
  )
})

test('the curve of a trial that diverged ends, smoothed or not', () => {
  const curve = { index: 0, all: 4, x: Float64Array.of(1, 2, 3, 4), y: Float64Array.of(3, 2, NaN, NaN) }
  assert.deepEqual([...exponentialMovingAverage(curve, 0.5).y].map(Number.isFinite), [true, true, false, false])
  assert.ok(hasDiverged(curve))
})

// dataOf makes the trials of a sweep from their results and some other columns. By default, all have finished.
function dataOf(goal, results, columns = {}) {
  const all = {
    index: { of: 'trial', values: results.keys() },
    'best.score': { of: 'best', label: 'score', goal, values: results },
    kind: { of: 'kind', texts: Object.keys(TrialKind), values: results.map(() => TrialKind.finished) },
    eligible: { of: 'eligible', values: results.map(() => 1) },
    configuration: { of: 'configuration', values: results.keys() },
  }
  for (const [name, column] of Object.entries(columns)) all[name] = { of: 'parameter', ...all[name], ...column }
  return {
    sweep: 's',
    rows: results.length,
    objective: goal ? 'score' : '',
    goal,
    columns: Object.entries(all).map(([name, c]) => ({
      name,
      label: name,
      expr: name,
      ...c,
      values: Float64Array.from(c.values),
    })),
  }
}

function modelOf(data, view = {}, filter = {}) {
  const shown = applyFilter(new Trials(data), { where: '', brush: '', hide: '', stopped: '', ...filter }, null)
  return new SweepModel(data, { shown, color: '', importanceOrder: [], ...view })
}

const standing = (trial, value, more) => ({ best_trial: trial, count: 1, place: 0, score: { value }, ...more })

test('an ineligible trial does not lead', () => {
  const m = modelOf(dataOf('minimize', [0.1, 0.3, NaN], { eligible: { values: [0, 1, 1] } }))
  assert.deepEqual([...m.sortedRows()], [1, 2, 0])
  assert.deepEqual([...m.highlightRanks], [-1, 0, -1])
})

test('an update makes new trials, which share the columns that stay the same', () => {
  const opt = { values: [0, 1], texts: ['lion', 'sgd'], literals: ['"lion"', '"sgd"'] }
  const before = dataOf('minimize', [0.5, 0.4], { opt })
  const update = (index, score, name) => [
    index,
    { kind: 0, eligible: 1, configuration: index, cells: { index, 'best.score': score, opt: name } },
  ]
  const after = new Trials(withUpdates(before, new Map([update(0, 0.1, '"lion"')])))
  assert.deepEqual(
    [[...after.sortAllRows()], [...new Trials(before).sortAllRows()]],
    [
      [0, 1],
      [1, 0],
    ],
  )
  assert.equal(after.byName.get('opt'), before.columns.at(-1))
  // Only the coordinator numbers a new category.
  const longer = new Trials(withUpdates(before, new Map([update(5, 'NaN', '"adam"'), update(6, 1, '"sgd"')])))
  assert.deepEqual(
    [[...longer.byName.get('opt').values], longer.rowOfTrial(6), longer.rowOfTrial(2)],
    [[0, 1, NaN, 1], 3, -1],
  )
})

test('colors are by value: results that hardly differ look alike, and a few very bad ones do not squeeze the others', () => {
  const six = shadesOf(modelOf(dataOf('maximize', [0.9, 0.9001, 0.9002, 0.9003, 0.9004, 0.5])))
  assert.ok([0, 1, 2, 3].every((r) => six[4] - six[r] < 0.01) && six[5] === 0)
  const data = dataOf(
    'minimize',
    Array.from({ length: 40 }, (_, i) => (i === 7 ? 5000 : 1 + i / 100)),
  )
  const { from, to, beyond } = colorRampOf(modelOf(data))
  const [byValue, byRank] = ['-', '-rank'].map((color) => shadesOf(modelOf(data, { color })))
  assert.deepEqual([from, to, beyond, byValue[7], byValue[0]], [1.38, 1, true, 0, 1])
  assert.ok(Math.abs(byValue[19] - 0.5) < 0.01)
  assert.ok(byRank[7] === 0 && byRank[39] > 0)
})

test('the filter has one expression for stopped and hidden trials and brushes', () => {
  const outcome = {
    of: 'trial',
    type: 'text',
    values: [0, 1, 0, 0],
    texts: ['ok', 'stopped'],
    literals: ['"ok"', '"stopped"'],
  }
  const data = dataOf('minimize', [1, 2, 3, 4], { class: outcome, 'best.score': { type: 'number' } })
  const { shown } = modelOf(data, {}, { stopped: 'hidden', hide: '0', brush: '{"best.score":{"high":3}}' }).view
  assert.deepEqual(
    [[...shown.rows], shown.expression],
    [[2], 'not (class == "stopped") && best.score <= 3 && not (index in [0])'],
  )
})

test('without an objective, no trial is better than another', () => {
  const m = modelOf(dataOf(undefined, [3, 1, 2], { 'best.score': { of: 'metric' } }))
  assert.deepEqual(
    [m.isRankable, m.hasResults, [...m.sortedRows()], new Set(shadesOf(m)).size],
    [false, true, [0, 1, 2], 1],
  )
})

test('a factor scales what is shown, and filters keep the recorded values', () => {
  const m = modelOf(dataOf('maximize', [0.25, 0.5, 0.75], { 'best.score': { factor: 100 } }))
  assert.equal(m.formatCell(m.best, 1), '50')
  const s = chooseScale(m.best)
  assert.deepEqual([s.at(0.25), s.at(0.75), s.value(0.5)], [0, 1, 0.5])
  assert.ok(s.ticks(5).some((t) => t.text === '50' && t.at === 0.5))
  assert.equal(brushExpression(m.best, brushOf(m.best, valueRangeBetween(s, 0.5, 1))), 'best.score >= 0.5')
})

test('a filter may compare a column with one of its values without quotes', () => {
  const columns = [{ expr: 'opt', literals: ['"adamw"', '"lr"', '"true"'] }, { expr: 'lr' }]
  assert.equal(
    fixEqualsAndQuoteValues('opt = adamw && opt != lr && opt == true && opt == sgd && note == "opt == adamw"', columns),
    'opt == "adamw" && opt != lr && opt == true && opt == sgd && note == "opt == adamw"',
  )
})

test('the summary decides which configurations have a color, and the best other trials fill the remaining places', () => {
  const data = dataOf('maximize', [0.9, 0.1, 0.8, 0.8, 0.2, 0.5, 0.4, 0.3], {
    configuration: { values: [1, 1, 2, 2, 3, 4, 5, 6] },
  })
  assert.deepEqual([...modelOf(data).highlightRanks], [0, 0, 1, 1, -1, 2, 3, 4])
  const m = modelOf(data, { standings: { leaders: [standing(2, 0.8)], baseline_trials: [4], baseline_mean: 0.2 } })
  assert.deepEqual([...m.highlightRanks], [1, 1, 0, 0, -1, 2, 3, 4])
  assert.deepEqual([m.isBaseline(4), m.isBaseline(0), m.baselineResult], [true, false, 0.2])
})

test('the best result so far follows the order in which trials ended, and failed trials cost compute', () => {
  const { finished, failed, running } = TrialKind
  const data = dataOf('minimize', [0.3, 0.5, 0.1, 0.4, 0.2], {
    kind: { values: [finished, finished, failed, finished, running] },
    eligible: { values: [1, 1, 0, 1, 1] },
    started: { of: 'start', values: [1e9, 1e9, 3e9, 12e9, 12e9] },
    duration_s: { of: 'trial', values: [10, 2, 3, 4, 1] },
  })
  const { spent, records, total, since } = bestSoFarHistory(modelOf(data))
  assert.deepEqual([[...spent], records, total, since], [[15, 2, 5, 19, NaN], [1, 0], 19, 1])
})

test('axes and colors resolve the good trials, and say where they are cut', () => {
  const m = modelOf(dataOf('maximize', [0.99, 0.98, 0.975, 0.97, 0.965, 0.96, 0.95, 0.8, 0.5, 0.1]))
  const { scale, at } = jitteredAxisPositionsOf(m.best)
  assert.deepEqual([scale.ticks(5)[0], at[7], at[9]], [{ at: 0, text: '≤0.9' }, 0, 0])
  assert.ok(at[0] - at[4] > 0.2 && shadesOf(m)[0] - shadesOf(m)[4] > 0.2 && colorRampOf(m).beyond)
  const even = modelOf(dataOf('maximize', [0.9, 0.8, 0.7, 0.6, 0.5, 0.4, 0.3, 0.2, 0.1]))
  assert.equal(chooseScale(even.best).cut, undefined)
  assert.deepEqual(
    zoomToGoodRanges(
      [0, 100],
      [
        [90, 96],
        [92, 100],
      ],
    ),
    [88, 100],
  )
  assert.deepEqual(zoomToGoodRanges([0, 100], [[20, 100]]), [0, 100])
})

test('without a summary, the leaderboard has the mean of each configuration', () => {
  const data = dataOf('maximize', [9, 1, 6, 7, NaN], {
    configuration: { values: [1, 1, 2, 2, 2] },
    seed: { role: 'average', values: [0, 1, 0, 1, 2] },
  })
  assert.deepEqual(leaderboardEntries(modelOf(data), 10), [
    { row: 3, count: 2, mean: 6.5, group: '' },
    { row: 0, count: 2, mean: 5, group: '' },
  ])
})

test('the leaderboard groups parts and running trials, and has the winner of every part', () => {
  const data = dataOf('maximize', [0.4, 0.3, 0.2, 0.7, 0.6, 0.9], {
    kind: { values: [0, 0, 0, 0, 0, TrialKind.running] },
  })
  const leaders = [0.4, 0.3, 0.2, 0.7, 0.6].map((v, t) =>
    standing(t, v, { part: t < 3 ? 'opt=a' : 'opt=b', place: t % 3 }),
  )
  assert.deepEqual(
    leaderboardEntries(modelOf(data, { standings: { leaders } }), 4).map((e) => `${e.group} ${e.mean}`),
    ['opt=a 0.4', 'opt=a 0.3', 'opt=b 0.7', 'running 0.9'],
  )
})

test('a cell of a heat map names all that it holds', () => {
  for (const count of [20, 70, 500]) {
    const texts = Array.from({ length: count }, (_, i) => `${i}m${i}`)
    const bins = axisBinsOf({ of: 'parameter', texts, values: Float64Array.from(texts.keys()) })
    for (const [value, text] of texts.entries()) {
      const bin = bins.binByRow[value]
      const { low, high } = bins.range(bin)
      assert.ok(low <= value && value <= high, text)
      assert.ok(bins.contents[bin].startsWith(texts[low]) && bins.contents[bin].includes(texts[high]), text)
    }
  }
})

test('the timeline of many short trials never exceeds the slots', () => {
  const trials = Array.from({ length: 8000 }, (_, i) => i)
  const model = modelOf(
    dataOf('minimize', trials, {
      started: { of: 'start', values: trials.map((i) => 1e9 * (1 + Math.floor(i / 4))) },
      duration_s: { of: 'trial', values: trials.map(() => 1) },
    }),
  )
  const { running, end } = meanConcurrency(model, 333)
  assert.equal(end, 2000)
  assert.ok(running.every((n) => Math.abs(n - 4) < 1e-6))
})

test('a filter on a scaled metric says what to type', () => {
  const model = modelOf(dataOf('maximize', [0.9], { 'best.score': { factor: 100 } }))
  assert.match(filterAdvice(model, 'best.score > 90'), /type `best\.score \* 100`/)
  assert.equal(filterAdvice(model, 'best.score * 100 > 90'), '')
  assert.equal(filterAdvice(model, 'index > 90'), '')
})

test('a filter on a word that is no state lists the states', () => {
  const model = modelOf(dataOf('maximize', [0.9], { state: { of: 'trial', values: [0] } }))
  assert.match(filterAdvice(model, 'state == "on the front"'), /stopped, diverged/)
  assert.equal(filterAdvice(model, 'state == "stopped early"'), '')
})
