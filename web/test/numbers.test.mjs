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
import { TrialKind, SweepModel, seedCountLookup } from '../src/trials/model'
import { columnTitle } from '../src/trials/column'
import { setLabels } from '../src/trials/labels'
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
    fixEqualsAndQuoteValues('a = 1 && b != 2 && c <= 3 && d == "x = y" && e = \'=\' && f="='),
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
      assert.deepEqual([...sortedIndices(values, values.length, down)], want, `${[...values]}, down: ${down}`)
    }
  }
})

test('a curve of one point is visible in a density', () => {
  const one = { index: 0, all: 1, x: Float64Array.of(1), y: Float64Array.of(0.5), low: 0.5, high: 0.5, positive: 0.5 }
  assert.deepEqual([...sampleAtPixels(one, 0, 2, 5, false)], [NaN, 0.5, 0.5, 0.5, NaN])
})

// The coordinator's tests read the same table: results/dashboardfilter_test.go.
test('evaluateFilterIfSupported agrees with the coordinator, and returns null for unsupported filters', () => {
  const texts = [...new Set(filters.rows.flatMap((r) => r.name ?? []))]
  const numbers = (name) => ({ values: Float64Array.from(filters.rows, (r) => r[name] ?? NaN) })
  const columns = new Map([
    ['rate', numbers('rate')],
    ['width', numbers('width')],
    [
      'name',
      { values: Float64Array.from(filters.rows, (r) => (r.name === undefined ? NaN : texts.indexOf(r.name))), texts },
    ],
    ['metrics["val/loss"]', numbers('loss')],
    ['best["val/loss"]', numbers('loss')],
  ])
  const found = (where) => evaluateFilterIfSupported(where, columns, filters.rows.length)?.join('') ?? null
  for (const [where, want] of Object.entries(filters.known)) assert.equal(found(where), want, where)
  for (const where of [...Object.keys(filters.other), ...filters.wrong]) assert.equal(found(where), null, where)
})

test('a brush takes what lies between its ends', () => {
  assert.deepEqual(valueRangeBetween(linearScale(0, 10), 0.25, 0.5), { low: 2.5, high: 5 })
  assert.deepEqual(valueRangeBetween(linearScale(0, 10), 0.5, -1), { low: -Infinity, high: 5 })
  const sizes = discreteScale([2, 4, 8, 16]) // each has a quarter of the axis, and its value is in the middle
  assert.deepEqual(valueRangeBetween(sizes, 0.3, 0.7), { low: 4, high: 8 })
  assert.equal(valueRangeBetween(sizes, 0.2, 0.3), null)
})

test('a scale fits its column', () => {
  const column = (of, values, more) => ({ name: 'x', label: 'x', of, values: Float64Array.from(values), ...more })
  const rates = Array.from({ length: 100 }, (_, i) => 10 ** (-5 + i / 25))
  assert.ok(chooseScale(column('parameter', rates), 100).log)
  assert.deepEqual(chooseScale(column('parameter', [16, 2, NaN, 2, 8], { choices: true }), 5).values, [2, 8, 16])
  assert.equal(distinctValuesIfDiscrete(column('parameter', rates), 100), null)
  // The first trials of a random search have few values, but these are no steps of the axis.
  const first = chooseScale(column('parameter', [0.05, 0.002, 0.9], { log: true }), 3)
  assert.deepEqual([first.log, first.texts], [true, undefined])
  assert.ok(Math.abs(logScale(1, 100).at(10) - 0.5) < 1e-12)
})

