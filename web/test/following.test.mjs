// A page that has followed a sweep shows exactly what it shows after a reload, apart from clocks. A seed orders the
// steps of a sweep's life. After each step, pages with several addresses are compared with newly opened ones, and with
// the command line, so that two equally wrong pages do not pass.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import {
  dragInFigure,
  eventually,
  launchBrowser,
  makeTempDir,
  newContext,
  readTrialTable,
  region,
  runSwath,
  seededRandom,
  seeds,
  startDashboard,
  startSwath,
} from './harness.mjs'

const slots = 2

// A held trial waits after its second epoch until it gets its file in the directory of gates. Each run of a trial has
// other values. Trial 2 fails in its first run, and only later trials report the metric "late".
const script = (gates, isHeld) => `echo >>"${gates}/runs-$SWATH_INDEX"
runs=$(wc -l <"${gates}/runs-$SWATH_INDEX")
report() {
  awk -v epoch="$1" -v trial="$SWATH_INDEX" -v runs="$runs" 'BEGIN {
    printf "epoch=%d loss=%.4f", epoch, (1 + (trial * 7 + runs * 5) % 17 / 4 + trial / 100) / epoch
    printf " score=%.4f", (1 + (trial * 5 + runs * 3) % 13 + trial / 100) * epoch
    print (trial > 4 ? " late=" trial + epoch : "")
  }'
}
report 1
report 2
${isHeld ? `until rm "${gates}/open-$SWATH_INDEX" 2>/dev/null; do sleep 0.1; done` : ''}
if [ "$SWATH_INDEX $runs" = "2 1" ]; then echo "ValueError: a bad batch" >&2; exit 1; fi
report 3
`

let browser
before(async () => {
  browser = await launchBrowser()
})
after(() => browser?.close())

// describePage runs in the browser. It returns a line for each text, control and figure.
function describePage() {
  const isRunning = document.querySelector('#trials tbody .state.running') !== null
  const headings = [...document.querySelectorAll('#trials th button')].map((button) => button.title)
  const isClock = (element) =>
    element.matches('.status > span.quiet') ||
    (isRunning && element.matches('[aria-label=Timeline] canvas')) ||
    (element.matches('#trials tr:has(.state.running) td') && headings[element.cellIndex] === 'duration_s')
  const checksum = (canvas) => {
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height)
    const pixels = new Int32Array(data.buffer)
    let sum = 0
    for (let i = 0; i < pixels.length; i++) sum = (Math.imul(sum, 31) + pixels[i]) | 0
    return sum
  }
  const generated = ['id', 'for', 'aria-controls']
  const lines = [document.title]
  const describe = (element, place) => {
    if (isClock(element) || element.matches('canvas + canvas')) return // the second layer follows the pointer
    if (element.matches('section[aria-label]')) place = element.ariaLabel
    const attributes = [...element.attributes].filter((a) => a.value !== '' && !generated.includes(a.name))
    const facts = attributes.map((a) => `${a.name}=${a.value}`).sort()
    for (const state of ['value', 'checked', 'disabled', 'open', 'hidden'])
      if (element[state]) facts.push(`${state}: ${element[state]}`)
    if (element.matches('canvas')) facts.push(`pixels: ${checksum(element)}`)
    lines.push(`${place}: <${element.localName} ${facts.join(' ')}>`)
    for (const child of element.childNodes) {
      if (child instanceof Element) describe(child, place)
      else if (child.data) lines.push(`${place}: ${child.data}`)
    }
  }
  describe(document.body, 'page')
  return lines
}

async function assertSamePages(followed, reloaded) {
  const [got, wanted] = await Promise.all([followed, reloaded].map((page) => page.evaluate(describePage)))
  const at = [...got, undefined].findIndex((line, i) => line !== wanted[i])
  const around = (lines) => lines.slice(Math.max(0, at - 3), at + 3).join('\n  ')
  assert.ok(at < 0, `the followed page has\n  ${around(got)}\nbut the reloaded one has\n  ${around(wanted)}`)
}

