// Clicks every control of the dashboard that changes something: for a grid and for a search, with a free worker and
// without any. After each click, the test checks the effect, and that the coordinator still answers queries and accepts
// changes. The last test compares the requests of the pages with the routes in openapi.json, so a new route needs a
// click here.

import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { makeTempDir, launchBrowser, newContext, runSwath, startSwath } from './harness.mjs'

const timeout = 60_000 // milliseconds; only a failing test waits this long

// A trial keeps running while the file "hold" exists. Trial 0 fails while the file "fail" exists.
const script = (dir) => `echo "epoch=1 loss=$((SWATH_INDEX + 1))"
while [ -e "${dir}/hold" ]; do sleep 0.2; done
[ "$SWATH_INDEX" != 0 ] || [ ! -e "${dir}/fail" ]
`

const common = `metric: {name: loss, goal: minimize}
program: train.sh
command: [sh, "\${program}", "\${args_no_hyphens}"]
`

// Each sweep has 6 trials. The edit replaces a text of its file, and adds trials.
const kinds = {
  'a grid': {
    source: `method: grid\n${common}parameters:\n  rate: {values: [1, 2, 3, 4, 5, 6]}\n`,
    edit: ['5, 6]', '5, 6, 7]'],
  },
  'a search': {
    source: `method: bayes\nrun_cap: 6\n${common}parameters:\n  rate: {min: 0.1, max: 0.9}\n`,
    edit: ['run_cap: 6', 'run_cap: 20'],
  },
}

// No worker matches this sweep. It is paused and resumed to check that the coordinator accepts changes.
const probe = 'method: grid\nrequires: cpus < 0\ncommand: ["true"]\nparameters: {a: {value: 1}}\n'

const sent = new Set() // the changing requests of pages that succeeded, such as "POST /api/sweeps/s1/pause"
let browser

before(async () => {
  browser = await launchBrowser()
})
after(() => browser?.close())

// waitForFields polls read until its result has the wanted fields.
async function waitForFields(read, wanted) {
  const deadline = Date.now() + timeout
  for (;;) {
    const all = await read()
    const got = Object.fromEntries(Object.keys(wanted).map((key) => [key, all?.[key]]))
    try {
      assert.deepEqual(got, wanted)
      return all
    } catch (e) {
      if (Date.now() > deadline) throw e
    }
    await sleep(100)
  }
}

// openDashboard starts a coordinator with a home of its own, and opens a page that records its changing requests in
// sent.
async function openDashboard(t, http) {
  const dir = makeTempDir()
  const home = ['--home', join(dir, 'home')]
  const coordinator = startSwath(['coordinator', ...home, '--listen', '127.0.0.1:0', '--http', http])
  t.after(() => coordinator.stop('SIGKILL')) // a frozen coordinator ignores SIGTERM
  const { protocol, port } = new URL(await coordinator.waitForOutput(/dashboard: (https?:\S+)\s/))
  const address = `${protocol}//127.0.0.1:${port}`
  const context = await newContext(browser, { baseURL: address, ignoreHTTPSErrors: true, reducedMotion: 'reduce' })
  t.after(() => context.close())
  context.setDefaultTimeout(timeout)
  const page = await context.newPage()
  const errors = []
  page.on('pageerror', (e) => errors.push(String(e)))
  page.on('dialog', (alert) => {
    errors.push(alert.message())
    void alert.dismiss()
  })
  page.on('response', (r) => {
    if (r.request().method() !== 'GET' && r.ok()) sent.add(`${r.request().method()} ${new URL(r.url()).pathname}`)
  })
  return { dir, home, address, page, errors }
}

