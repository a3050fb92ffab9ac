// A button does what its dialog says, or is not offered, even in a sweep that is cancelled, paused or waiting. The
// start page follows such changes.

import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { launchBrowser, makeTempDir, newContext, region, runSwath, startDashboard, startSwath } from './harness.mjs'

let browser

before(async () => {
  browser = await launchBrowser()
})
after(() => browser?.close())

const sweepFile = (script, values, more = '') => `method: grid
metric: {name: loss, goal: minimize}
command: [sh, -c, '${script}']
parameters: {x: {values: [${values}]}}
${more}`

const upTo = (n) => Array.from({ length: n }, (_, i) => i + 1)

async function openPage(t, baseURL) {
  const context = await newContext(browser, { baseURL })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  return context.newPage()
}

// setUp starts a coordinator with a home of its own. Scripts run in dir, where the file "hold" exists at first.
async function setUp(t, slots) {
  const dir = makeTempDir()
  const home = join(dir, 'home')
  const hold = join(dir, 'hold')
  writeFileSync(hold, '')
  const dashboard = await startDashboard(home, slots)
  t.after(() => dashboard.stop())
  const page = await openPage(t, dashboard.address)
  const post = async (path, data = {}) => {
    const response = await page.request.post(`/api${path}`, { data })
    assert.ok(response.ok(), await response.text())
  }
  const submit = (name, source) => post('/sweeps', { name, source, work_dir: dir })
  return { home, hold, dir, page, post, submit }
}

const button = (within, name) => within.getByRole('button', { name, exact: true })

// confirm clicks a button and then its dialog's action. It returns the dialog's text.
async function confirm(page, title, action = title) {
  await button(page, title).click()
  const dialog = page.getByRole('dialog', { name: title })
  await button(dialog, action).click({ trial: true })
  const text = await dialog.innerText()
  await button(dialog, action).click()
  await dialog.waitFor({ state: 'hidden' })
  return text
}

const waitForStatus = (page, state, progress) =>
  page
    .locator('.status', { has: page.locator(`.state.${state}`) })
    .getByText(progress, { exact: true })
    .waitFor()

