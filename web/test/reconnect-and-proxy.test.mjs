// A page outlives `swath run`, continues with `swath ui`, and works behind a reverse proxy with a URL prefix.

import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { makeTempDir, launchBrowser, newContext, runSwath, startSwath } from './harness.mjs'

let browser
before(async () => {
  browser = await launchBrowser(['--host-resolver-rules=MAP hub.test 127.0.0.1'])
})
after(() => browser?.close())

// writeProject writes a sweep whose winner, x = 3, waits while the file "hold" exists.
function writeProject(name = 'late', dir = makeTempDir()) {
  const hold = join(dir, 'hold')
  writeFileSync(
    join(dir, 'train.sh'),
    `export "$@"
while [ "$x" = 3 ] && [ -e "${hold}" ]; do sleep 0.1; done
for e in 1 2; do echo "epoch=$e loss=0.$((9 - x - e)) val_acc=0.$x$e"; done
echo "test_acc=0.\${x}5"
`,
  )
  const file = join(dir, `${name}.yaml`)
  writeFileSync(
    file,
    `name: ${name}\nmethod: grid\nmetric: {name: val_acc, goal: maximize}\nprogram: train.sh\ncommand: [sh, "\${program}", "\${args_no_hyphens}"]\nparameters: {x: {values: [1, 2, 3]}}\n`,
  )
  return { dir, hold, file, home: ['--home', join(dir, 'home')] }
}

async function openContext(t) {
  const context = await newContext(browser, { viewport: { width: 1280, height: 900 } })
  t.after(() => context.close())
  context.setDefaultTimeout(75_000)
  return context
}

function startForTest(t, args) {
  const process = startSwath(args)
  t.after(() => process.stop())
  return process
}

async function confirm(page, title, action) {
  await page.getByRole('button', { name: title }).click()
  await page.getByRole('dialog').getByRole('button', { name: action }).click()
}

const setHidden = (page, hidden) =>
  page.evaluate((hidden) => {
    Object.defineProperty(document, 'hidden', { value: hidden, configurable: true })
    document.dispatchEvent(new Event('visibilitychange'))
  }, hidden)

test('a page keeps the final state of a run, and continues with ui and with the next run', async (t) => {
  const { dir, hold, file, home } = writeProject()
  writeFileSync(hold, '')
  // An interrupted sweep, which ui must leave alone.
  const abandoned = startForTest(t, ['run', file, '--name', 'abandoned', ...home, '--http', '127.0.0.1:0'])
  await abandoned.waitForOutput(/dashboard: /)
  await abandoned.stop()

  const running = startForTest(t, ['run', file, ...home, '--slots', '1', '--http', '127.0.0.1:0'])
  const address = new URL(await running.waitForOutput(/dashboard: (http:\S+)\s/))
  const context = await openContext(t)
  // A page asks for the summary once for each finished trial, and may get a cached one. No further trial finishes here
  // to correct that.
  const summary = async () => (await context.request.get(`${address.origin}/api/sweeps/late/answer`)).json()
  for (
    const deadline = Date.now() + 75_000;
    !(await summary()).settings?.some((s) => s.mean === 0.22);
    await sleep(100)
  ) {
    assert.ok(Date.now() < deadline, 'the summary lacks the second trial')
  }
  const [page, hidden] = [await context.newPage(), await context.newPage()]
  for (const tab of [page, hidden]) {
    await tab.goto(address.href)
    await tab.locator('.headline', { hasText: '0.22' }).waitFor()
  }
  await Promise.all([hidden.waitForResponse(/quiet=true/), setHidden(hidden, true)])
  rmSync(hold)
  assert.equal(await running.ended, 0)
  await setHidden(hidden, false)
  for (const tab of [page, hidden]) {
    await tab.getByRole('status').filter({ hasText: 'swath ui' }).waitFor()
    await tab.locator('.headline', { hasText: /0\.32.*trial 2/ }).waitFor()
    await tab
      .getByRole('region', { name: 'Leaderboard' })
      .getByRole('listitem')
      .first()
      .filter({ hasText: 'x=3' })
      .waitFor()
    assert.match(await tab.getByRole('table', { name: 'Other metrics' }).innerText(), /test_acc\s+0\.35/)
    await tab
      .getByRole('region', { name: 'Metrics' })
      .getByRole('img', { name: /^loss over the epochs of 3 trials/ })
      .waitFor()
    assert.match(await tab.locator('.status').innerText(), /finished\s+3 of 3/)
    assert.equal(await tab.getByRole('alert').count(), 0)
  }
  const filter = hidden.getByRole('combobox', { name: 'Filter' })
  await filter.fill('x < 3')
  await hidden.getByText('To rank the matching trials').waitFor()
  await filter.fill('x not in [1]')
  await hidden.getByRole('alert').filter({ hasText: 'cannot apply this alone' }).waitFor()
  await hidden.close()
  await page.locator('.headline a').click()
  assert.equal(page.url(), address.href)

  const ui = startForTest(t, ['ui', '--no-browser', ...home, '--http', address.host])
  await page.getByRole('button', { name: 'star of trial 2' }).click()
  await page.getByRole('button', { name: 'star of trial 2', pressed: true }).waitFor()
  assert.equal(await page.locator('.banner').count(), 0)
  assert.equal(JSON.parse(runSwath(['results', 'late', '--where', '"star" in tags', '--json', ...home])).index, 2)

  await confirm(page, /^Check the best/, /^Run \d+ trials/)
  await page.locator('.headline', { hasText: '5 trials' }).waitFor()
  await page.locator('.status .state', { hasText: 'finished' }).waitFor()
  assert.equal(await page.getByRole('region', { name: 'Leaderboard' }).getByRole('listitem').count(), 3)
  while (existsSync(join(dir, 'home', 'page.addr'))) await sleep(100)
  assert.match(runSwath(['ls', 'abandoned', ...home]), /interrupted/)

  await confirm(page, 'Remove', 'Remove permanently')
  await page.getByRole('row', { name: /abandoned/ }).waitFor()
  assert.equal(await page.getByRole('link', { name: 'late' }).count(), 0)
  // The idle ui does not block the home, and shows a sweep of another project.
  const other = writeProject('next')
  runSwath(['run', other.file, ...home, '--http', 'off'], {}, other.dir)
  await page.getByRole('row', { name: /next.*finished.* x / }).waitFor()
  await page.getByRole('combobox', { name: 'project' }).selectOption(other.dir)
  await page.getByRole('row', { name: /abandoned/ }).waitFor({ state: 'detached' })

  await ui.stop()
  await page.getByRole('status').filter({ hasText: 'swath ui' }).waitFor()
  writeFileSync(other.hold, '')
  startForTest(t, ['run', other.file, '--name', 'again', ...home, '--http', address.host])
  await page.getByRole('row', { name: /again.*running/ }).waitFor()
  rmSync(other.hold)
})