// clickAllControls takes a sweep from its submission to its removal. If hasFreeWorker is false, no worker is connected
// during the clicks on the sweep.
async function clickAllControls(t, { source, edit }, hasFreeWorker) {
  const { dir, home, address, page, errors } = await openDashboard(t, '127.0.0.1:0')
  const [hold, fail] = [join(dir, 'hold'), join(dir, 'fail')]
  writeFileSync(join(dir, 'train.sh'), script(dir))
  writeFileSync(hold, '')

  async function api(path, body) {
    const init = body
      ? { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) }
      : {}
    const r = await fetch(`${address}/api${path}`, { ...init, signal: AbortSignal.timeout(timeout) }).catch((cause) => {
      throw new Error(`the coordinator does not answer ${path}`, { cause })
    })
    const text = await r.text()
    assert.ok(r.ok, `${path}: ${r.status} ${text}`)
    return JSON.parse(text)
  }
  const sweep = () => api('/sweeps/clicks')
  const trial = (index) => async () => (await api(`/sweeps/clicks/trials/${index}`)).trial
  const firstWorker = async () => (await api('/home')).workers[0]

  // step runs one action, and then checks the coordinator. After a failure, the remaining steps would only time out.
  async function step(name, act) {
    try {
      await act()
      for (const s of (await api('/home')).sweeps) assert.equal((await api(`/sweeps/${s.id}`)).name, s.name)
      assert.equal((await api('/sweeps/probe/pause', {})).state, 'paused')
      assert.equal((await api('/sweeps/probe/resume', {})).state, 'running')
      assert.deepEqual(errors, [])
    } catch (cause) {
      throw new Error(`step "${name}": ${cause.message}`, { cause })
    }
  }

  let worker
  t.after(() => worker?.stop())
  async function connect() {
    worker = startSwath(['worker', ...home, '--slots', '32', '--cpus', '32'])
    await waitForFields(async () => ({ connected: ['idle', 'busy'].includes((await firstWorker())?.state) }), {
      connected: true,
    })
  }
  // finish lets all trials run to their end, with a temporary worker if there is none.
  async function finish(wanted) {
    rmSync(hold)
    if (!hasFreeWorker) await connect()
    await waitForFields(sweep, { state: 'finished', ...wanted })
    if (!hasFreeWorker) await worker.stop()
    writeFileSync(hold, '')
  }
  // active is the status of a sweep with n trials that can start.
  const active = (n) => ({ state: 'running', running: hasFreeWorker ? n : 0 })
  const started = { state: hasFreeWorker ? 'running' : 'pending' }

  const button = (name, within = page) => within.getByRole('button', { name, exact: true })
  const rows = page.getByRole('region', { name: 'Trials' }).locator('tbody tr[aria-rowindex]')
  const link = (index) => page.getByRole('link', { name: String(index), exact: true })
  const row = (index) => rows.filter({ has: link(index) })
  const waitForState = (state) => page.locator('.status .state', { hasText: new RegExp(`^${state}$`) }).waitFor()
  async function confirm(title, action = title) {
    await button(title).click()
    const dialog = page.getByRole('dialog', { name: title })
    await button(action, dialog).click()
    await dialog.waitFor({ state: 'hidden' })
  }
  // interrupt pauses, resumes, cancels and resumes the sweep, which has n trials left. A trial that a user stopped stays cancelled.
  async function interrupt(what, n, stopped = 0) {
    for (const [title, action, wanted] of [
      ['Pause', 'Pause', { ...active(n), state: 'paused' }],
      ['Resume', 'Resume', active(n)],
      ['Cancel', 'Cancel the sweep', { state: 'cancelled', running: 0 }],
      ['Resume', 'Resume', { ...active(n), cancelled: stopped }],
    ]) {
      await step(`${title} with ${what}`, async () => {
        await confirm(title, action)
        await waitForFields(sweep, wanted)
        await waitForState(wanted.state)
      })
    }
  }

  await api('/sweeps', { name: 'probe', source: probe })
  if (hasFreeWorker) await connect()

  await step('Submit', async () => {
    await page.goto('/new')
    await waitForFields(async () => ({ loaded: (await page.getByLabel('Working directory').inputValue()) !== '' }), {
      loaded: true,
    })
    await page.getByLabel('Working directory').fill(dir)
    await page.getByLabel('Name').fill('clicks')
    await page.getByRole('textbox', { name: 'Sweep file' }).fill(source)
    await button('Submit 6 trials').click()
    await waitForFields(async () => (await api('/sweeps')).find((s) => s.name === 'clicks'), { total: 6, ...active(6) })
    await waitForState('running')
  })
  await interrupt('the first trials', 6)

  await step('Rerun failed', async () => {
    writeFileSync(fail, '')
    await finish({ finished: 5, failed: 1 })
    rmSync(fail)
    await confirm('Rerun failed', 'Rerun')
    await waitForFields(sweep, { failed: 0, ...active(1) })
    await waitForFields(trial(0), started)
  })
  await step('Rerun of selected trials', async () => {
    await page.goto('/sweep/clicks?sort=index') // sorted by result, the rows could move just before a click
    await row(1).locator('td:nth-child(2)').click()
    await page.getByText('1 trial selected').waitFor()
    await row(2).locator('td:nth-child(2)').click()
    await page.getByText('2 trials selected').waitFor()
    await confirm('Rerun')
    await waitForFields(sweep, { finished: 3, ...active(3) })
    for (const index of [1, 2]) await waitForFields(trial(index), started)
  })
  for (const tags of [['star'], undefined]) {
    await step(`the star in the table, ${tags ? 'on' : 'off'}`, async () => {
      await row(1).getByRole('button', { name: 'star of trial 1', pressed: !tags }).click()
      await waitForFields(trial(1), { tags })
    })
  }

  await link(3).click()
  await step('Rerun of a trial', async () => {
    await page.getByRole('heading', { name: 'Trial 3' }).waitFor()
    await confirm('Rerun')
    await waitForFields(trial(3), started)
  })
  await step('the star of a trial', async () => {
    await button('star of trial 3').click()
    await waitForFields(trial(3), { tags: ['star'] })
    await page.getByRole('button', { name: 'star of trial 3', pressed: true }).waitFor()
  })
  await step('Save of tags and a note', async () => {
    await page.getByLabel('Tags').fill('paper')
    await page.getByLabel('Note').fill('for the appendix')
    await button('Save').click()
    await waitForFields(trial(3), { tags: ['paper'], note: 'for the appendix' })
  })
  await step('Stop', async () => {
    // A stopped trial needs a result to count as finished.
    if (hasFreeWorker) await page.getByText('loss=4').first().waitFor()
    await confirm('Stop')
    await waitForFields(trial(3), { state: hasFreeWorker ? 'finished' : 'cancelled' })
  })

  await step('Check the best 3 with 5 seeds', async () => {
    await finish({ failed: 0, finished: hasFreeWorker ? 6 : 5 })
    await page.goto('/sweep/clicks') // an open page may delay its summary by 15 s
    await confirm('Check the best 3 with 5 seeds', 'Run 12 trials')
    await waitForFields(sweep, { total: 18, ...active(12) })
  })
  const stopped = hasFreeWorker ? 0 : 1
  await interrupt('additional seeds', 12, stopped)

  await step('Apply changes', async () => {
    const { edition } = await sweep()
    await page.locator('.source summary').click()
    await button('Edit').click()
    await page.getByRole('textbox', { name: 'Sweep file' }).fill(source.replace(...edit))
    await button('Apply changes').click()
    const changed = await waitForFields(sweep, { edition: edition + 1, state: 'running' })
    assert.ok(changed.source.includes(edit[1]) && changed.total > 18, JSON.stringify(changed))
    await button('Edit').waitFor()
  })

  // A worker must be connected to be listed. When it is drained, no worker is free.
  await page.getByRole('link', { name: 'swath', exact: true }).click()
  if (!hasFreeWorker) await connect()
  await step('Drain', async () => {
    await confirm('Drain')
    await waitForFields(firstWorker, { state: 'drained' })
  })
  await step('Admit', async () => {
    await confirm('Admit')
    await waitForFields(firstWorker, { state: 'busy' })
  })

  await step('Remove', async () => {
    rmSync(hold)
    const { total } = await sweep()
    await waitForFields(sweep, { state: 'finished', finished: total - stopped })
    if (!hasFreeWorker) await worker.stop()
    await page.getByRole('link', { name: 'clicks' }).click()
    await confirm('Remove', 'Remove permanently')
    await page.getByRole('heading', { name: 'Sweeps' }).waitFor()
    assert.deepEqual(
      (await api('/sweeps')).map((s) => s.name),
      ['probe'],
    )
  })
}

