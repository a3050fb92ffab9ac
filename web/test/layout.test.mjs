// Checks what the page of a finished sweep opens on, at the size of a laptop and of a phone.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import {
  waitForFigureSvg,
  makeTempDir,
  launchBrowser,
  newContext,
  region,
  runSwath,
  startDashboard,
  startSwath,
} from './harness.mjs'

// The accuracy approaches 0.9 for a rate of 0.01, and less for others. A trial with a low accuracy waits to be stopped.
const script = `export "$@"
awk "BEGIN { for (e = 1; e <= $epochs; e++) print \\"epoch=\\" e, \\"acc=\\" (0.9 - log($rate / 0.01) ^ 2 / 100 + \${seed:-0} / 500) * (1 - 0.5 ^ e) }" |
  if [ "$optimizer" = stuck ]; then printf 'epoch=1 acc=0.1\\nepoch=2 acc=0.1\\n'; exec sleep 600; else cat; fi
`
const common =
  'metric: {name: acc, goal: maximize}\nprogram: train.sh\ncommand: [sh, "${program}", "${args_no_hyphens}"]\n'
const range = 'rate: {min: 0.0001, max: 1.0, distribution: log_uniform_values}'
const sweeps = {
  grid: 'method: grid\nrepeat: 2\nparameters: {rate: {values: [0.0001, 0.001, 0.01]}, optimizer: {values: [adamw, sgd]}, epochs: {value: 9}}',
  search: `method: random\nrun_cap: 12\nbaseline: {rate: 0.01, optimizer: adamw}\nearly_terminate: {type: threshold, value: 0.2, min_iter: 2}
parameters: {${range}, optimizer: {values: [adamw, sgd, stuck]}, epochs: {value: 9}}`,
  asha: `method: asha\nrun_cap: 13\nbudget: {parameter: epochs, resume: true}\nparameters: {epochs: {values: [1, 3, 9]}, ${range}, optimizer: {values: [adamw, sgd]}}`,
}

const dir = makeTempDir()
let site, browser

before(async () => {
  const home = join(dir, 'home')
  site = await startDashboard(home, 2)
  writeFileSync(join(dir, 'train.sh'), script)
  for (const [name, source] of Object.entries(sweeps)) {
    writeFileSync(join(dir, `${name}.yaml`), `${common}${source}\n`)
    runSwath(['submit', join(dir, `${name}.yaml`), '--home', home])
  }
  for (const name of Object.keys(sweeps))
    assert.equal(await startSwath(['watch', name, '--timeout', '5m', '--home', home]).ended, 0)
  browser = await launchBrowser()
})

after(async () => {
  await browser?.close()
  await site?.stop()
})

async function openPage(t, path, width = 1440, height = 900) {
  const context = await newContext(browser, { viewport: { width, height }, baseURL: site.address })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  const page = await context.newPage()
  await page.goto(path)
  if (path !== '/') await page.getByRole('button', { name: 'Copy parameters' }).waitFor()
  return page
}

for (const name of Object.keys(sweeps)) {
  test(`${name}: the result, the curves and the trials are on a laptop's first screen`, async (t) => {
    const page = await openPage(t, `/sweep/${name}`)
    for (const part of [
      page.locator('.headline'),
      region(page, 'Curves').getByRole('img'),
      region(page, 'Leaderboard').getByRole('listitem').last(),
    ]) {
      const { y, height } = await part.boundingBox()
      assert.ok(y + height <= 900, `${part} ends at ${y + height} px`)
    }
  })

  test(`${name}: nothing is cut off on a phone`, async (t) => {
    const page = await openPage(t, `/sweep/${name}`, 390, 844)
    assert.ok(
      await page.evaluate(() => document.documentElement.scrollWidth <= document.documentElement.clientWidth),
      'the page scrolls sideways',
    )
    const clipped = await page
      .locator('.controls > *, .intervals, .table tr[aria-rowindex="2"] td:nth-child(2)')
      .evaluateAll((all) =>
        all
          .filter(
            (e) => e.getBoundingClientRect().right > e.closest('section, header.top').getBoundingClientRect().right,
          )
          .map((e) => e.textContent),
      )
    assert.deepEqual(clipped, [])
    assert.equal(await region(page, 'Trials').getByRole('columnheader').nth(1).innerText(), 'acc')
    assert.doesNotMatch(await waitForFigureSvg(page, 'Parallel coordinates', />0\.0*1</), /\d\.?…/)
  })
}

