// Checks that pages say whose work they show, and offer a researcher only what it may do.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { makeTempDir, launchBrowser, newContext, region, runSwath, startSwath } from './harness.mjs'

const dir = makeTempDir()
const home = ['--home', join(dir, 'home')]
const hold = join(dir, 'hold')
let coordinator, worker, browser, baseURL

before(async () => {
  // On loopback, the dashboard asks for no token.
  coordinator = startSwath(['coordinator', ...home, '--listen', '127.0.0.1:0', '--http', '0.0.0.0:0'])
  baseURL = `https://127.0.0.1:${new URL(await coordinator.waitForOutput(/dashboard: (https:\S+)\s/)).port}`
  worker = startSwath(['worker', ...home, '--slots', '2'])
  browser = await launchBrowser()
})

after(async () => {
  writeFileSync(hold, '')
  await browser?.close()
  await worker?.stop()
  await coordinator?.stop()
})

async function logIn(t, name, role) {
  const token = runSwath(['token', 'create', '--role', role, '--name', name, ...home])
    .trim()
    .split('/')
    .at(-1)
  const context = await newContext(browser, {
    viewport: { width: 1280, height: 900 },
    baseURL,
    ignoreHTTPSErrors: true,
  })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  const page = await context.newPage()
  await page.goto(`/#key=${token}`)
  await region(page, 'Sweeps').waitFor()
  return page
}

async function submit(page, name, script) {
  const source = `method: grid\nmetric: {name: acc, goal: maximize}\ncommand: [sh, -c, '${script}']\nparameters: {a: {values: [1]}}\n`
  const response = await page.request.post('/api/sweeps', { data: { source, name, file: 'sweep.yaml', work_dir: dir } })
  assert.ok(response.ok(), await response.text())
}

test('pages name users once there are several, and a researcher can change only its own sweeps', async (t) => {
  const anna = await logIn(t, 'anna', 'researcher')
  await submit(anna, 'of-anna', 'echo acc=0.5')
  await anna.locator('.sweeps .state.finished').waitFor()
  assert.equal(await anna.locator('.owner, .user, .users').count(), 0)

  const ben = await logIn(t, 'ben', 'admin')
  const long = 'a-sweep-with-a-name-that-is-long-enough-to-widen-the-table'
  await submit(ben, long, `echo acc=0.25; while [ ! -e ${hold} ]; do sleep 0.1; done`)
  await anna.locator('.workers .users', { hasText: 'ben 1 trial' }).waitFor()
  assert.equal(await anna.locator('header .user').innerText(), 'anna (researcher)')
  assert.deepEqual(await anna.locator('.sweeps td.owner').allInnerTexts(), ['ben', 'anna'])
  const box = await anna.locator('.sweeps td.owner').first().boundingBox()
  assert.ok(box.x + box.width < 640)
  await anna.getByRole('link', { name: 'New sweep' }).waitFor()

  const actions = (page) =>
    page.locator('header.top .controls > button:not(.theme), button.star, form.marks, .source button')
  for (const [page, path, owner, mayChange] of [
    [anna, 'of-anna', 'anna', true],
    [anna, 'of-anna/0', 'anna', true],
    [anna, long, 'ben', false],
    [anna, `${long}/0`, 'ben', false],
    [ben, 'of-anna', 'anna', true],
    [await logIn(t, 'carl', 'user'), 'of-anna', 'anna', false],
  ]) {
    await page.goto(`/sweep/${path}`)
    await page.locator('.status .owner', { hasText: owner }).waitFor()
    if (!path.includes('/')) await page.getByRole('link', { name: '0', exact: true }).waitFor()
    if (mayChange) await actions(page).first().waitFor()
    else assert.equal(await actions(page).count(), 0, path)
  }

  await anna.goto(`/sweep/of-anna,${long}`)
  await anna.locator('td.owner', { hasText: 'ben' }).waitFor()
  assert.equal(await actions(anna).count(), 0)
})

test("a long user name leaves its count visible, and a phone labels a worker's figures", async (t) => {
  const user = 'a-user-with-a-name-that-is-much-longer-than-the-column-of-users'
  const page = await logIn(t, user, 'researcher')
  await submit(page, 'held', `while [ ! -e ${hold} ]; do sleep 0.1; done`)
  const count = page.locator('.workers .users div', { hasText: user }).getByText('1 trial')
  for (const width of [1280, 360]) {
    await page.setViewportSize({ width, height: 900 })
    const overflow = await count.evaluate(
      (e) => e.getBoundingClientRect().right - e.closest('td').getBoundingClientRect().right,
    )
    assert.ok(overflow <= 0, `at ${width} pixels, the count is cut by ${overflow}`)
  }
  const labels = await page
    .locator('.workers td')
    .evaluateAll((cells) => cells.map((e) => getComputedStyle(e, '::before').content).join())
  assert.match(labels, /running.*users.*cores.*memory.*GPUs/)
})