describe('actions and the start page', { concurrency: 3 }, () => {
  test('a cancelled sweep shows the trials that never ran, even after a rerun', async (t) => {
    const { hold, page, post, submit } = await setUp(t, 1)
    const script = `echo loss=$x; while [ $x -gt 1 ] && [ -e ${hold} ]; do sleep 0.1; done`
    await submit('s', sweepFile(script, upTo(15)))
    await page.goto('/sweep/s')
    await waitForStatus(page, 'running', '1 of 15')
    const refused = await page.request.post('/api/sweeps/s/rerun', { data: { indices: [1] } })
    assert.equal(refused.status(), 409, 'the rerun of a running trial')

    await confirm(page, 'Cancel', 'Cancel the sweep')
    await waitForStatus(page, 'cancelled', / of 15$/)
    await post('/sweeps/s/rerun', { indices: [0] })
    await page.reload()
    await waitForStatus(page, 'cancelled', / of 15$/)

    await post('/sweeps/s/rerun', { indices: [1] })
    await confirm(page, 'Pause')
    await page.locator('.status .state.paused').waitFor()
    assert.match(await confirm(page, 'Resume'), /The remaining \d+ trials can start/)
    rmSync(hold)
    await waitForStatus(page, 'finished', '15 of 15')
  })

  test('a trial has one state in the table, the filter, its page and a comparison', async (t) => {
    const { page, submit } = await setUp(t, 1)
    await submit('s', sweepFile('case $x in 1) echo loss=1;; 2) echo loss=nan;; esac', upTo(3)))
    await page.goto('/sweep/s')
    await waitForStatus(page, 'finished', '3 of 3')
    await page.locator('.status', { hasText: '1 diverged' }).getByText('1 with no result').waitFor()
    for (const [index, state] of [
      [1, 'diverged'],
      [2, 'no result'],
    ]) {
      await page.goto('/sweep/s')
      await page.getByRole('combobox', { name: 'Filter' }).fill(`state == "${state}"`)
      await page.locator('.count', { hasText: '1 of 3' }).waitFor()
      await page.locator('#trials .state', { hasText: state }).waitFor()
      await page.goto(`/sweep/s/${index}`)
      await page.locator('.status .state', { hasText: state }).waitFor()
      await page.getByRole('cell', { name: state, exact: true }).waitFor()
      await page.goto(`/compare/s?trials=0,${index}`)
      await page.locator('td .state', { hasText: state }).waitFor()
    }
  })

  test('an edit conflict shows the new version and keeps the text', async (t) => {
    const { page, post, submit } = await setUp(t, 0)
    const source = sweepFile('echo loss=$x', upTo(2))
    await submit('s', source)
    await page.goto('/sweep/s')
    await page.locator('.source summary').click()
    await button(page, 'Edit').click()
    const editor = page.getByRole('textbox', { name: 'Sweep file' })
    await editor.fill(source + 'priority: 1')
    await post('/sweeps/s/edit', { source: source + 'retries: 3' })
    await page.locator('.conflict pre', { hasText: 'retries: 3' }).waitFor()
    assert.equal(await editor.inputValue(), source + 'priority: 1')
    await button(page, 'Continue with my text').click()
    await button(page, 'Apply changes').click()
    await page.locator('.source details > pre', { hasText: 'priority: 1' }).waitFor()
  })

  test('the model that a rerun has replaced can be downloaded', async (t) => {
    const { hold, page, post, submit } = await setUp(t, 1)
    const script = `echo loss=$x; if [ -e ${hold} ]; then echo old >$SWATH_CHECKPOINT_DIR/model; fi`
    await submit('s', sweepFile(script, upTo(1)))
    await page.goto('/sweep/s')
    await waitForStatus(page, 'finished', '1 of 1')
    rmSync(hold)
    await post('/sweeps/s/rerun', { indices: [0] })
    await page.goto('/sweep/s/0')
    const link = await page.getByRole('link', { name: 'replaced/1/checkpoint/model' }).getAttribute('href')
    assert.equal(await (await page.request.get(link)).text(), 'old\n')
  })

  test('the page of several sweeps says which is better, and names each winner', async (t) => {
    const { page, submit } = await setUp(t, 1)
    await submit('a', sweepFile('echo loss=1$x', upTo(2)))
    await submit('b', sweepFile('echo loss=$x', upTo(2)))
    await submit('c', sweepFile('echo acc=$x', upTo(2)).replace('loss, goal: minimize', 'acc, goal: maximize'))
    await page.goto('/sweep/a,b')
    await page.locator('.verdict', { hasText: /The winner of b is the best.* over 2 pairs/ }).waitFor()
    await page.goto('/sweep/a,c')
    await page.locator('.winner', { hasText: 'acc 2' }).waitFor()
    await page.locator('.winner', { hasText: 'loss 11' }).waitFor()
    assert.equal(await page.locator('.verdict').count(), 0)
    const leaderboard = region(page, 'Leaderboard')
    await leaderboard.locator('li[data-group="a"]').getByText('loss 11', { exact: true }).waitFor()
    await leaderboard.locator('li[data-group="c"]').getByText('acc 2', { exact: true }).waitFor()

    const goals = 'metrics: [{name: loss, goal: minimize}, {name: acc, goal: maximize}]'
    await submit('d', sweepFile('echo loss=$x acc=$x', upTo(2)).replace(/^metric: .*$/m, goals))
    await page.goto('/sweep/a,d')
    await page.locator('.winner', { hasText: '2 configurations on the Pareto front' }).waitFor()
  })

  test('a rerun resumes a sweep that failures have paused', async (t) => {
    const { hold, page, submit } = await setUp(t, 1)
    await submit('s', sweepFile(`[ ! -e ${hold} ] && echo loss=$x`, upTo(30), 'retries: 0'))
    await page.goto('/sweep/s')
    await page.locator('.status .state.paused').waitFor()
    await page.locator('.status', { hasNotText: /\d+ running/ }).waitFor()
    rmSync(hold)
    assert.match(await confirm(page, 'Rerun failed', 'Rerun and resume'), /also resumes it/)
    await waitForStatus(page, 'finished', '30 of 30')
    assert.equal(await page.locator('.status .bad').count(), 0)
  })

  test('a sweep that waits for an outage has a button that retries now', async (t) => {
    const { hold, page, post, submit } = await setUp(t, 1)
    const script = `if [ -e ${hold} ]; then echo "ConnectionError: Connection refused" >&2; exit 1; fi; echo loss=$x`
    await submit('s', sweepFile(script, upTo(12)))
    await page.goto('/sweep/s')
    const hint = page.getByText('to retry now, use the button “Retry now”')
    assert.doesNotMatch(await hint.innerText(), /`/)
    // Without a worker, no trial can end the wait, or begin another one.
    const [worker] = await (await page.request.get('/api/workers')).json()
    await post(`/workers/${worker.id}/drain`)
    await page.locator('.status', { hasNotText: /\d+ running/ }).waitFor()
    await confirm(page, 'Retry now')
    await button(page, 'Retry now').waitFor({ state: 'detached' })
    rmSync(hold)
    await post(`/workers/${worker.id}/admit`)
    await waitForStatus(page, 'finished', '12 of 12')
  })

  test('the page for a new sweep keeps its fields, and names them in hints', async (t) => {
    const { dir, page, submit } = await setUp(t, 0)
    await submit('taken', sweepFile('true', [1]))
    await page.goto('/new')
    await page.getByLabel('Name').fill('taken')
    await page.getByLabel('Working directory').fill(dir)
    const editor = page.getByRole('textbox', { name: 'Sweep file' })
    await editor.fill('method: grid\nprogram: trian.py\nparameters: {x: {values: [1]}}')
    await page.getByRole('alert').locator('code', { hasText: 'swath submit FILE --no-check' }).waitFor()
    await editor.fill('method: grid\ncommand: python trian.py\nparameters: {x: {values: [1]}}')
    await page.reload()
    await page.getByText(`script trian.py: no such file in ${dir}`).waitFor()
    await button(page, 'Submit 1 trial').click()
    await page.getByText('choose another name with the field “Name”').waitFor()
  })

  test('without a coordinator, no sweep can be submitted', async (t) => {
    const dir = makeTempDir()
    writeFileSync(join(dir, 's.yaml'), sweepFile('echo loss=1', [1]))
    const home = ['--home', join(dir, 'home')]
    await startSwath(['run', join(dir, 's.yaml'), '--http', '127.0.0.1:0', ...home]).ended
    const ui = startSwath(['ui', '--no-browser', '--http', '127.0.0.1:0', ...home])
    t.after(() => ui.stop())
    const page = await openPage(t, await ui.waitForOutput(/(http:\S+)\s/))
    await page.goto('/new')
    await page.getByRole('textbox', { name: 'Sweep file' }).fill(sweepFile('true', [1]))
    await page.getByText('No coordinator is running. To submit').waitFor()
    assert.equal(await page.getByRole('button', { name: /^Submit/ }).count(), 0)
  })

  test('a comment can be edited, and a removal warns of the sweeps that need the results', async (t) => {
    const { page, submit } = await setUp(t, 1)
    const source = sweepFile('echo loss=$x', [1, 2])
    await submit('old', source)
    const search = `${source.replace('grid', 'bayes')}warm_start: old\nrequires: cpus < 0\n`
    await submit('new', search)
    await page.goto('/sweep/old')
    await waitForStatus(page, 'finished', '2 of 2')
    await page.locator('.source summary').click()
    await button(page, 'Edit').click()
    await page.getByRole('textbox', { name: 'Sweep file' }).fill(`# a comment\n${source}`)
    await button(page, 'Apply changes').click()
    await page.locator('.source pre', { hasText: '# a comment' }).waitFor()
    await waitForStatus(page, 'finished', '2 of 2')
    assert.match(await confirm(page, 'Remove', 'Remove permanently'), /new will continue without the results of old/)

    await page.getByRole('link', { name: 'new', exact: true }).click()
    await page.locator('.source summary').click()
    await button(page, 'Edit').click()
    await page.getByRole('textbox', { name: 'Sweep file' }).fill(`${search}name: newer\n`)
    await page.locator('.edit code', { hasText: 'swath edit new --name newer' }).waitFor()
  })

  test('the removal of a sweep is not offered while another one reuses its results', async (t) => {
    const { dir, home, page } = await setUp(t, 1)
    const file = join(dir, 's.yaml')
    writeFileSync(file, sweepFile('echo loss=$x', [1, 2], 'reuse: true'))
    for (const name of ['old', 'new']) {
      runSwath(['submit', file, '--name', name, '--home', home])
      await page.goto(`/sweep/${name}`)
      await waitForStatus(page, 'finished', '2 of 2')
    }
    await page.goto('/sweep/old')
    await button(page, 'Remove').click()
    const dialog = page.getByRole('dialog', { name: 'Remove' })
    await dialog.getByText(/^old cannot be removed.* Remove new first/).waitFor()
    assert.deepEqual(await dialog.getByRole('button').allInnerTexts(), ['Close'])
    await button(dialog, 'Close').click()
    runSwath(['rm', 'new', '--yes', '--home', home])
    assert.match(await confirm(page, 'Remove', 'Remove permanently'), /This deletes old/)
  })

  test('the start page follows edits, new names and removals', async (t) => {
    const { home, page, post, submit } = await setUp(t, 1)
    const source = sweepFile('echo loss=$x', [1, 7])
    for (const name of ['a', 'b', 'c']) await submit(name, source)
    await page.goto('/')
    await page.locator('.sweeps .state.finished').nth(2).waitFor()
    for (const name of ['a', 'b', 'c']) await page.getByLabel(`Compare ${name}`).check()
    await post('/sweeps/a/edit', { source: source.replace('minimize', 'maximize') })
    runSwath(['edit', 'a', '--name', 'renamed', '--home', home])
    await page.request.delete('/api/sweeps/c')
    const compare = page.getByRole('link', { name: 'Compare 2 sweeps' })
    assert.equal(await compare.getAttribute('href'), '/sweep/renamed%2Cb')
    const waitForEdit = async () => {
      await page.locator('.winner', { hasText: '7 loss, trial 1' }).waitFor()
      await page.locator('td.changed', { hasText: 'metric' }).waitFor()
      return page.locator('.sweeps td:not(.submitted)').allInnerTexts()
    }
    const followed = await waitForEdit()
    await page.reload()
    await page.locator('.winner', { hasText: '1 loss, trial 0' }).waitFor()
    assert.deepEqual(await waitForEdit(), followed)
  })

  test("a worker's row links to its trials, and a drained worker can be admitted after its loss", async (t) => {
    const { home, hold, page, submit } = await setUp(t, 0)
    const worker = startSwath(['worker', '--home', home, '--slots', '2', '--cpus', '2'])
    t.after(() => worker.stop())
    const script = `while [ -e ${hold} ]; do sleep 0.1; done`
    await submit('s', sweepFile(script, upTo(2), 'train_time: 1h'))
    await page.goto('/')
    const workers = region(page, 'Workers')
    await page.locator('td.elapsed', { hasText: /about .* left/ }).waitFor()
    await workers.getByRole('link', { name: '2 trials' }).click()
    await page.locator('.status', { hasText: /about .* left/ }).waitFor()
    assert.equal(new URL(page.url()).searchParams.get('where'), 'index in [0, 1]')
    await page.goBack()

    rmSync(hold)
    await workers.locator('.state.idle').waitFor()
    await confirm(page, 'Drain')
    await worker.stop('SIGKILL')
    await workers.locator('.state.lost').waitFor()
    await workers.getByText('swath worker --join').waitFor()
    assert.match(await confirm(page, 'Admit'), /when it reconnects/)
    await button(page, 'Admit').waitFor({ state: 'detached' })
    assert.equal(await button(page, 'Drain').count(), 0)
  })
})