// startSweeps runs the sweep "other" to its end, and submits the sweep "followed", whose trials are held.
async function startSweeps(t) {
  const dir = makeTempDir()
  const home = join(dir, 'home')
  const swath = (...args) => runSwath([...args, '--home', home])
  let site = await startDashboard(home, 0)
  const worker = startSwath(['worker', '--home', home, '--slots', String(slots)])
  t.after(async () => {
    await worker.stop()
    await site.stop('SIGKILL')
  })
  const { address } = site
  const api = async (path, init) => {
    const response = await fetch(`${address}/api/sweeps/${path}`, init)
    assert.ok(response.ok, `${path}: ${await response.clone().text()}`)
    return response.json()
  }
  const file = {
    method: 'grid',
    metric: { name: 'loss', goal: 'minimize' },
    program: 'train.sh',
    command: ['sh', '${program}'],
    parameters: { width: { values: [2, 4, 8] }, opt: { values: ['lion', 'sgd'] } },
  }
  const save = (name) => {
    const path = join(dir, name, 'sweep.yaml')
    writeFileSync(path, JSON.stringify({ name, ...file }, null, 1))
    return path
  }
  const submit = (name, isHeld) => {
    for (const directory of [name, `${name}-gates`]) mkdirSync(join(dir, directory))
    writeFileSync(join(dir, name, 'train.sh'), script(join(dir, `${name}-gates`), isHeld))
    swath('submit', save(name))
  }
  submit('other', false)
  await eventually(async () => assert.ok((await api('other')).ended))

  // settle waits until nothing changes without another step, and returns the trials.
  const settle = () =>
    eventually(async () => {
      const sweep = await api('followed')
      const trials = await api('followed/trials')
      const inState = (state) => trials.filter((trial) => trial.state === state)
      const left = sweep.total - sweep.finished - sweep.failed - sweep.cancelled
      assert.equal(sweep.running, sweep.ended ? 0 : Math.min(slots, left) || NaN)
      for (const state of ['running', 'finished', 'failed']) assert.equal(inState(state).length, sweep[state])
      for (const trial of inState('running')) assert.ok('loss' in trial.metrics, JSON.stringify(trial))
      return trials
    })
  return {
    address,
    swath,
    settle,
    submit: () => submit('followed', true),
    post: (action, body = {}) =>
      api(`followed/${action}`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify(body),
      }),
    edit(change) {
      change(file)
      swath('edit', 'followed', save('followed'), '--yes')
    },
    // finish lets up to count trials end, one after the other.
    async finish(count) {
      for (let i = 0; i < count; i++) {
        const running = (await settle()).find((trial) => trial.state === 'running')
        if (!running) return
        writeFileSync(join(dir, 'followed-gates', `open-${running.index}`), '')
        await eventually(async () =>
          assert.match((await api(`followed/trials/${running.index}`)).trial.state, /finished|failed/),
        )
      }
    },
    async restart() {
      await site.stop('SIGKILL')
      site = await startDashboard(home, 0, {}, new URL(address).host)
    },
  }
}

// stepsOf returns the steps in a random order. The steps of a group stay together.
function stepsOf(sweep, random) {
  const anyTrial = async (...states) =>
    random.pick((await sweep.settle()).filter((trial) => states.includes(trial.state))).index
  const tag = async (changes) => sweep.post('tag', { indices: [await anyTrial('finished', 'running')], ...changes })
  const edit = (change) => () => sweep.edit(change)
  const groups = [
    {
      'add a category that sorts first': edit((file) => file.parameters.opt.values.unshift('adam')),
      'finish some trials': () => sweep.finish(random.pick([2, 3, 4])),
    },
    { 'edit the goal': edit((file) => (file.metric.goal = 'maximize')) },
    { 'edit the metric': edit((file) => (file.metric.name = 'score')) },
    {
      'edit the labels, and add a value': edit((file) => {
        file.labels = { opt: 'Optimizer', loss: { text: 'Loss', unit: '%', factor: 100 } }
        file.parameters.width.values.push(1)
      }),
    },
    { 'rerun a trial': async () => sweep.post('rerun', { indices: [await anyTrial('finished', 'failed')] }) },
    { cancel: () => sweep.post('cancel'), resume: () => sweep.post('resume') },
    { 'add a star and a note': () => tag({ add: ['star'], note: 'look again' }) },
    { 'kill the coordinator, and add a tag': () => sweep.restart().then(() => tag({ add: ['star', 'paper'] })) },
  ]
  const ending = {
    'finish all trials': () => sweep.finish(Infinity),
    'edit the goal of the finished sweep': edit((file) => (file.metric.goal = 'minimize')),
  }
  return [...random.shuffle(groups), ending].flatMap(Object.entries)
}

