// Checks that the page of a sweep shows nothing as a result that is none, and has the answer first.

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

const dir = makeTempDir()
const home = join(dir, 'home')
let site, browser

before(async () => {
  site = await startDashboard(home, 2)
  browser = await launchBrowser()
})

after(async () => {
  await browser?.close()
  await site?.stop()
})

function submit(name, source) {
  writeFileSync(join(dir, `${name}.yaml`), `method: grid\n${source}\n`)
  runSwath(['submit', join(dir, `${name}.yaml`), '--home', home])
}

const waitForEnd = async (name) =>
  assert.equal(await startSwath(['watch', name, '--timeout', '5m', '--home', home]).ended, 0)

async function newPage(t) {
  const context = await newContext(browser, { viewport: { width: 1440, height: 900 }, baseURL: site.address })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  return context.newPage()
}

// submitHeld submits a grid whose last trial prints 0.125, waits until the file exists, and then wins.
function submitHeld(name) {
  const gate = join(dir, `${name}.gate`)
  writeFileSync(
    join(dir, `${name}.sh`),
    `if [ $1$2 != 22 ]; then echo epoch=1 acc=0.$1$2; exit; fi
echo epoch=1 acc=0.125; while [ ! -e "${gate}" ]; do sleep 0.1; done; echo epoch=2 acc=0.875`,
  )
  const command = 'command: [sh, "${program}", "${a}", "${b}"]'
  submit(
    name,
    `metric: {name: acc, goal: maximize}\nprogram: ${name}.sh\n${command}\nparameters: {a: {values: [1, 2]}, b: {values: [1, 2]}}`,
  )
  return () => writeFileSync(gate, '')
}

for (const path of ['answer', 'best', 'columns']) {
  test(`a sweep is not shown as finished until /${path} has loaded`, async (t) => {
    const release = submitHeld(path)
    t.after(release)
    const page = await newPage(t)
    await page.goto(`/sweep/${path}`)
    await page.locator('.headline', { hasText: '0.21' }).waitFor()
    let respond
    const delay = new Promise((resolve) => (respond = resolve))
    let requests = 0 // the first one fails
    await page.route(new RegExp(`/api/sweeps/[^/]+/${path}(\\?|$)`), (route) =>
      delay.then(() => (requests++ ? route.continue() : route.abort())),
    )
    release()
    const state = page.locator('.status .state')
    await page.locator('.status', { hasText: '4 of 4' }).waitFor()
    await state.filter({ hasNotText: 'running' }).waitFor()
    assert.equal(await state.innerText(), 'loading results')
    respond()
    await state.filter({ hasText: 'finished' }).waitFor()
    assert.match(await page.locator('.headline').innerText(), /0\.875/)
    assert.match(await region(page, 'Leaderboard').getByRole('listitem').first().innerText(), /0\.875/)
  })
}

test('a running trial is marked in the heat map, and too few trials give no importance', async (t) => {
  const release = submitHeld('heat')
  t.after(release)
  const page = await newPage(t)
  await page.goto('/sweep/heat')
  await page.getByText('There are too few trials to tell the effect of a, b.').waitFor()
  await page
    .getByRole('cell', { name: /0\.125/ })
    .first()
    .waitFor()
  await page.getByText('Dashed: 1 running trial').waitFor()
  assert.doesNotMatch(await waitForFigureSvg(page, 'Heat map', />running</), />0\.125</)
  await page.locator('.status', { hasText: '3 of 4' }).waitFor()
  await Promise.all([page.waitForResponse(/\/importance/), page.reload()])
  await page.getByText('There are too few trials to tell the effect of a, b.').waitFor()
  assert.equal(await region(page, 'Parameter importance').count(), 0)
})

test('a parameter that varies only after the page was opened joins the leaderboard', async (t) => {
  const gate = join(dir, 'late.gate')
  t.after(() => writeFileSync(gate, ''))
  const script = `echo acc=0.$1$2; [ $2 = 1 ] || while [ ! -e ${gate} ]; do sleep 0.1; done`
  const command = `command: [sh, -c, '${script}', sh, "\${a}", "\${b}"]`
  submit(
    'late',
    `metric: {name: acc, goal: maximize}\n${command}\nparameters: {a: {values: [1, 2]}, b: {values: [1, 2, 3, 4]}}`,
  )
  const page = await newPage(t)
  await page.goto('/sweep/late')
  await page.locator('.headline', { hasText: '0.11' }).waitFor()
  writeFileSync(gate, '')
  await page.locator('.status .state', { hasText: 'finished' }).waitFor()
  const entries = await region(page, 'Leaderboard').getByRole('listitem').allInnerTexts()
  assert.deepEqual(
    entries.slice(0, 5).map((text) => /0\.\d\d/.exec(text)[0]),
    ['0.24', '0.23', '0.22', '0.21', '0.14'],
  )
})

