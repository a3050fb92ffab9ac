// A user at the dashboard, in a real browser: submits a sweep, watches it run, brushes, filters, looks at images,
// cancels, resumes and reruns. The sweep is real, and runs meanwhile.

import assert from 'node:assert/strict'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test as nodeTest } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import axe from 'axe-core'
import { makeTempDir, launchBrowser, newContext, runSwath, startDashboard } from './harness.mjs'

const file = `method: grid
metric: {name: loss, goal: minimize}
metrics: [shade]
program: train.sh
command: ["\${env}", sh, "\${program}", "\${args_no_hyphens}"]
parameters:
  held: {values: ["no", "yes"]}
  width: {values: [16, 32, 64]}
  rate: {values: [0.1, 0.3, 0.5, 0.9]}
`

// test is a step of one scenario: the steps after a failed one are skipped.
let broken = false
const test = (name, act) =>
  nodeTest(name, async (t) => {
    if (broken) return t.skip('a step before it failed')
    broken = true
    await act()
    broken = false
  })

// timeout is the timeout of every wait, in milliseconds. While a sweep runs, the coordinator's cache can be 15 s
// behind. A page that missed a change hears of it within a minute.
const timeout = 75_000

const dir = makeTempDir()
const gate = join(dir, 'gate')
const browserErrors = [] // of the browser: errors of the page, and what its policy refused
let site, browser, page

before(async () => {
  copyFileSync(new URL('train.sh', import.meta.url), join(dir, 'train.sh'))
  site = await startDashboard(join(dir, 'home'), 3, { GATE: gate })
  browser = await launchBrowser()
  const context = await newContext(browser, {
    viewport: { width: 1280, height: 900 },
    baseURL: site.address,
    reducedMotion: 'reduce',
  })
  context.setDefaultTimeout(timeout)
  page = await context.newPage()
  page.on('pageerror', (e) => browserErrors.push(String(e)))
  // A wrong filter is refused.
  page.on('console', (m) => {
    if (m.type() === 'error' && !m.text().includes('status of 400')) browserErrors.push(m.text())
  })
})

after(async () => {
  await browser?.close()
  await site?.stop()
})

const button = (name) => page.getByRole('button', { name, exact: true })
const trialCountText = () => page.locator('.count').innerText() // as in 24 trials, or 3 of 24 trials
const isFiltered = async () => (await trialCountText()).includes(' of ')
const rows = () => page.getByRole('region', { name: 'Trials' }).locator('tbody tr[aria-rowindex]')

// waitUntil polls a condition until it holds, and returns its value.
async function waitUntil(what, condition) {
  const deadline = Date.now() + timeout
  for (;;) {
    const now = await condition()
    if (now) return now
    assert.ok(Date.now() < deadline, `waited in vain for ${what}`)
    await sleep(50)
  }
}

// confirm clicks a button, confirms its dialog, and returns the dialog's text.
async function confirm(title, action) {
  await button(title).click()
  const dialog = page.getByRole('dialog', { name: title })
  const text = await dialog.locator('p').first().innerText()
  await dialog.getByRole('button', { name: action, exact: true }).click()
  await dialog.waitFor({ state: 'hidden' })
  return text
}

// assertAccessible checks a page with axe's rules, in both themes.
async function assertAccessible(what) {
  await page.evaluate(axe.source)
  for (const theme of ['light', 'dark']) {
    const found = await page.evaluate(async (theme) => {
      document.documentElement.dataset.theme = theme
      const { violations } = await globalThis.axe.run(document)
      return violations
        .filter((v) => ['serious', 'critical'].includes(v.impact))
        .map(
          (v) =>
            `${v.id}: ${v.nodes
              .map((n) => n.target.join(' '))
              .slice(0, 5)
              .join(', ')}`,
        )
    }, theme)
    assert.deepEqual(found, [], `${what}, ${theme}`)
  }
}

test('a sweep file is planned as it is typed, its errors are shown, and it is submitted', async () => {
  await page.goto('/')
  await page.getByText('No sweeps yet').waitFor()
  await assertAccessible('an empty home')
  await page.getByRole('link', { name: 'New sweep' }).click()
  const editor = page.getByRole('textbox', { name: 'Sweep file' })
  await editor.fill(file.replace('method: grid', 'method: grit'))
  await page.getByRole('alert').filter({ hasText: 'grit' }).waitFor()
  await editor.fill(file)
  await page.getByLabel('Name').fill('descent')
  await page.getByLabel('Working directory').fill(dir)
  await button('Submit 24 trials').waitFor()
  await assertAccessible('a new sweep')
  await button('Submit 24 trials').click()
  await page.waitForURL('**/sweep/descent')
})

