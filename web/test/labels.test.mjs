// Numbers stand under the right headings, results that cannot be compared say so, and nothing is cut off.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { launchBrowser, makeTempDir, newContext, region, startDashboard, waitForFigureSvg } from './harness.mjs'

const sweepFile = (script, parameters, more = 'metric: {name: acc, goal: maximize}') => `method: grid
command: [sh, -c, '${script}']
parameters: {${parameters}}
${more}`

// Each curve peaks in its second epoch.
const peaked = 'for e in 1 9 5; do n=$((n + 1)); echo "epoch=$n acc=0.$x$e loss=0.$((9 - n)) ms=$((x + waste))"; done'
const longNames = ['learning_rate', 'weight_decay', 'attention_heads']

const sweeps = {
  compared: sweepFile(
    'echo acc=0.$x$opt$seed',
    'opt: {values: [1, 2], role: compare}, x: {values: [3, 4]}, seed: {values: [0, 1]}',
  ),
  seeds: sweepFile(
    `x=$((width + seed)); ${peaked}`,
    'width: {values: [1, 5]}, data: {values: [imagenet-resized, fashion-mnist-small]}, seed: {values: [0, 1]}',
  ),
  flat: sweepFile(
    'echo acc=0.$((x * 10))$((SWATH_INDEX * SWATH_INDEX % 11 % 7))',
    'x: {values: [1, 2, 8, 9]}, idle: {values: [1, 2]}, seed: {min: 1, max: 5}',
  ),
  front: sweepFile(
    peaked,
    'x: {values: [1, 2]}, waste: {values: [0, 1]}',
    'metric: {name: acc, goal: maximize}\nmetrics: [{name: ms, goal: minimize}]',
  ),
  wide: sweepFile(
    'echo "acc=$learning_rate ms=$learning_rate"',
    longNames.map((n) => `${n}: {min: 0.1, max: 0.9}`),
    'metrics: [{name: acc, goal: maximize}, {name: ms, goal: minimize}]\nrun_cap: 3',
  ).replace('grid', 'random'),
  constrained: sweepFile(
    peaked,
    'x: {values: [1, 9]}, data: {values: [a, b], role: separate}',
    'metric: {name: acc, goal: maximize, last: 1}\nconstraints: [metrics.ms < 5]',
  ),
  settled: sweepFile(
    'echo acc=0.$x$((seed % 7))',
    'x: {values: [1, 7]}, seed: {value: 0}',
    'metric: {name: acc, goal: maximize}\nsettle: {max_seeds: 3}',
  ),
  folds: sweepFile(
    'echo acc=0.$((x + y + fold))',
    'x: {values: [1, 2]}, y: {values: [0, 2]}, fold: {values: [0, 1], role: average}',
  ),
  // Trials with x=2 run until they are stopped, and x=3 diverges.
  stopped: sweepFile(
    'echo acc=0.$x$y; [ $x = 3 ] && echo acc=nan; while [ $x = 2 ]; do sleep 0.1; done',
    'x: {values: [1, 2, 3]}, y: {values: [1, 2]}',
  ),
}

let browser, dashboard, context
const dir = makeTempDir()

async function post(path, data = {}) {
  const response = await context.request.post(`/api${path}`, { data })
  assert.ok(response.ok(), await response.text())
}
const submit = (name, source) => post('/sweeps', { name, source, work_dir: dir })

before(async () => {
  ;[browser, dashboard] = await Promise.all([launchBrowser(), startDashboard(join(dir, 'home'), 4)])
  context = await newContext(browser, { baseURL: dashboard.address })
  context.setDefaultTimeout(60_000)
  for (const [name, source] of Object.entries(sweeps)) if (name !== 'stopped') await submit(name, source)
  const page = await context.newPage()
  await page.goto('/')
  await page
    .locator('.sweeps .state.finished')
    .nth(Object.keys(sweeps).length - 2)
    .waitFor()
  await page.close()
})
after(() => Promise.all([browser?.close(), dashboard?.stop()]))

async function openPage(t, path, width = 1280) {
  const page = await context.newPage()
  t.after(() => page.close())
  await page.setViewportSize({ width, height: 900 })
  await page.goto(path)
  return page
}