test('the leaderboard shows or counts every varied parameter at any width', async (t) => {
  const names = ['patch_size', 'attention_heads', 'class_token_layer', 'learning_rate', 'weight_decay']
  const parameters = names.map((name) => `${name}: {min: 0.1, max: 0.9}`).join(', ')
  const command = `command: [sh, -c, 'echo acc=$1', sh, "\${patch_size}"]`
  submit(
    'wide',
    `metric: {name: acc, goal: maximize}\n${command}\nmethod: random\nrun_cap: 4\nparameters: {${parameters}}`,
  )
  const page = await newPage(t)
  await page.goto('/sweep/wide')
  await page.locator('.status .state', { hasText: 'finished' }).waitFor()
  const row = region(page, 'Leaderboard').getByRole('listitem').first()
  await row.filter({ hasText: /^trial \d(\w+=[\d.]+){4}\+1 more/ }).waitFor()
  for (const width of [1280, 900, 390]) {
    await page.setViewportSize({ width, height: 900 })
    const clipped = await row
      .locator('small, small > span')
      .evaluateAll((all) =>
        all
          .filter((e) => e.scrollHeight > e.clientHeight + 2 || e.scrollWidth > e.clientWidth)
          .map((e) => e.textContent),
      )
    assert.deepEqual(clipped, [], `at ${width} px`)
  }
})

const top = async (page, name) => (await region(page, name).boundingBox()).y

test('a ViT and its model count epochs, and its images follow the analysis', async (t) => {
  const sizes = { image_size: 16, embed_dim: 8, mlp_dim: 8, encoder_layers: 1, train_images: 100, test_images: 20 }
  const fixed = Object.entries({ ...sizes, dataset: 'shapes', batch_size: 10, report_every: 5, epochs: 3 })
  submit(
    'vit',
    `trainer: vit\nmetric: {name: test_loss, goal: minimize, last: 1}
parameters: {heads: {values: [1, 2]}, patch_size: {values: [4, 8]}, ${fixed.map(([k, v]) => `${k}: {value: ${v}}`).join(', ')}}`,
  )
  await waitForEnd('vit')
  const page = await newPage(t)
  await page.goto('/sweep/vit')
  await page.locator('.model', { hasText: ', epoch 3,' }).waitFor()
  await page.getByRole('img', { name: /^train_loss over the epochs/ }).waitFor()
  await page.getByRole('img', { name: /^loss over the steps/ }).waitFor()
  for (const name of ['Heat map', 'Parallel coordinates'])
    assert.ok((await top(page, name)) < (await top(page, 'Images')), name)
})

test('the generated images of a DCGAN precede the analysis', async (t) => {
  const sizes = { image_size: 16, generator_features: 4, discriminator_features: 4, train_images: 64, swd_images: 16 }
  const fixed = Object.entries({ ...sizes, dataset: 'shapes', batch_size: 16, epochs: 2, sample_every: 1 })
  submit(
    'gan',
    `trainer: dcgan\nmetric: {name: swd, goal: minimize}
parameters: {learning_rate: {values: [0.001, 0.002, 0.003]}, ${fixed.map(([k, v]) => `${k}: {value: ${v}}`).join(', ')}}`,
  )
  await waitForEnd('gan')
  const page = await newPage(t)
  await page.goto('/sweep/gan')
  await page.getByRole('img', { name: /^diversity over the epochs/ }).waitFor()
  await page.locator('.model', { hasText: /, epoch [12], swd/ }).waitFor()
  assert.ok((await top(page, 'Images')) < (await top(page, 'Metrics')))
})

test('a compared parameter has one table, and each value has one color', async (t) => {
  const command = `command: [sh, -c, 'echo epoch=1 acc=0.1$2; echo epoch=2 acc=0.$1$2', sh, "\${layer}", "\${seed}"]`
  const parameters = 'parameters: {layer: {values: [1, 2, 3], role: compare}, seed: {values: [1, 2]}}'
  submit('layers', `metric: {name: acc, goal: maximize}\n${command}\n${parameters}`)
  await waitForEnd('layers')
  const page = await newPage(t)
  await page.goto('/sweep/layers')
  await page.locator('.status .state', { hasText: 'finished' }).waitFor()
  assert.equal(await page.locator('.parts tbody tr').count(), 3)
  const cards = page.getByRole('heading', { name: /^Best configuration for/ })
  assert.equal(await cards.count(), 0)
  await page.getByText('for each compared value').click()
  await cards.nth(2).waitFor()

  const colorsOfMeans = async (query) => {
    await page.goto(`/sweep/layers?${query}`)
    const svg = await waitForFigureSvg(page, 'Curves', /3 \(2\)/)
    return [...svg.matchAll(/<path[^>]* stroke="([^"]+)" stroke-width="2"/g)].map((m) => m[1])
  }
  const byConfiguration = await colorsOfMeans('')
  assert.equal(new Set(byConfiguration).size, 3)
  assert.deepEqual(await colorsOfMeans('mean=layer'), byConfiguration)
  const byLayer = await colorsOfMeans('colour=layer')
  assert.deepEqual(await colorsOfMeans('colour=layer&where=layer>1'), byLayer.slice(1))
})

test('with two objectives, each compared value has a Pareto front with its name', async (t) => {
  const metrics = 'metrics: [{name: acc, goal: maximize}, {name: size, goal: minimize}]'
  const command = `command: [sh, -c, 'echo acc=0.$2 size=$2', sh, "\${model}", "\${width}"]`
  const parameters = 'parameters: {model: {values: [cnn, vit], role: compare}, width: {values: [1, 2]}}'
  submit('fronts', `${metrics}\n${command}\n${parameters}`)
  await waitForEnd('fronts')
  const page = await newPage(t)
  await page.goto('/sweep/fronts')
  await page.getByText(/^The results are below, for .*cnn.*vit/).waitFor()
  await page.getByText('Each line is the Pareto front of the name in its color.').waitFor()
  await waitForFigureSvg(page, 'Scatter', /<text[^>]*>[^<]*cnn[^]*<text[^>]*>[^<]*vit/)
})