test('the page follows the sweep while it runs', async () => {
  // Nine of the first twelve trials finish, three fail, and the next three wait for the gate. Others wait for their
  // slots.
  await waitUntil('twelve trials to end and three to run', async () => {
    const states = await rows().locator('td:nth-child(2)').allInnerTexts()
    const count = (state) => states.filter((s) => s === state).length
    return (
      count('finished') === 9 &&
      count('failed') === 3 &&
      count('running') === 3 &&
      count('waiting') > 0 &&
      (await page.locator('.status').innerText()).includes('3 running')
    )
  })
  await page.getByRole('heading', { name: 'descent' }).waitFor()
  assert.match(await page.locator('.headline').innerText(), /trial/)
  await page.getByText('3 failed', { exact: true }).waitFor()
  await page.getByRole('columnheader', { name: /^loss/ }).waitFor() // no trial had a loss when the page was opened
  await assertAccessible('a sweep')
})

test('metrics beside the objective have small figures, on the pages of the sweep and of a trial', async () => {
  await page.getByRole('region', { name: 'Metrics' }).scrollIntoViewIfNeeded()
  await page.getByRole('img', { name: /^shade over the epochs of \d+ trials$/ }).waitFor()
  await rows().first().getByRole('link').click()
  await page.getByRole('img', { name: 'shade over the epochs' }).waitFor()
  await page.goBack()
  await rows().first().waitFor()
})

test('curves are drawn over any other metric', async () => {
  const over = page.getByRole('region', { name: 'Curves' }).getByRole('combobox', { name: 'over' })
  await over.selectOption('shade')
  await page.getByRole('img', { name: /^loss over shade of \d+ trials$/ }).waitFor()
  await page.waitForURL(/x=shade/)
  await over.selectOption('step')
})

test('means of curves follow the filter', async () => {
  const curves = page.getByRole('region', { name: 'Curves' })
  const lines = []
  page.on('response', async (r) => {
    if (r.url().includes('/means')) lines.push((await r.body()).toString('latin1').match(/"trials"/g)?.length)
  })
  await curves.getByRole('combobox', { name: 'mean by' }).selectOption('width')
  await waitUntil('a mean for each width', () => lines.at(-1) === 3)
  await page.getByLabel('Filter').fill('width < 64')
  await waitUntil('two means', () => lines.at(-1) === 2)
  await page.getByLabel('Filter').fill('')
  await curves.getByRole('combobox', { name: 'mean by' }).selectOption('none')
  await waitUntil('all trials', async () => !(await isFiltered()))
})

test('brushing an axis filters all views, and the address holds it', async () => {
  const axes = page.getByRole('img', { name: /trials over / })
  await axes.scrollIntoViewIfNeeded()
  const box = await axes.boundingBox()
  // The last axis is the loss. Its lower half has the better trials.
  const x = box.x + box.width - 60
  await page.mouse.move(x, box.y + 150)
  await page.mouse.down()
  await page.mouse.move(x, box.y + box.height - 5) // in one step, or the count may be that of a part of the drag
  await page.mouse.up()
  const brushed = await waitUntil('the brush to filter', async () => /^(\d+) of /.exec(await trialCountText())?.[1])
  await waitUntil('the brushed rows', async () => (await rows().count()) === Number(brushed))
  await page.waitForURL(/brush=/) // the address changes after the views
  await page.reload()
  await waitUntil('the brush after a reload', async () => (await trialCountText()).startsWith(`${brushed} of `))
  await page.getByRole('button', { name: /^remove the filter/ }).click()
  await waitUntil('all trials', async () => !(await isFiltered()))
})

test('an expression filters as on the command line, and a wrong name is explained', async () => {
  const filter = page.getByRole('combobox', { name: 'Filter' })
  await filter.fill('rat')
  await page.getByRole('listbox').getByRole('option', { name: 'rate', exact: true }).click()
  await filter.press('End')
  await filter.pressSequentially(' = 0.5 && width < 64')
  await waitUntil('the expression to filter', async () => isFiltered())
  await waitUntil('the matching rows', async () => (await rows().allInnerTexts()).every((r) => r.includes('0.5')))
  await filter.fill('')
  await waitUntil('all trials', async () => !(await isFiltered()))
  await filter.pressSequentially('held = ') // then its values are offered
  await page.getByRole('listbox').getByRole('option', { name: '"yes"' }).click()
  await waitUntil('the value to filter', async () => isFiltered())
  await filter.fill('ratt == 0.5')
  await page.getByRole('alert').filter({ hasText: 'did you mean' }).waitFor()
  await filter.fill('')
  await waitUntil('all trials', async () => !(await isFiltered()))
})