const typeFilter = (where) => (page) => page.getByRole('combobox', { name: 'Filter' }).fill(where)
const serverFilter = 'opt matches "^(sgd|adam)$" || "star" in tags'

// A view is prepared by a gesture once the first trials have ended. From then on, it shows the trials that match where.
const views = [
  { path: 'followed' },
  { path: 'followed,other' },
  { path: 'followed', prepare: typeFilter('width < 8'), where: 'width < 8' },
  { path: 'followed', prepare: typeFilter(serverFilter), where: serverFilter },
  {
    path: 'followed?sx=opt',
    prepare: (page) => dragInFigure(page, 'Scatter', (width, height) => [0.6 * width, 1, width - 1, height - 1]),
    where: 'opt == "sgd"',
  },
  { path: 'followed', prepare: (page) => dragInFigure(page, 'Curves', () => [100, 50, 300, 250]) },
]

// assertAgreesWithCommandLine checks the trials of a page and, if it shows all trials of one sweep, its winner.
async function assertAgreesWithCommandLine({ swath }, { followed, path, where }) {
  const names = path.split('?')[0].split(',')
  const filter = where ? ['--where', where] : []
  const indicesOf = (name) => swath('results', name, '--format', 'csv', '--columns', 'index', ...filter).match(/\d+/g)
  const trials = names.flatMap((name) => indicesOf(name).map((index) => `${name}/${index}`)).sort()
  await eventually(async () => assert.deepEqual((await readTrialTable(followed)).trials, trials))
  if (where || names.length > 1) return
  const winner = `trial ${JSON.parse(swath('best', 'followed', '--json')).best_trial}`
  await eventually(async () => assert.deepEqual(await followed.locator('.headline a').allInnerTexts(), [winner]))
}

for (const seed of seeds) {
  test(`followed pages equal reloaded ones, seed ${seed}`, async (t) => {
    const sweep = await startSweeps(t)
    const [done, errors, tabs] = [[], [], []]
    // Each page has its own context, in which it need not take turns with other streams.
    async function newPage() {
      const context = await newContext(browser, { baseURL: sweep.address, reducedMotion: 'reduce' })
      t.after(() => context.close())
      context.setDefaultTimeout(60_000)
      context.on('weberror', (e) => errors.push(e.error().stack))
      return context.newPage()
    }
    for (const { path } of views) tabs.push({ path, followed: await newPage() })
    const reloaded = await newPage()

    async function step(name, act, hasSweep = true) {
      done.push(name)
      let url = ''
      try {
        await act()
        if (hasSweep) await sweep.settle()
        for (const tab of tabs) {
          url = tab.followed.url()
          await reloaded.goto(url)
          if (hasSweep) await assertAgreesWithCommandLine(sweep, tab)
          await eventually(() => assertSamePages(tab.followed, reloaded))
        }
        assert.deepEqual(errors, [])
      } catch (cause) {
        throw new Error(`seed ${seed}, after the steps\n  ${done.join('\n  ')}\nat ${url}: ${cause.message}`, { cause })
      }
    }

    sweep.submit()
    await Promise.all(tabs.map(({ followed, path }) => followed.goto(`/sweep/${path}`)))
    await Promise.all(tabs.map(({ followed }) => region(followed, 'Trials').waitFor()))
    await step('finish the first trials', () => sweep.finish(3))
    await step('filter and zoom', async () => {
      for (const [i, { prepare, where }] of views.entries()) {
        if (!prepare) continue
        const { followed } = Object.assign(tabs[i], { where })
        const url = followed.url()
        await prepare(followed)
        await eventually(() => assert.notEqual(followed.url(), url))
        await followed.getByRole('heading', { level: 1 }).click() // takes the pointer and the focus away
      }
    })
    for (const [name, act] of stepsOf(sweep, seededRandom(seed))) await step(name, act)
    const rename = async () => {
      sweep.swath('edit', 'followed', '--name', 'renamed', '--yes')
      for (const { followed } of tabs) await followed.waitForURL(/\/sweep\/renamed/)
    }
    await step('rename the sweep', rename, false)
    const remove = async () => {
      sweep.swath('rm', 'renamed', '--yes')
      for (const { followed } of tabs) await followed.getByRole('alert').filter({ hasText: 'no sweep' }).waitFor()
    }
    await step('remove the sweep', remove, false)
  })
}