// JupyterHub and Open OnDemand each have a route that removes the prefix, and one that passes it on. Both keep the
// Host.
for (const strips of [true, false]) {
  test(`behind a proxy that ${strips ? 'removes' : 'keeps'} its prefix, the page needs a key, and works`, async (t) => {
    const { dir, file, home } = writeProject()
    runSwath(['run', file, ...home, '--http', 'off'], {}, dir)
    const prefix = '/user/anna/proxy/7421'
    const outside = []
    const proxy = createServer((from, to) => {
      if (!from.url.startsWith(`${prefix}/`)) return void to.writeHead(404).end(outside.push(from.url) && '')
      const path = strips ? from.url.slice(prefix.length) : from.url
      const passed = request(
        { host: '127.0.0.1', port: behind, path, method: from.method, headers: from.headers },
        (answer) => answer.pipe(to.writeHead(answer.statusCode, answer.headers)),
      )
      from.pipe(passed.on('error', () => to.destroy()))
      to.on('close', () => passed.destroy())
    })
    await new Promise((ready) => proxy.listen(0, '127.0.0.1', ready))
    t.after(() => proxy.close().closeAllConnections())
    const base = `http://hub.test:${proxy.address().port}${prefix}`
    const server = startForTest(t, [
      'coordinator',
      ...home,
      '--listen',
      '127.0.0.1:0',
      '--http',
      '127.0.0.1:0',
      '--http-url',
      base,
    ])
    assert.equal(await server.waitForOutput(/dashboard: (http:\S+)\s/), base) // a pipe gets no key
    const printed = runSwath(['ui', '--no-browser', ...home, '--http-url', base]).trim()
    const behind = new URL(readFileSync(join(dir, 'home', 'page.addr'), 'utf8')).port
    assert.ok(printed.startsWith(`${base}/#key=`), printed)

    const context = await openContext(t)
    const page = await context.newPage()
    await page.goto(`${base}/sweep/late`)
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
    await page.goto(printed)
    await page.getByRole('link', { name: 'late' }).click()
    await page.getByRole('button', { name: 'star of trial 2' }).click()
    await page.getByRole('button', { name: 'star of trial 2', pressed: true }).waitFor()
    await page.locator('.headline a').click()
    assert.equal(page.url(), `${base}/sweep/late/2`)
    await page.reload()
    await page.locator('span', { hasText: 'epoch=2 loss=0.4' }).waitFor()
    await page.getByRole('img', { name: 'val_acc over the epochs' }).waitFor()
    const links = () =>
      page
        .locator('a[href^="/"]')
        .evaluateAll((all, base) => all.map((a) => a.href).filter((to) => !to.startsWith(`${base}/`)), base)
    assert.deepEqual(await links(), [])

    // ui takes the coordinator's place, and knows the browser.
    await server.stop()
    await startForTest(t, [
      'ui',
      '--no-browser',
      ...home,
      '--http',
      `127.0.0.1:${behind}`,
      '--http-url',
      base,
    ]).waitForOutput(/#key=/)
    await page.goto(`${base}/sweep/late`)
    await confirm(page, /^Check the best/, /^Run \d+ trials/)
    await page.locator('.headline', { hasText: '5 trials' }).waitFor()
    assert.deepEqual(await links(), [])
    assert.deepEqual(outside, [])
    assert.deepEqual(
      (await context.cookies()).map((c) => c.path),
      [`${prefix}/`],
    )
  })
}