test('the images come before the other metrics and the trials', async () => {
  const top = async (locator) => (await locator.boundingBox()).y
  const images = await top(page.getByRole('region', { name: 'Images' }))
  assert.ok(
    images < (await top(page.getByRole('region', { name: 'Metrics' }))),
    'expected the images above the metrics',
  )
  assert.ok(images < (await top(rows().first())), 'expected the images above the trials')
})

test('one slider moves the images of all trials', async () => {
  const gallery = page.getByRole('region', { name: 'Images' })
  const slider = gallery.getByRole('slider')
  await slider.focus()
  await slider.press('Home')
  const sources = () => gallery.locator('img').evaluateAll((all) => all.map((i) => i.getAttribute('src')))
  await waitUntil('the first epoch', async () => (await sources()).every((s) => s.includes('sample-epoch-1.svg')))
  await slider.press('ArrowRight')
  await waitUntil('the second epoch', async () => (await sources()).every((s) => s.includes('sample-epoch-2.svg')))
  const first = gallery.locator('img').first()
  await first.scrollIntoViewIfNeeded()
  await waitUntil('the picture', () => first.evaluate((i) => i.naturalWidth === 64))
  await gallery
    .getByRole('button', { name: /^enlarge/ })
    .first()
    .click()
  const large = page.getByRole('dialog')
  assert.match(await large.locator('img').getAttribute('src'), /sample-epoch-2/)
  await assertAccessible('a large picture')
  await page.keyboard.press('Escape')
  await large.waitFor({ state: 'detached' })
})

test('trials are compared side by side', async () => {
  await rows().nth(0).locator('td:nth-child(2)').click()
  await rows().nth(1).locator('td:nth-child(2)').click()
  await page.getByRole('link', { name: 'Compare' }).click()
  await page.getByRole('heading', { name: 'Trial comparison' }).waitFor()
  await page.getByRole('img', { name: 'loss over the epochs' }).waitFor()
  await assertAccessible('two trials')
  // Others are added, and the differences are to the trial that is chosen.
  const heads = page.locator('.compare thead th')
  for (let n = 3; n <= 9; n++) {
    await button('Add the next best').click()
    await waitUntil(`${n} trials`, async () => (await heads.count()) === n)
  }
  const losses = page.getByRole('row', { name: /^loss/ }).locator('td')
  assert.match(await losses.nth(1).innerText(), /^[\d.]+\n\+[\d.]+$/)
  await page.getByRole('radio').nth(8).check()
  await waitUntil('differences to the last', async () => /^[\d.]+\n-[\d.]+$/.test(await losses.first().innerText()))
  await page
    .getByRole('button', { name: /^remove trial/ })
    .first()
    .click()
  await waitUntil('8 trials', async () => (await heads.count()) === 8)
  await page.goBack()
})

test('a trial gets a star, a tag and a note, and the filter finds it', async () => {
  const first = rows().nth(0)
  await first.getByRole('button', { name: /^star of trial/ }).click()
  await first.getByRole('button', { name: /^star of trial/, pressed: true }).waitFor()
  await first.getByRole('link').click()
  await page
    .locator('.status')
    .getByRole('button', { name: /^star of trial/, pressed: true })
    .waitFor()
  await page.getByLabel('Tags').fill('star paper')
  await page.getByLabel('Note').fill('for the appendix')
  await button('Save').click()
  await button('Save').waitFor({ state: 'detached' })
  await assertAccessible('a trial with a star')
  await page.goBack()
  for (const where of ['"paper" in tags and "star" in tags', 'note contains "appendix"']) {
    await page.getByRole('combobox', { name: 'Filter' }).fill(where)
    await page.waitForURL((url) => url.searchParams.get('where') === where) // the previous filter has the same count
    await waitUntil('the trial', async () => (await trialCountText()).startsWith('1 of '))
  }
  await page.getByRole('combobox', { name: 'Filter' }).fill('')
  await waitUntil('all trials', async () => !(await isFiltered()))
})

test('a cleared filter stays cleared, even if the page is left before the coordinator answers', async () => {
  const filter = page.getByRole('combobox', { name: 'Filter' })
  await filter.fill('"paper" in tags')
  await page.waitForURL(/where=/)
  const held = []
  await page.route(/\/match\?/, (route) => held.push(route))
  await filter.fill('note matches "appendix"')
  await waitUntil('the request', () => held.length > 0)
  await filter.fill('')
  await waitUntil('all trials', async () => !(await isFiltered()))
  await rows().first().getByRole('link').click()
  await page.getByRole('heading', { name: 'History' }).waitFor()
  for (const route of held) await route.continue()
  await page.unrouteAll()
  await page.goBack()
  assert.equal(await filter.inputValue(), '')
})