// Most of the time is spent waiting for pages to update, so the tests run concurrently.
describe('every control has its effect, and the coordinator keeps serving', { concurrency: true }, () => {
  for (const [name, kind] of Object.entries(kinds)) {
    test(`${name} with a free worker`, (t) => clickAllControls(t, kind, true))
    test(`${name} without a worker`, (t) => clickAllControls(t, kind, false))
  }

  test('an edit does not overwrite a concurrent edit', async (t) => {
    const { dir, home, page } = await openDashboard(t, '127.0.0.1:0')
    const file = join(dir, 'probe.yaml')
    writeFileSync(file, probe)
    runSwath(['submit', file, ...home])
    await page.goto('/sweep/probe')
    await page.locator('.source summary').click()
    await page.getByRole('button', { name: 'Edit' }).click()
    const path = '/api/sweeps/probe'
    assert.ok(
      (await page.request.post(`${path}/edit`, { data: { source: probe.replace('value: 1', 'value: 2') } })).ok(),
    )
    runSwath(['pause', 'probe', ...home]) // a new state makes the page load the edited sweep
    await page.getByText('a = 2').waitFor()
    const source = `${probe}priority: 7\n`
    await page.getByRole('textbox', { name: 'Sweep file' }).fill(source)
    await page.locator('.conflict').getByRole('alert').waitFor()
    assert.ok(await page.getByRole('button', { name: 'Apply changes' }).isDisabled())
    assert.equal((await page.request.post(`${path}/edit`, { data: { source, version: 1 } })).status(), 409)
  })

  test('settling the winner', async (t) => {
    const { dir, home, page, errors } = await openDashboard(t, '127.0.0.1:0')
    const worker = startSwath(['worker', ...home, '--slots', '4', '--cpus', '4'])
    t.after(() => worker.stop())
    const file = join(dir, 'close.yaml')
    writeFileSync(
      file,
      `method: grid\nrepeat: 3\nmetric: {name: loss, goal: minimize}\nparameters: {x: {values: [1, 5]}}\ncommand: [sh, -c, 'echo loss=$((x * 100 + seed * x % 7))']\n`,
    )
    runSwath(['submit', file, ...home])
    const sweep = async () => (await page.request.get('/api/sweeps/close')).json()
    await waitForFields(sweep, { state: 'finished', finished: 6 })
    await page.goto('/sweep/close')
    await page.getByRole('button', { name: 'Settle the winner' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Add seeds' }).click()
    await waitForFields(sweep, { state: 'finished', finished: 9 })
    await page.reload() // an open page may delay its summary by 15 s
    await page.getByText(/Settled after 3 seeds.*3 fresh seeds/).waitFor()
    assert.equal(await page.getByRole('button', { name: 'Settle the winner' }).count(), 0)
    assert.deepEqual(errors, [])
  })

  test('logging in and out', async (t) => {
    const { home, page, errors } = await openDashboard(t, '0.0.0.0:0') // on loopback, the dashboard asks for no token
    // The output is "swath login HOST:PORT/TOKEN".
    const token = runSwath(['token', 'create', '--role', 'user', ...home])
      .trim()
      .split('/')
      .at(-1)
    await page.goto('/')
    await page.getByLabel('Token').fill(token)
    await page.getByRole('button', { name: 'Log in' }).click()
    await page.getByRole('link', { name: 'New sweep' }).waitFor()
    await page.getByRole('button', { name: 'Log out' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Log out' }).click()
    await page.getByLabel('Token').waitFor()
    assert.deepEqual(errors, [])
  })
})

test('the clicks cover every changing route and action of the API', () => {
  const { paths } = JSON.parse(readFileSync(new URL('../../coordinator/web/openapi.json', import.meta.url), 'utf8'))
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods)
      .filter(([method]) => method !== 'get')
      .flatMap(([method, { parameters = [] }]) =>
        parameters
          .filter((p) => p.in === 'path' && p.schema.enum)
          .reduce(
            (all, p) => all.flatMap((route) => p.schema.enum.map((value) => route.replace(`{${p.name}}`, value))),
            [`${method.toUpperCase()} ${path}`],
          ),
      ),
  )
  const matches = (route, request) => new RegExp(`^${route.replace(/\{\w+\}/g, '[^/]+')}$`).test(request)
  assert.deepEqual(
    routes.filter((route) => ![...sent].some((request) => matches(route, request))),
    [],
    'routes that no click reached',
  )
  assert.deepEqual(
    [...sent].filter((request) => !routes.some((route) => matches(route, request))),
    [],
    'requests that openapi.json does not describe',
  )
})