test('a grid with seeds opens on mean curves, and the list of sweeps shows the same mean', async (t) => {
  const page = await openPage(t, '/sweep/grid')
  await page.getByRole('img', { name: 'mean acc over epoch of 12 trials' }).waitFor()
  assert.equal(
    await region(page, 'Leaderboard')
      .getByRole('link', { name: /^trial \d+ \+1$/ })
      .count(),
    6,
  )
  assert.ok((await region(page, 'Trials').boundingBox()).y < (await region(page, 'Scatter').boundingBox()).y)
  await page.getByRole('combobox', { name: 'Filter' }).fill('optimizer = adamw')
  await page.getByRole('combobox', { name: 'mean by' }).selectOption('none')
  await page.getByRole('img', { name: 'acc over epoch of 6 trials', exact: true }).waitFor()
  await page.getByRole('link', { name: 'swath', exact: true }).click()
  await page.getByRole('row', { name: /grid.*0\.8992 acc, mean of 2 trials/ }).waitFor()
})

test('a stopped search marks its baseline, colors the best five, and says what early stopping saved', async (t) => {
  const page = await openPage(t, '/sweep/search')
  await page.getByText(/No configuration beat the baseline \(trial 0/).waitFor()
  await region(page, 'Parameter importance')
    .getByRole('img', { name: /\d+% to \d+%/ })
    .first()
    .waitFor({ state: 'attached' })
  await page.getByText(/saved about \d+% of the training/).waitFor()
  const listed = region(page, 'Leaderboard').getByRole('listitem')
  // The list follows the summary in a later frame.
  await listed
    .first()
    .filter({ hasText: /trial 0\s*baseline/ })
    .waitFor()
  const colors = await listed.locator('i').evaluateAll((all) => all.map((e) => e.style.color))
  assert.equal(new Set(colors.slice(0, 6)).size, 6)
  assert.equal(new Set(colors.slice(5)).size, 1)
  await waitForFigureSvg(page, 'Curves', /stroke-dasharray/)
  assert.match(await waitForFigureSvg(page, 'Best result so far', />baseline</), /total trial time/)
  const stopped = /\d+/.exec(await listed.filter({ hasText: 'stopped' }).first().innerText())[0]
  await page.goto(`/compare/search?trials=0,${stopped}`)
  await page.getByRole('row', { name: 'state finished stopped early' }).waitFor()
})

test('asha treats its budget as progress, not as a hyperparameter', async (t) => {
  const page = await openPage(t, '/sweep/asha')
  await page.getByText(/Only configurations that reached epochs=[39] are ranked/).waitFor()
  assert.match(await region(page, 'Scatter').getByRole('combobox').first().inputValue(), /^(rate|optimizer)$/)
  assert.doesNotMatch(await waitForFigureSvg(page, 'Parallel coordinates', />rate</), /epochs/)
  await page.locator('.kinds').getByText('smaller budget').waitFor()
})

test('single values open on their history, and settings are no scores', async (t) => {
  const [home, file] = [join(dir, 'home'), join(dir, 'single.yaml')]
  writeFileSync(
    join(dir, 'single.sh'),
    'echo "Train: 700 | Test: 400"; for e in 1 2; do echo epoch=$e train_loss=0.$e; done; echo val_f1=0.$1; echo "Test | acc=0.5$1"\n',
  )
  writeFileSync(
    file,
    'metric: {name: val_f1, goal: maximize}\ncommand: [sh, single.sh, "${x}"]\nmethod: grid\nparameters: {x: {values: [1, 2, 3]}}\n',
  )
  assert.equal(await startSwath(['run', file, '--home', home]).ended, 0)
  const page = await openPage(t, '/sweep/single')
  assert.equal(await page.locator('.overview .figure h2').first().innerText(), 'Best result so far')
  assert.deepEqual(await page.locator('.others th').allInnerTexts(), ['test_acc', 'train_loss'])
  const csv = await page.getByRole('link', { name: 'CSV' }).evaluate(async (a) => (await fetch(a.href)).text())
  assert.match(csv, /^index,state,best.val_f1,x,test_acc,train_loss,duration_s,worker\r?\n2,finished,0.3,3,0.53,/)
  await page.goto('/sweep/single/2')
  await page.getByRole('img', { name: /^train_loss over/ }).waitFor()
  await page.getByText('Printed settings: test 400, train 700').waitFor()
  await page.goto('/')
  await page.locator('td.changed', { hasText: 'single.sh' }).waitFor()
})