test('one trial is stopped, and keeps its results', async () => {
  await rows().filter({ hasText: 'running' }).first().getByRole('link').click()
  assert.match(await confirm('Stop', 'Stop'), /keeps the metrics that it has reported/)
  await waitUntil('the end', async () => (await page.locator('.status .state').innerText()) === 'stopped early')
  await page.locator('.status').getByText('stopped by a user').waitFor()
  await page.getByRole('heading', { name: 'Results' }).waitFor()
  await page.goBack()
  await rows().filter({ hasText: 'stopped at 3' }).waitFor() // until then, the stopped trial may count as running
  await waitUntil('the next trial', async () => (await rows().filter({ hasText: 'running' }).count()) === 3)
  await page.getByLabel('stopped early').selectOption('hidden')
  await waitUntil('the others', async () => isFiltered())
  await rows().filter({ hasText: 'stopped at 3' }).waitFor({ state: 'detached' })
  await page.getByLabel('stopped early').selectOption('rings') // while trials run, they have no step in common
  await waitUntil('all trials', async () => !(await isFiltered()))
})

test('the sweep is cancelled, resumed, and its failures rerun', async () => {
  const state = page.locator('.status .state')
  assert.match(
    await confirm('Cancel', 'Cancel the sweep'),
    /This stops 3 running trials\. The remaining 8 trials will not start/,
  )
  await waitUntil('the end', async () => (await state.innerText()) === 'cancelled')
  writeFileSync(gate, '')
  await confirm('Resume', 'Resume')
  await waitUntil(
    'all trials',
    async () => (await trialCountText()) === '24 trials' && (await state.innerText()) === 'finished',
  )
  // With the gate open the rate of 0.9 no longer fails.
  assert.match(await confirm('Rerun failed', 'Rerun'), /This runs 3 failed trials again/)
  await waitUntil(
    'no failures',
    async () => (await state.innerText()) === 'finished' && (await page.locator('.status .bad').count()) === 0,
  )
})

test('the page of a trial shows its output, history and images, and reruns it', async () => {
  await rows().first().getByRole('link').click()
  await page.locator('span', { hasText: 'epoch=6 loss=' }).waitFor()
  const history = await page.locator('h3:text("History") + ul').innerText()
  assert.match(history, /program: /)
  assert.doesNotMatch(history, /attempt 1 on|command: /) // the page has both elsewhere
  await waitUntil(
    'six pictures',
    async () => (await page.getByRole('region', { name: 'Artifacts' }).locator('img').count()) === 6,
  )
  await assertAccessible('a trial')
  await confirm('Rerun', 'Rerun')
  await waitUntil(
    'the second attempt',
    async () =>
      (await page.locator('.status .state').innerText()) === 'finished' &&
      (await page.getByRole('row', { name: /^2 / }).count()) === 1,
  )
})

test('trials are selected with shift and hidden, and the table is saved as the command line prints it', async () => {
  await page.goBack()
  await button('width').click()
  const cell = (row) => rows().nth(row).locator('td:nth-child(2)')
  await cell(1).click()
  await cell(4).click({ modifiers: ['Shift'] })
  await page.getByText('4 trials selected').waitFor()
  await button('Hide').click()
  await waitUntil('the others', async () => (await trialCountText()) === '20 of 24 trials')
  await page.getByRole('combobox', { name: 'Filter' }).fill('rate = 0.1 or width > 16')
  const link = page.getByRole('link', { name: 'CSV' })
  await waitUntil('the filter', async () => (await link.getAttribute('href')).includes('width+%3E+16'))
  const { searchParams } = new URL(await link.getAttribute('href'), site.address)
  const [saved] = await Promise.all([page.waitForEvent('download'), link.click()])
  const csv = readFileSync(await saved.path(), 'utf8')
  // The columns of the table.
  const columns = 'index,state,best.loss,held,rate,width,shade,tags,note,duration_s,worker,attempts'
  assert.equal(
    csv,
    runSwath([
      'results',
      'descent',
      '--columns',
      columns,
      '--where',
      searchParams.get('where'),
      '--sort',
      searchParams.get('sort'),
      '--format',
      'csv',
      '--home',
      join(dir, 'home'),
    ]),
  )
  await waitUntil(
    'as many trials as the file has',
    async () => csv.trim().split('\n').length - 1 === Number((await trialCountText()).split(' ')[0]),
  )
  await page.getByRole('combobox', { name: 'Filter' }).fill('')
  await button('show the hidden trials').click()
  await waitUntil('all trials', async () => !(await isFiltered()))
})

