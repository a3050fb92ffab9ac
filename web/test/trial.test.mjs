// The page of a trial shows the same whether it has followed the trial or was reloaded, and keeps the changes of other
// tabs.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { launchBrowser, makeTempDir, newContext, runSwath, startDashboard, startSwath } from './harness.mjs'

const dir = makeTempDir()
const home = join(dir, 'home')
let site, browser

before(async () => {
  site = await startDashboard(home, 1)
  browser = await launchBrowser(['--host-resolver-rules=MAP lab.test 127.0.0.1'])
})

after(async () => {
  await browser?.close()
  await site?.stop()
})

const swath = (...args) => runSwath([...args, '--home', home], {}, dir)
const button = (parent, name) => parent.getByRole('button', { name, exact: true })
const waitForState = (page, hasText) => page.locator('.status .state', { hasText }).waitFor()
const output = (page) => page.getByLabel('Standard output')
const release = (gate) => writeFileSync(join(dir, gate), '')

// submit starts a sweep of one trial. In its script, `await GATE` waits for release.
function submit(name, script, keys = '') {
  writeFileSync(join(dir, `${name}.sh`), `await() { until [ -e "${dir}/$1" ]; do sleep 0.05; done; }\n${script}\n`)
  writeFileSync(
    join(dir, `${name}.yaml`),
    `name: ${name}\nmethod: grid\nmetric: {name: loss, goal: minimize}\ncommand: [sh, ${name}.sh]\nparameters: {x: {values: [1]}}\n${keys}`,
  )
  swath('submit', `${name}.yaml`)
}

async function open(t, sweep, baseURL = site.address, key = '') {
  const context = await newContext(browser, { baseURL })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  const page = await context.newPage()
  await page.goto(`/sweep/${sweep}/0${key}`)
  return page
}

// contentOf returns what a page shows, apart from durations, and from the system usage, which is sampled on a clock.
const contentOf = (page) =>
  page.locator('body').evaluate((body) => {
    const parts = body.querySelectorAll('header.top, .banner, main > :not([aria-label="System usage"])')
    const inputs = body.querySelectorAll('input, select')
    return [...[...parts].map((p) => p.innerText), ...[...inputs].map((i) => i.value)]
      .join('\n')
      .replace(/[\d.]+ ?(ms|s|min|m)\b/g, 'TIME')
  })

async function assertSameAfterReload(page) {
  const fresh = await page.context().newPage()
  await fresh.goto(page.url())
  const deadline = Date.now() + 60_000
  let followed, reloaded
  do [followed, reloaded] = await Promise.all([contentOf(page), contentOf(fresh)])
  while (followed !== reloaded && Date.now() < deadline)
  assert.equal(followed, reloaded)
  await fresh.close()
}

test('a page follows retries, a rerun, a restart and the removal', async (t) => {
  submit(
    'life',
    String.raw`echo "attempt $SWATH_ATTEMPT"
await "start-$SWATH_ATTEMPT"
if [ "$SWATH_ATTEMPT" -lt 3 ]; then echo "ValueError: broken $SWATH_ATTEMPT" >&2; exit 1; fi
echo warning >&2
printf 'epoch=1 loss=0.5\n\r10%%\r\033[32m50%%\r\342\226'
await bar
printf '\210 100%%\nepoch=2 loss=0.25\n'`,
    'retries: 1\n',
  )
  const page = await open(t, 'life')
  await output(page).getByText('attempt 1').waitFor()
  release('start-1')
  await output(page).getByText('attempt 2').waitFor()
  release('start-2')
  await page.locator('.status .bad', { hasText: 'broken 2' }).waitFor()
  await assertSameAfterReload(page)

  await button(page, 'Rerun').click()
  await button(page.getByRole('dialog'), 'Rerun').click()
  await output(page).getByText('attempt 3').waitFor()
  await waitForState(page, 'running')
  assert.equal(await page.locator('.status .bad, .stderr').count(), 0)
  release('start-3')
  await output(page).getByText('50%').waitFor()
  await assertSameAfterReload(page)
  release('bar')
  await output(page).getByText('loss=0.25').waitFor()
  assert.equal(await output(page).textContent(), 'attempt 3\nepoch=1 loss=0.5\n█ 100%\nepoch=2 loss=0.25\n')
  await waitForState(page, 'finished')
  await assertSameAfterReload(page)

  await page.getByRole('combobox', { name: 'attempt' }).selectOption('1')
  await page.getByLabel('Standard error').getByText('broken 1').waitFor()
  await assertSameAfterReload(page)

  await site.stop('SIGKILL')
  site = await startDashboard(home, 1, {}, new URL(site.address).host)
  swath('tag', 'life/0', 'paper')
  await page.waitForFunction(() => document.querySelector('.marks input')?.value === 'paper')
  await assertSameAfterReload(page)

  assert.ok((await page.request.delete('/api/sweeps/life')).ok())
  await page.getByRole('alert').getByText('its sweep was removed').waitFor()
  assert.equal(await page.getByRole('button', { name: /Rerun|star/ }).count(), 0)
  await assertSameAfterReload(page)
})