// leaderboardOf returns the headings of the groups and the results, once a group exists.
async function leaderboardOf(page, group) {
  const entries = region(page, 'Leaderboard').getByRole('listitem')
  await entries.and(page.locator(`[data-group="${group}"]`)).waitFor()
  return entries.evaluateAll((all) =>
    all.flatMap((e) => [e.dataset.group, e.querySelector('.number').textContent].filter(Boolean)),
  )
}

// cutOff returns the texts of the elements whose content does not fit.
const cutOff = (page, selector) =>
  page
    .locator(selector)
    .evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.textContent))

// rowOf returns a row of a table by the headings of its cells.
const rowOf = (row) =>
  row.evaluate((tr) => {
    const headings = tr.closest('table').tHead.rows[0].cells
    return Object.fromEntries([...tr.cells].map((cell, i) => [headings[i].innerText.trim(), cell.innerText.trim()]))
  })

test('the leaderboard has a sorted group for each compared value', async (t) => {
  const page = await openPage(t, '/sweep/compared')
  const entries = (await leaderboardOf(page, 'opt=1')).map((text) => text.replace(/^(0\.\d\d).*/, '$1'))
  assert.deepEqual(entries, ['opt=2', '0.42', '0.32', 'opt=1', '0.41', '0.31'])
})

test('only failed trials have a reason, and all reasons can be opened', async (t) => {
  const script = '[ $x = 0 ] && echo acc=1 && exit; [ $x -lt 6 ] && exit $x; echo acc=0.5; while :; do sleep 0.1; done'
  await submit('failing', `${sweepFile(script, 'x: {min: 0, max: 7}')}\nretries: 0`)
  const page = await openPage(t, '/sweep/failing')
  await page.locator('.status', { hasText: '5 failed' }).getByText('2 running').waitFor()
  await post('/sweeps/failing/stop', { indices: [6] })
  await post('/sweeps/failing/cancel')
  await page.locator('.status .state.cancelled').waitFor()
  await page.reload()
  const failures = region(page, 'Why trials failed')
  await failures.getByRole('button', { name: 'and 2 other reasons' }).click()
  await failures.getByRole('listitem').nth(4).waitFor()
  assert.deepEqual(
    (await failures.getByRole('link').allInnerTexts()).map((text) => /exit code (\d)/.exec(text)?.[1]),
    ['1', '2', '3', '4', '5'],
  )
})

test('a parameter without an effect does not have too few trials', async (t) => {
  const page = await openPage(t, '/sweep/flat')
  await page.getByText(/^No effect was found for idle: /).waitFor()
  assert.equal(await page.getByText(/too few trials/i).count(), 0)
})

test('the front, the leaderboard and the table have one value under one heading', async (t) => {
  const page = await openPage(t, '/sweep/front')
  assert.deepEqual(await leaderboardOf(page, 'Pareto front'), [
    'Pareto front',
    '0.25',
    '0.15',
    'others',
    '0.25',
    '0.15',
  ])
  const front = await rowOf(region(page, 'Pareto front').getByRole('row', { name: 'trial 0' }))
  const rows = region(page, 'Trials').getByRole('row', { name: 'on the front' })
  await rows.nth(1).waitFor()
  assert.equal(await rows.count(), 2)
  const table = await rowOf(rows.filter({ has: page.getByRole('link', { name: '0', exact: true }) }))
  assert.deepEqual([front.acc, table.acc], ['0.15', '0.15'])
  assert.deepEqual([front.ms, table.ms], ['1', '1'])
})

test('the summary has the result that the table calls best', async (t) => {
  const page = await openPage(t, '/sweep/seeds')
  const trial = await page
    .getByText(/Best trial: 0\.69, trial/)
    .getByRole('link')
    .innerText()
  const link = page.getByRole('link', { name: trial.replace('trial ', ''), exact: true })
  const row = await rowOf(region(page, 'Trials').getByRole('row').filter({ has: link }))
  assert.deepEqual([row['best acc'], row['last acc']], ['0.69', '0.65'])
})

test('all columns of a front fit on a laptop', async (t) => {
  const page = await openPage(t, '/sweep/wide')
  await region(page, 'Pareto front').getByRole('columnheader', { name: 'weight_decay' }).waitFor()
  assert.deepEqual(await cutOff(page, '.front, .front th'), [])
})