test('seven tabs stay live', async () => {
  await page.getByRole('link', { name: 'swath', exact: true }).click()
  const tabs = await Promise.all(Array.from({ length: 6 }, () => page.context().newPage()))
  for (const tab of tabs) await tab.goto('/')
  const runs = join(dir, 'runs.csv')
  writeFileSync(runs, 'rate,loss\n0.1,3\n0.2,2\n')
  runSwath(['import', runs, '--name', 'ascent', '--metric', 'loss', '--goal', 'minimize', '--home', join(dir, 'home')])
  for (const tab of [page, ...tabs]) await tab.getByRole('link', { name: 'ascent' }).waitFor()
  for (const tab of tabs) await tab.close()
})

test('the sweeps of a home are searched and sorted', async () => {
  const names = async () => (await page.locator('.sweeps tbody td:first-child').allInnerTexts()).join()
  await waitUntil('both sweeps, the newest first', async () => (await names()) === 'ascent,descent')
  await page.getByRole('button', { name: /^name/ }).click()
  await page.getByRole('button', { name: /^name/ }).click()
  await waitUntil('the names in descending order', async () => (await names()) === 'descent,ascent')
  const search = page.getByRole('searchbox', { name: 'Search the sweeps' })
  await search.fill('finished ASC')
  await waitUntil('the sweep that has all words', async () => (await names()) === 'ascent')
  await page.waitForURL(/find=finished/)
  await search.fill('')
})

test('the trials of two sweeps are seen together', async () => {
  await page.getByRole('checkbox', { name: 'Compare descent' }).check()
  await page.getByRole('checkbox', { name: 'Compare ascent' }).check()
  await page.getByRole('link', { name: 'Compare 2 sweeps' }).click()
  await waitUntil('the trials of both', async () => (await trialCountText()) === '26 trials')
  await assertAccessible('two sweeps')
  await page.getByRole('combobox', { name: 'Filter' }).fill('sweep == "ascent" or abs(rate - 0.5) < 0.01')
  await waitUntil('some trials of both', async () => (await trialCountText()) === '8 of 26 trials')
  // The coordinator evaluates it, and names the trial's sweep.
  await page.getByRole('combobox', { name: 'Filter' }).fill('abs(loss - 2) < 0.01')
  await waitUntil('a trial of the second', async () => (await rows().count()) === 1)
  assert.match(await rows().innerText(), /ascent/)
  await rows().getByRole('link').click()
  await page.waitForURL('**/sweep/ascent/1')
})

test('the rows of the table stay in their places while the pointer is there', async () => {
  const jump = join(dir, 'jump')
  writeFileSync(
    `${jump}.sh`,
    `case $1 in a=0) echo epoch=1 acc=0.5;; *) echo epoch=1 acc=0.1; while [ ! -e "${jump}" ]; do sleep 0.1; done; echo epoch=2 acc=0.9\${2#seed=}; while [ ! -e "${jump}.end" ]; do sleep 0.1; done;; esac`,
  )
  writeFileSync(
    `${jump}.yaml`,
    'method: grid\nmetric: {name: acc, goal: maximize}\nprogram: jump.sh\ncommand: [sh, "${program}", "${args_no_hyphens}"]\nparameters: {a: {values: [0, 1]}}\n',
  )
  runSwath(['submit', `${jump}.yaml`, '--home', join(dir, 'home')])
  await page.goto('/sweep/jump')
  await waitUntil(
    'both trials',
    async () => (await rows().allInnerTexts()).filter((r) => /0\.[15]/.test(r)).length === 2,
  )
  const first = rows().first().getByRole('link')
  assert.equal(await first.innerText(), '0')
  await first.hover()
  writeFileSync(jump, '')
  const again = page.getByRole('button', { name: 'sort again' })
  await again.waitFor()
  assert.equal(await first.innerText(), '0')
  await again.click()
  await waitUntil('the new order', async () => (await first.innerText()) === '1')
  writeFileSync(`${jump}.end`, '') // not earlier, because the new summary would move the table away from the pointer
})