test('a save keeps the note, the tags and the star of another tab', async (t) => {
  submit('notes', 'echo loss=1')
  const [anna, ben] = [await open(t, 'notes'), await open(t, 'notes')]
  const stored = async () => {
    const { tags, note } = (await (await anna.request.get('/api/sweeps/notes/trials/0')).json()).trial
    return { tags, note }
  }
  const save = async (page, name = 'Save') => {
    await button(page, name).click()
    await button(page, name).waitFor({ state: 'detached' })
  }
  for (const page of [anna, ben]) await waitForState(page, 'finished')

  await ben.getByLabel('Tags').fill('paper')
  await anna.getByLabel('Note').fill('first')
  await button(anna, 'star of trial 0').click()
  await anna.getByRole('button', { name: 'star of trial 0', pressed: true }).waitFor()
  await save(anna)
  await save(ben)
  assert.deepEqual(await stored(), { tags: ['paper', 'star'], note: 'first' })

  // Whether or not Ben's page has heard of Anna's note, submitting his form does not replace it.
  const editBoth = async (annas, bens) => {
    await ben.getByLabel('Note').fill(bens)
    await anna.getByLabel('Note').fill(annas)
    await save(anna)
    await Promise.all([ben.waitForResponse(/\/tag$/), ben.locator('.marks').evaluate((form) => form.requestSubmit())])
    await ben.getByText(`the note was changed to “${annas}”`).waitFor()
    assert.equal((await stored()).note, annas)
  }
  await editBoth('second', 'discarded')
  await save(ben, 'Discard my note')
  assert.equal(await ben.getByLabel('Note').inputValue(), 'second')
  await editBoth('third', 'chosen')
  await save(ben, 'Save my note')
  assert.deepEqual(await stored(), { tags: ['paper', 'star'], note: 'chosen' })
})

test('a cut log says so, and offers the rest', async (t) => {
  submit('long', `awk 'BEGIN { for (i = 0; i < 120000; i++) print "a line of the training log, with the number", i }'`)
  const page = await open(t, 'long')
  await page.locator('.output span:last-child', { hasText: 'number 119999' }).waitFor()
  await page.getByText('its beginning is not shown').waitFor()
  assert.match(await page.locator('.output span').first().textContent(), /^a line of .* number [1-9]/)
  const whole = await page.getByRole('link', { name: 'Show the whole output' }).getAttribute('href')
  assert.equal((await (await page.request.get(whole)).text()).trimEnd().split('\n').length, 120_000)
})

test('copying works over plain HTTP', async (t) => {
  submit('plain', 'echo loss=1')
  await waitForState(await open(t, 'plain'), 'finished')
  const { host, port } = new URL(site.address)
  await site.stop()
  const base = `http://lab.test:${port}`
  const ui = startSwath(['ui', '--no-browser', '--home', home, '--http', host, '--http-url', base])
  t.after(() => ui.stop())
  const page = await open(t, 'plain', base, await ui.waitForOutput(/(#key=\S+)\s/))
  assert.deepEqual(await page.evaluate(() => [isSecureContext, 'clipboard' in navigator]), [false, false])
  await button(page, 'copy').click()
  await page.getByLabel('Note').press('ControlOrMeta+V')
  const command = await page
    .locator('section', { has: button(page, 'copy') })
    .locator('pre')
    .textContent()
  assert.equal(await page.getByLabel('Note').inputValue(), command.trim().replaceAll('\n', ' '))
})
