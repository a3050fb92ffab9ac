// Checks the page of a search with seven parameters, a condition, failures, a constraint and an extension.

import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import {
  waitForFigureSvg,
  makeTempDir,
  launchBrowser,
  newContext,
  region,
  startDashboard,
  startSwath,
} from './harness.mjs'

let site, browser

before(async () => {
  const dir = makeTempDir()
  const home = join(makeTempDir(), 'home')
  cpSync(new URL('../../testdata/sevenparameters', import.meta.url), dir, { recursive: true })
  const swath = (...args) => startSwath([...args, '--slots', '1', '--home', home]).ended
  assert.equal(await swath('run', join(dir, 'sweep.yaml')), 1) // some trials fail
  await swath('extend', 'finetune/best', 'finetune/11', 'ensemble_size=2', '--fresh')
  site = await startDashboard(home, 0)
  browser = await launchBrowser()
})

after(async () => {
  await browser?.close()
  await site?.stop()
})

async function openSweepPage(t, width) {
  const context = await newContext(browser, { viewport: { width, height: 900 }, baseURL: site.address })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  const page = await context.newPage()
  await page.goto('/sweep/finetune')
  await region(page, 'Parameter importance').waitFor()
  return page
}

const get = (page, path) => page.evaluate(async (url) => (await fetch(url)).json(), `/api/sweeps/finetune/${path}`)
const headings = (page) => region(page, 'Trials').getByRole('columnheader').allInnerTexts()

// parallelCoordinates returns the bands of the axes, and for each line its point on each axis.
async function parallelCoordinates(page) {
  const svg = await waitForFigureSvg(page, 'Parallel coordinates', />learning_rate</)
  const numbers = (text, pattern) => [...text.matchAll(pattern)].map((match) => match.slice(1).map(Number))
  const boxes = numbers(svg, /<rect x="(\S+)" y="(\S+)" width="\S+" height="(\S+)" fill="[^"]+" opacity/g)
  const bands = boxes.filter(([, y]) => y === boxes[0][1]).map(([x, y, height]) => ({ x, bottom: y + height }))
  const lines = [...svg.matchAll(/<path d="([^"]+)"/g)].map(([, path]) => numbers(path, /(?:^M|L)([\d.]+) ([\d.]+)/g))
  return { bands, lines }
}

for (const width of [1440, 390]) {
  test(`${width} px: every line reaches the objective, and failed trials end below its values`, async (t) => {
    const page = await openSweepPage(t, width)
    const { bands, lines } = await parallelCoordinates(page)
    assert.equal(lines.length, 42)
    for (const line of lines)
      assert.deepEqual(
        line.slice(1).map(([x]) => x),
        bands.slice(1).map(({ x }) => x),
      )
    const withoutResult = lines.filter((line) => line.at(-1)[1] > bands.at(-1).bottom)
    assert.equal(await page.locator('.status span.bad').innerText(), `${withoutResult.length} failed`)
  })

  test(`${width} px: the most important parameter comes first, except in the CSV file`, async (t) => {
    const page = await openSweepPage(t, width)
    assert.match(await page.locator('.overview .chips').innerText(), /^learning_rate/)
    assert.match(
      await region(page, 'Leaderboard').getByRole('listitem').first().innerText(),
      /^trial \d+\s+learning_rate=/,
    )
    assert.deepEqual((await headings(page)).slice(3, 5), ['latency_ms', 'learning_rate'])
    const csv = await page.getByRole('link', { name: 'CSV' }).evaluate(async (a) => (await fetch(a.href)).text())
    assert.match(csv, /^index,[^,]+,[^,]+,attention_dropout,batch_size,/)
    assert.ok(
      await page.evaluate(() => document.documentElement.scrollWidth <= document.documentElement.clientWidth),
      'the page scrolls sideways',
    )
  })
}

test('a line passes below the axis of each parameter that its trial lacks', async (t) => {
  const page = await openSweepPage(t, 1440)
  await page.getByRole('combobox', { name: 'Filter' }).fill('optimizer == "adamw" && state == "finished" && index < 40')
  await region(page, 'Trials')
    .getByText(/\d+ of 42/)
    .waitFor()
  const { bands, lines } = await parallelCoordinates(page)
  assert.ok(lines.length > 0)
  // These trials have neither sgd_momentum nor ensemble_size.
  for (const line of lines) assert.equal(line.filter(([, y]) => y > bands[0].bottom).length, 2)
})

test('a filter does not reorder the parameters', async (t) => {
  const page = await openSweepPage(t, 1440)
  const order = await headings(page)
  await page.getByRole('combobox', { name: 'Filter' }).fill('learning_rate > 0.0009 && index < 40')
  await region(page, 'Parameter importance').getByRole('row').nth(1).filter({ hasNotText: 'learning_rate' }).waitFor()
  assert.deepEqual(await headings(page), order)
})

test("the summary has the coordinator's sentences, and the table marks infeasible trials", async (t) => {
  const page = await openSweepPage(t, 1440)
  const { lines } = await get(page, 'answer?labelled=true')
  assert.deepEqual(
    await page.locator('.lines dd').allTextContents(),
    lines.map(({ text }) => text.replaceAll('`', '')),
  )
  await page.getByRole('combobox', { name: 'Filter' }).fill('latency_ms > 20')
  await region(page, 'Trials').getByText('infeasible').first().waitFor()
  await page
    .locator('.status')
    .getByText(/^\d+ infeasible$/)
    .waitFor()
})