test('the best configurations run again with other seeds, and then have intervals', async () => {
  await page.getByText('Only one seed was run').waitFor()
  assert.match(await confirm('Check the best 2 with 5 seeds', 'Run 8 trials'), /adds 8 trials/)
  await waitUntil(
    'the new trials',
    async () =>
      (await trialCountText()) === '10 trials' && (await page.locator('.status .state').innerText()) === 'finished',
  )
  await waitUntil('the mean', async () =>
    /^0\.9\d* ± .* acc 5 trials$/.test(await page.locator('.headline').innerText()),
  )
  await page.getByRole('img', { name: 'when 10 trials ran' }).waitFor()
  await assertAccessible('configurations with seeds')
})

test('outdated columns do not undo the update of a running trial', async () => {
  const slow = join(dir, 'slow')
  writeFileSync(
    `${slow}.sh`,
    `while [ ! -e "${slow}" ]; do sleep 0.1; done; echo epoch=1 acc=0.625; while [ ! -e "${slow}.end" ]; do sleep 0.1; done`,
  )
  writeFileSync(
    `${slow}.yaml`,
    'method: grid\nmetric: {name: acc, goal: maximize}\nprogram: slow.sh\ncommand: [sh, "${program}", "${args_no_hyphens}"]\nparameters: {a: {value: 1}}\n',
  )
  runSwath(['submit', `${slow}.yaml`, '--home', join(dir, 'home')])
  await page.goto('/sweep/slow')
  await rows().filter({ hasText: 'running' }).waitFor()
  const response = await page.request.get('/api/sweeps/slow/columns')
  let held
  await page.route(
    /\/columns$/,
    (route) => {
      held = route
    },
    { times: 1 },
  )
  await page.evaluate(() => dispatchEvent(new Event('online'))) // the page reconnects, and loads the columns again
  await waitUntil('the request', () => held)
  writeFileSync(slow, '')
  const updated = rows().filter({ hasText: '0.625' })
  await updated.waitFor()
  await Promise.all([page.waitForEvent('requestfinished', (r) => r === held.request()), held.fulfill({ response })])
  for (let frame = 0; frame < 5; frame++) await page.evaluate(() => new Promise(requestAnimationFrame))
  await updated.waitFor({ timeout: 45_000 }) // after a minute, the stream would repeat the update
  await page.unrouteAll()
  writeFileSync(`${slow}.end`, '')
})

test('an enlarged part of a long curve has more points', async () => {
  const long = join(dir, 'long.yaml')
  writeFileSync(
    long,
    'method: grid\nmetric: {name: y, goal: minimize}\nparameters: {a: {value: 1}}\ncommand: [awk, "BEGIN { srand(1); for (i = 1; i <= 3000; i++) print \\"step=\\" i \\" y=\\" rand() }"]\n',
  )
  runSwath(['submit', long, '--home', join(dir, 'home')])
  await page.goto('/sweep/long')
  const thinned = page.getByText('Long curves are downsampled')
  await thinned.waitFor()
  const box = await page.getByRole('img', { name: /^y over step/ }).boundingBox()
  await page.mouse.move(box.x + 300, box.y + 40)
  await page.mouse.down()
  await page.mouse.move(box.x + 340, box.y + 200, { steps: 3 })
  await page.mouse.up()
  await thinned.waitFor({ state: 'detached' })
})

test('a worker is drained and admitted', async () => {
  await page.getByRole('link', { name: 'swath', exact: true }).click()
  await confirm('Drain', 'Drain')
  await button('Admit').waitFor()
  await page.getByRole('row', { name: /drained by a user/ }).waitFor()
  await assertAccessible('the home')
  await confirm('Admit', 'Admit')
  await button('Drain').waitFor()
})

test('a confirmation dialog closes when it no longer applies, and does not become another dialog', async () => {
  await button('Drain').click()
  await page.getByRole('dialog', { name: 'Drain' }).waitFor()
  const home = ['--home', join(dir, 'home')]
  runSwath(['drain', JSON.parse(runSwath(['workers', '--json', ...home])).id, ...home])
  await button('Admit').first().waitFor()
  assert.equal(await page.getByRole('dialog').count(), 0)
  await confirm('Admit', 'Admit')
  await button('Drain').waitFor()
})