test('several sweeps say what their winners hold for, even on a phone', async (t) => {
  const page = await openPage(t, '/sweep/constrained,settled', 360)
  const winners = region(page, 'Sweeps')
  await winners.getByText(/Not comparable: .*different metric constraints/).waitFor()
  await winners.getByText(/Not comparable: .*last value in constrained/).waitFor()
  await winners.getByText(/^0\.150* trial \d for data a$/).waitFor()
  const settled = await winners
    .getByText(/mean of \d fresh seeds/)
    .locator('..')
    .locator('b')
    .innerText()
  const entries = await leaderboardOf(page, 'settled')
  const resultsOf = (group) => entries.slice(entries.indexOf(group) + 1).map(Number)
  assert.ok(Math.abs(resultsOf('settled')[0] - settled) < 0.005, `${settled} in the table, but ${entries}`)
  assert.equal(resultsOf('constrained, data=a')[0], 0.15)
  const firstViolating = entries.findIndex((text) => text > 0.9)
  assert.ok(firstViolating > entries.indexOf('others') && entries.includes('others'), `${entries}`)
  assert.deepEqual(await cutOff(page, 'html, .scroll, .winners td, .leaderboard a, .leaderboard small > span'), [])
})

test('the start page and a comparison fit on a phone', async (t) => {
  const page = await openPage(t, '/', 360)
  await page.getByText('fresh seeds').waitFor()
  assert.deepEqual(await cutOff(page, 'html, .sweeps td:is(.condition, .winner, .submitted, :has(.progress))'), [])
  await page.goto('/compare/seeds?trials=0,1')
  await page.getByRole('link', { name: 'trial 1' }).waitFor()
  assert.deepEqual(await cutOff(page, 'html, .head'), [])
})

test('mean curves with long names are labeled as in the leaderboard, and all axes count epochs', async (t) => {
  const page = await openPage(t, '/sweep/seeds')
  const links = region(page, 'Leaderboard').getByRole('link', { name: / \+1$/ })
  await links.nth(3).waitFor()
  for (const link of await links.allInnerTexts())
    assert.match(await waitForFigureSvg(page, 'Curves', RegExp(`>${link.replace(' +1', '')}<`)), />epoch</)
  assert.doesNotMatch(await waitForFigureSvg(page, 'loss', />epoch</), />step</)
})

test('a heat map has the mean over folds', async (t) => {
  const page = await openPage(t, '/sweep/folds?hx=x&hy=y&hv=best')
  const svg = await waitForFigureSvg(page, 'Heat map', />0\.450*</)
  assert.deepEqual(
    [...svg.matchAll(/>(0\.\d+)</g)].map((m) => Number(m[1])),
    [0.15, 0.25, 0.35, 0.45],
  )
})

test('a heat map counts stopped trials, and the timeline has crosses for diverged ones', async (t) => {
  await submit('stopped', sweeps.stopped)
  const page = await openPage(t, '/sweep/stopped?hx=x&hy=y')
  await page.locator('.status', { hasText: '4 of 6' }).waitFor()
  await region(page, 'Trials')
    .getByRole('row', { name: /running.*0\.2/ })
    .nth(1)
    .waitFor()
  await post('/sweeps/stopped/stop', { indices: [2, 3] })
  await region(page, 'Heat map').getByText('Excluded: 2 trials stopped early.').waitFor()
  // Tooltips are drawn on a canvas.
  await page.evaluate(() => {
    const { fillText } = CanvasRenderingContext2D.prototype
    CanvasRenderingContext2D.prototype.fillText = function (text, ...place) {
      ;(globalThis.drawn ??= new Set()).add(text)
      fillText.call(this, text, ...place)
    }
  })
  await region(page, 'Heat map').getByRole('img').hover()
  await page.waitForFunction(() => globalThis.drawn?.has('1 trial stopped early'))
  const timeline = await waitForFigureSvg(page, 'Timeline', /machine/)
  assert.equal(timeline.match(/<path d="(M[^ML"]+L[^ML"]+){2}"/g).length, 2)
})