test('a logarithmic axis has a place for a baseline of 0', () => {
  const values = Float64Array.from([0, 1e-4, 1e-3, 0.06, 0.07, 0.08, 0.1, NaN])
  const column = { name: 'lr', label: 'lr', of: 'parameter', values, log: true }
  const s = chooseScale(column, values.length)
  assert.deepEqual([s.at(0), s.at(0.1), s.at(NaN)], [0, 1, NaN])
  assert.deepEqual(s.ticks(5)[0], { at: 0, text: '0' })
  assert.ok(Math.abs(s.at(1e-3) - s.at(1e-4) - (s.at(0.1) - s.at(0.01))) < 1e-12)
  assert.ok(Math.abs(s.value(s.at(1e-3)) - 1e-3) < 1e-12)
  const evenInLogarithm = Float64Array.from([1e-4, 1e-3, 1e-2, 1e-1, 1])
  assert.equal(chooseScale({ ...column, values: evenInLogarithm, log: false }, 5).log, false)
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

test('a trial that diverged does not lead, and its curve ends, smoothed or not', () => {
  const m = new SweepModel('s', 'loss', false)
  m.rows = 3
  m.columns = [
    { name: 'index', label: 'index', of: 'trial', values: Float64Array.of(0, 1, 2) },
    { name: 'loss', label: 'loss', of: 'metric', values: Float64Array.of(NaN, 0.4, NaN) },
    { name: 'best.loss', label: 'loss', of: 'best', values: Float64Array.of(0.1, 0.3, NaN) },
    { name: 'opt', label: 'opt', of: 'parameter', values: Float64Array.of(0, 1, 1), texts: ['adam', 'null'] },
  ]
  m.byName = new Map(m.columns.map((c) => [c.name, c]))
  m.setBrush('index', null)
  assert.deepEqual(
    [0, 1].map((r) => m.formatCell(m.best, r)),
    ['0.1', '0.3'],
  )
  assert.deepEqual([...m.sortedRows()], [1, 2, 0])
  // The last one has no value at all.
  assert.deepEqual(
    [0, 1, 2].map((r) => m.hasDiverged(r)),
    [true, false, false],
  )
  assert.deepEqual(
    [
      [0, 1],
      [1, 1],
      [0, 0],
    ].map(([low, high]) => m.rangeExpression('opt', { low, high })),
    ['(opt == "adam" || opt == nil)', 'opt == nil', 'opt == "adam"'],
  )
  const curve = { index: 0, all: 4, x: Float64Array.of(1, 2, 3, 4), y: Float64Array.of(3, 2, NaN, NaN) }
  assert.deepEqual([...exponentialMovingAverage(curve, 0.5).y].map(Number.isFinite), [true, true, false, false])
  assert.ok(hasDiverged(curve))
})

// modelOf makes a model of columns, each with its kind and its values.
function modelOf(objective, maximize, columns) {
  const m = new SweepModel('s', objective, maximize)
  m.columns = columns.map(([name, of, values, texts]) => ({
    name: of === 'best' ? `best.${name}` : of === 'last_step' ? `${name}.last_step` : name,
    label: name,
    of,
    values: Float64Array.from(values),
    texts,
  }))
  m.rows = columns[0][2].length
  m.byName = new Map(m.columns.map((c) => [c.name, c]))
  m.setBrush('index', null)
  return m
}

test('colours are by value: results that hardly differ look alike, and a few very bad ones do not squeeze the others', () => {
  const six = modelOf('acc', true, [['acc', 'best', [0.9, 0.9001, 0.9002, 0.9003, 0.9004, 0.5]]])
  assert.ok([0, 1, 2, 3].every((r) => six.shade[4] - six.shade[r] < 0.01) && six.shade[5] === 0)
  const losses = Array.from({ length: 40 }, (_, i) => 1 + i / 100)
  losses[7] = 5000
  const m = modelOf('loss', false, [['loss', 'best', losses]])
  const { from, to, beyond } = m.colorRampOf()
  assert.deepEqual([from, to, beyond, m.shade[7], m.shade[0]], [1.38, 1, true, 0, 1])
  assert.ok(Math.abs(m.shade[19] - 0.5) < 0.01)
  m.colorBy('-rank')
  assert.ok(m.shade[7] === 0 && m.shade[39] > 0)
})

test('trials that were stopped, diverged, failed or never began have different marks', () => {
  const states = ['finished', 'failed', 'running', 'waiting']
  const m = modelOf('loss', false, [
    ['loss', 'best', [1, 2, 3, NaN, NaN, 4, NaN, NaN]],
    ['loss', 'metric', [1, 2, NaN, NaN, NaN, 4, NaN, NaN]],
    ['loss', 'last_step', [9, 3, 5, 1, 2, 4, NaN, NaN]],
    ['state', 'trial', [0, 0, 0, 0, 1, 2, 3, 0], states],
    ['class', 'trial', [0, 1, 0, 0, 2, NaN, NaN, 0], ['ok', 'stopped', 'exit']],
  ])
  const { finished, stopped, diverged, failed, running, none } = TrialKind
  // The last one never reported a loss.
  assert.deepEqual([...m.kinds], [finished, stopped, diverged, diverged, failed, running, none, finished])
  m.setHideStopped(true)
  assert.deepEqual([m.shownCount, m.fullFilterExpression('loss < 9')], [7, '(loss < 9) && not (class == "stopped")'])
})

test('without an objective, no trial is better than another', () => {
  const m = new SweepModel('s', '', false)
  m.rows = 3
  m.columns = [
    { name: 'index', label: 'index', of: 'trial', values: Float64Array.of(0, 1, 2) },
    { name: 'x', label: 'x', of: 'metric', values: Float64Array.of(3, 1, 2) },
  ]
  m.byName = new Map(m.columns.map((c) => [c.name, c]))
  m.setBrush('index', null)
  assert.deepEqual(
    [m.isRankable, m.hasResults, [...m.sortedRows()], new Set(m.shade).size],
    [false, true, [0, 1, 2], 1],
  )
})

test('only results that differ from the last values of ended trials are headed "best"', () => {
  const m = modelOf('acc', true, [
    ['index', 'trial', [0]],
    ['state', 'trial', [0], ['finished']],
    ['acc', 'metric', [0.5]],
    ['acc', 'best', [0.5]],
  ])
  const titleAfter = (state) => {
    m.upsertRows([{ index: 1, state, params: {}, metrics: { acc: 0.6 }, best: { acc: 0.7 } }])
    return columnTitle(m.result)
  }
  assert.deepEqual([titleAfter('running'), titleAfter('finished')], ['acc', 'best acc'])
})

test('labels name columns and scale what is shown, and filters keep the recorded names and values', () => {
  setLabels({ acc: { text: 'Accuracy (%)', factor: 100 }, lr: { text: 'Learning rate', factor: 1 } })
  const m = modelOf('acc', true, [
    ['acc', 'best', [0.25, 0.5, 0.75]],
    ['lr', 'parameter', [0.1, 0.2, 0.3]],
  ])
  m.best.factor = 100
  assert.deepEqual(m.columns.map(columnTitle), ['Accuracy (%)', 'Learning rate'])
  assert.deepEqual([m.formatCell(m.best, 1), m.formatCell(m.column('lr'), 1)], ['50', '0.2'])
  const s = chooseScale(m.best, 3)
  assert.deepEqual([s.at(0.25), s.at(0.75), s.value(0.5)], [0, 1, 0.5])
  assert.ok(s.ticks(5).some((t) => t.text === '50' && t.at === 0.5))
  assert.equal(m.rangeExpression('best.acc', { low: 0.5, high: 0.75 }), 'best.acc >= 0.5 && best.acc <= 0.75')
  setLabels()
})

test('the seeds of a configuration weigh as much in a heat map as the single trial of another', () => {
  const m = modelOf('acc', true, [
    ['acc', 'best', [1, 2, 3, NaN, 5]],
    ['lr', 'parameter', [0.1, 0.1, 0.1, 0.1, 0.2]],
    ['seed', 'parameter', [0, 1, 2, 3, 0]],
  ])
  const seeds = seedCountLookup(m, (r) => m.best.values[r] === m.best.values[r])
  assert.deepEqual([0, 1, 2, 4].map(seeds), [3, 3, 3, 1])
})

test('no trial is the best if the parameters had no effect', () => {
  const hasIdenticalResults = (losses, rates, states = losses.map(() => 0)) => {
    const m = new SweepModel('s', 'loss', false)
    m.rows = losses.length
    m.columns = [
      { name: 'lr', label: 'lr', of: 'parameter', values: Float64Array.from(rates) },
      { name: 'state', label: 'state', of: 'trial', values: Float64Array.from(states), texts: ['finished', 'failed'] },
      { name: 'best.loss', label: 'loss', of: 'best', values: Float64Array.from(losses) },
    ]
    m.byName = new Map(m.columns.map((c) => [c.name, c]))
    return m.hasIdenticalResults
  }
  assert.ok(hasIdenticalResults([0.5, 0.5, 0.5], [1, 2, 3]))
  assert.ok(hasIdenticalResults([0.5, 0.5, 0.1], [1, 2, 3], [0, 0, 1]))
  assert.ok(!hasIdenticalResults([0.5, 0.5, 0.4], [1, 2, 3]))
  assert.ok(!hasIdenticalResults([0.5, 0.5], [1, 1]), 'repeats of one configuration')
  assert.ok(!hasIdenticalResults([0.5], [1]))
  assert.ok(!hasIdenticalResults([NaN, NaN], [1, 2]), 'no results')
})

test('a filter may compare a column with one of its values without quotes', () => {
  const columns = new Map([
    ['opt', { texts: ['adamw', 'lr', 'true'] }],
    ['lr', {}],
  ])
  assert.equal(
    fixEqualsAndQuoteValues('opt = adamw && opt != lr && opt == true && opt == sgd && note == "opt == adamw"', columns),
    'opt == "adamw" && opt != lr && opt == true && opt == sgd && note == "opt == adamw"',
  )
})

test('the summary decides which configurations have a color, and the best other trials fill the remaining places', () => {
  const m = modelOf('acc', true, [
    ['index', 'trial', [0, 1, 2, 3, 4, 5, 6, 7]],
    ['lr', 'parameter', [1, 1, 2, 2, 3, 4, 5, 6]],
    ['seed', 'parameter', [0, 1, 0, 1, 0, 0, 0, 0]],
    ['acc', 'best', [0.9, 0.1, 0.8, 0.8, 0.2, 0.5, 0.4, 0.3]],
  ])
  assert.deepEqual([...m.highlightRanks], [0, 0, 1, 1, -1, 2, 3, 4])
  m.applyConclusion({ settings: [{ mean: 0.8, trials: [2, 3], best_trial: 2 }], baseline: { trials: [4], mean: 0.2 } })
  assert.deepEqual([...m.highlightRanks], [1, 1, 0, 0, -1, 2, 3, 4])
  assert.deepEqual([m.isBaseline(4), m.isBaseline(0), m.baselineResult], [true, false, 0.2])
})

test('the best result so far follows the order in which trials ended, and failed trials cost compute', () => {
  const m = modelOf('loss', false, [
    ['state', 'trial', [0, 0, 1, 0, 2], ['finished', 'failed', 'running']],
    ['started', 'start', [1e9, 1e9, 3e9, 12e9, 12e9]],
    ['duration_s', 'trial', [10, 2, 3, 4, 1]],
    ['loss', 'best', [0.3, 0.5, 0.1, 0.4, 0.2]],
  ])
  const { spent, records, total, since } = bestSoFarHistory(m)
  assert.deepEqual([[...spent], records, total, since], [[15, 2, 5, 19, NaN], [1, 0], 19, 1])
})

test('axes and colors resolve the good trials, and say where they are cut', () => {
  const m = modelOf('acc', true, [['acc', 'best', [0.99, 0.98, 0.975, 0.97, 0.965, 0.96, 0.95, 0.8, 0.5, 0.1]]])
  m.best.worst = 'low'
  const { scale, at } = jitteredAxisPositionsOf(m, m.best)
  assert.deepEqual([scale.ticks(5)[0], at[7], at[9]], [{ at: 0, text: '≤0.9' }, 0, 0])
  assert.ok(at[0] - at[4] > 0.2 && m.shade[0] - m.shade[4] > 0.2 && m.colorRampOf().beyond)
  const even = modelOf('acc', true, [['acc', 'best', [0.9, 0.8, 0.7, 0.6, 0.5, 0.4, 0.3, 0.2, 0.1]]])
  assert.equal(chooseScale({ ...even.best, worst: 'low' }, 9).cut, undefined)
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
  const m = modelOf('acc', true, [
    ['acc', 'best', [9, 1, 6, 7]],
    ['x', 'parameter', [1, 1, 2, 2]],
    ['seed', 'parameter', [0, 1, 0, 1]],
  ])
  Object.defineProperty(m, 'kinds', { value: new Uint8Array(4).fill(TrialKind.finished) })
  assert.deepEqual(leaderboardEntries(m, 10), [
    { row: 3, count: 2, mean: 6.5 },
    { row: 0, count: 2, mean: 5 },
  ])
})