test('a warning that affects the results is above the best configuration and the leaderboard', async () => {
  const work = makeTempDir()
  const home = join(work, 'home')
  // Each trial continues from the file that the previous one wrote. Without the empty outputs, swath may repair that.
  writeFileSync(
    join(work, 'train.sh'),
    'cat clf.pkl 2>/dev/null\necho saved $1 >clf.pkl\necho step=1 loss=9\necho step=2 loss=$1\n',
  )
  writeFileSync(
    join(work, 'shared.yaml'),
    `name: shared
method: grid
outputs: []
metric: {name: loss, goal: minimize}
program: train.sh
command: [sh, "\${program}", "\${x}"]
parameters: {x: {values: [3, 1, 2]}}
`,
  )
  runSwath(['run', join(work, 'shared.yaml'), '--slots', '1', '--home', home], {}, work)
  const other = await startDashboard(home, 0)
  const tab = await page.context().newPage()
  try {
    const warnings = tab.getByRole('region', { name: 'Warnings about the results' }).filter({ hasText: 'clf.pkl' })
    await tab.goto(new URL('/sweep/shared', other.address).href)
    const [above, below] = [
      await warnings.boundingBox(),
      await tab.getByRole('region', { name: 'Leaderboard' }).boundingBox(),
    ]
    assert.ok(above.y < below.y)
    assert.doesNotMatch(await tab.locator('section.status').innerText(), /overwrite/)
  } finally {
    await tab.close()
    await other.stop()
  }
})

test('every view names the winning configuration, and its model can be downloaded', async () => {
  const work = makeTempDir()
  const home = join(work, 'home')
  // The best single trial is a lucky seed of x = 2.
  writeFileSync(
    join(work, 'train.sh'),
    `case $1$2 in 10) loss=5 ;; 11) loss=4 ;; 20) loss=1 ;; *) loss=20 ;; esac
echo step=1 loss=$loss
echo "weights of $1 with seed $2" >"$3/model.txt"
`,
  )
  writeFileSync(
    join(work, 'lucky.yaml'),
    `name: lucky
method: grid
metric: {name: loss, goal: minimize}
program: train.sh
command: [sh, "\${program}", "\${x}", "\${seed}", "\${checkpoints}"]
parameters: {x: {values: [1, 2]}, seed: {values: [0, 1]}}
checkpoints: {keep_last: 0}
`,
  )
  runSwath(['run', join(work, 'lucky.yaml'), '--slots', '1', '--home', home], {}, work)
  const other = await startDashboard(home, 0)
  const tab = await page.context().newPage()
  try {
    await tab.goto(other.address)
    await tab.getByRole('row', { name: /lucky.*4\.5 loss, mean of 2 trials/ }).waitFor()
    await tab.getByRole('link', { name: 'lucky' }).click()
    await tab.getByText('Configuration as YAML').click()
    assert.equal((await tab.locator('details[open] pre').innerText()).trim(), 'x: 1')
    assert.match(
      await tab.getByRole('region', { name: 'Leaderboard' }).getByRole('list').innerText(),
      /^trial \d \+1\s+x=1\s+\d[^]*trial \d \+1\s+(distant\s+)?x=2\s+1\d[^x]*$/,
    )
    await tab
      .locator('.model')
      .filter({ hasText: /step 1, loss 4,/ })
      .waitFor()
    const [download] = await Promise.all([
      tab.waitForEvent('download'),
      tab.getByRole('link', { name: 'Download model' }).click(),
    ])
    assert.match(readFileSync(await download.path(), 'utf8'), /checkpoint\/model\.txt[^]*weights of 1 with seed 1/)
    await tab.getByRole('region', { name: 'Trials' }).getByRole('link', { name: '3', exact: true }).click()
    await tab.getByText(/is not kept\. swath rerun lucky\/3 trains it again/).waitFor()
  } finally {
    await tab.close()
    await other.stop()
  }
})

test('the table, the colors and the leaderboard of a sweep with two objectives show its whole Pareto front', async () => {
  const work = makeTempDir()
  const home = join(work, 'home')
  // The nine configurations without waste are on the front. Ordered by accuracy alone, the two kinds would alternate.
  writeFileSync(join(work, 'train.sh'), 'echo accuracy=$(($1 * 10 - $2)) latency=$(($1 + $2))\n')
  writeFileSync(
    join(work, 'front.yaml'),
    `name: front
method: grid
metrics: [{name: accuracy, goal: maximize}, {name: latency, goal: minimize}]
program: train.sh
command: [sh, "\${program}", "\${size}", "\${waste}"]
parameters: {size: {values: [1, 2, 3, 4, 5, 6, 7, 8, 9]}, waste: {values: [0, 1]}}
`,
  )
  runSwath(['run', join(work, 'front.yaml'), '--home', home], {}, work)
  const other = await startDashboard(home, 0)
  const tab = await page.context().newPage()
  try {
    await tab.goto(`${other.address}/sweep/front`)
    const front = tab.getByRole('region', { name: 'Pareto front' }).locator('tbody tr')
    await front.first().waitFor()
    assert.equal(await front.count(), 9)
    const listed = tab.getByRole('region', { name: 'Leaderboard' }).getByRole('listitem')
    await listed.nth(8).filter({ hasText: 'waste=0' }).waitFor()
    await listed.nth(1).filter({ hasText: 'waste=0' }).waitFor()
    assert.deepEqual(await listed.first().locator('.number').allInnerTexts(), ['90', '9'])
    const colors = await listed.locator('i').evaluateAll((all) => all.map((e) => e.style.color))
    assert.deepEqual(
      colors.map((c) => c === colors[0]),
      colors.map((_, i) => i < 9),
    )
  } finally {
    await tab.close()
    await other.stop()
  }
})

test('compared methods have a table of their tuned results', async () => {
  const work = makeTempDir()
  const home = join(work, 'home')
  // Method a is better on average, and b when both are tuned.
  writeFileSync(
    join(work, 'train.sh'),
    'case $1$2 in a2) echo loss=4 ;; a*) echo loss=5 ;; b2) echo loss=1 ;; *) echo loss=20 ;; esac\n',
  )
  writeFileSync(
    join(work, 'methods.yaml'),
    `name: methods
method: grid
metric: {name: loss, goal: minimize}
program: train.sh
command: [sh, "\${program}", "\${algorithm}", "\${x}"]
parameters: {algorithm: {values: [a, b], role: compare}, x: {values: [1, 2, 3]}}
`,
  )
  runSwath(['run', join(work, 'methods.yaml'), '--home', home], {}, work)
  const other = await startDashboard(home, 0)
  const tab = await page.context().newPage()
  try {
    await tab.goto(`${other.address}/sweep/methods`)
    const table = tab.getByRole('region', { name: 'Comparison after tuning' }).locator('tbody tr')
    await table.first().waitFor()
    const cells = await table.evaluateAll((all) =>
      all.map((row) => [...row.cells].slice(0, 4).map((cell) => cell.innerText)),
    )
    assert.deepEqual(cells, [
      ['b', '1', '', 'best'],
      ['a', '4', '3', 'undecided'],
    ])
  } finally {
    await tab.close()
    await other.stop()
  }
})

test('a page whose coordinator was killed says so, and comes back automatically with what happened meanwhile', async () => {
  await page.getByRole('link', { name: 'descent' }).click()
  await waitUntil('the trials', async () => (await trialCountText()) === '24 trials')
  assert.deepEqual(browserErrors, [])
  const { host } = new URL(site.address)
  await site.stop('SIGKILL')
  site = null
  const gone = page.getByRole('alert').filter({ hasText: 'has not responded since' })
  await gone.waitFor()
  assert.equal(await trialCountText(), '24 trials')
  site = await startDashboard(join(dir, 'home'), 3, { GATE: gate }, host)
  const attempts = () =>
    rows()
      .filter({ has: page.getByRole('link', { name: '1', exact: true }) })
      .locator('td')
      .last()
      .innerText()
  const before = Number(await attempts())
  runSwath(['rerun', 'descent/1', '--home', join(dir, 'home')])
  await gone.waitFor({ state: 'detached' })
  await waitUntil(
    'the next attempt',
    async () =>
      Number(await attempts()) === before + 1 && (await page.locator('.status .state').innerText()) === 'finished',
  )
})

test('an open page fills in the unlisted metrics of trials as they end', async () => {
  writeFileSync(
    join(dir, 'scores.sh'),
    `while [ $1 != 1 ] && [ ! -e "$GATE-$1" ]; do sleep 0.1; done
echo "val_loss=0.$1"
echo "test_acc=0.7$1"
`,
  )
  writeFileSync(
    join(dir, 'scores.yaml'),
    `name: scores
method: grid
metric: {name: val_loss}
command: [sh, scores.sh, "\${x}"]
parameters: {x: {values: [1, 2, 3, 4]}}
`,
  )
  const home = makeTempDir()
  const own = await startDashboard(home, 4, { GATE: gate })
  const tab = await page.context().newPage()
  try {
    runSwath(['submit', 'scores.yaml', '--home', home], {}, dir)
    await tab.goto(new URL('/sweep/scores', own.address).href)
    for (const x of [1, 2, 3]) {
      // the fourth trial keeps the sweep running, because its end reloads the table
      writeFileSync(`${gate}-${x}`, '')
      await tab
        .getByRole('region', { name: 'Trials' })
        .getByText(new RegExp(`^0\\.7${x}0*$`))
        .first()
        .waitFor()
    }
  } finally {
    writeFileSync(`${gate}-4`, '')
    await tab.close()
    await own.stop()
  }
})
