// Each gesture that filters selects the same trials as its expression does on the server, for every type and name of
// parameter. A seed chooses the trials and the gestures.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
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
  waitForFigureSvg,
} from './harness.mjs'

const trialCount = 28 // the table has this many rows without scrolling

// A text such as '1n' becomes an integer, which may be too large for JavaScript.
const sweeps = {
  types: {
    aug: { values: [true, false] },
    clip: { values: [null, 0.5, 1.0] },
    layers: { values: [[64], [64, 32], ['a', 0.5]] },
    features: { values: ['sqrt', 0.5, 10] },
    prompt: { values: ['say "hi"', "it's", 'a\\b'] },
    momentum: { values: [0.9, 0.99], when: 'aug' },
    lr: { min: 1e-6, max: 0.1, distribution: 'log_uniform_values' },
    tokens: { values: ['1000000000000001n', '1000000000000002n', '4611686018427387905n'] },
  },
  names: {
    opt: { values: ['adam', 'sgd'] },
    'batch-size': { values: [16, 32, 64] },
    'weight decay': { min: 0.001, max: 0.1 },
    state: { values: ['finished', 'cold'] },
    in: { values: [1, 2] },
    model: { parameters: { depth: { values: [2, 4] } } },
    offset: { min: 1e12, max: 9e15, distribution: 'int_uniform' },
  },
}

// parametersOf returns the name of each parameter, and its values unless it has a range.
const parametersOf = (parameters, prefix = '') =>
  Object.entries(parameters).flatMap(([name, p]) =>
    p.parameters ? parametersOf(p.parameters, `${name}.`) : [{ name: prefix + name, values: p.values ?? [] }],
  )

// Some trials fail with one message, some with similar ones, and some wait to be stopped early.
const script = `case $SWATH_INDEX in
9 | 19) echo 'ValueError: no "key" in C:\\\\data' >&2; exit 1 ;;
12 | 22) echo "RuntimeError: the tensor has $SWATH_INDEX rows" >&2; exit 1 ;;
7 | 17) printf 'epoch=1 loss=90\\nepoch=2 loss=90\\n'; exec sleep 600 ;;
esac
for epoch in 1 2 3; do echo "epoch=$epoch loss=$((SWATH_INDEX * 11 % 29 + 9 - epoch)).$epoch norm=$((epoch + SWATH_INDEX))"; done
`

let browser
before(async () => {
  browser = await launchBrowser()
})
after(() => browser?.close())

// trialsOnServer returns the trials that match a filter, as the page and as the CSV file get them.
async function trialsOnServer({ csv, where }) {
  const get = async (url) => {
    const response = await fetch(url)
    assert.ok(response.ok, `${where} is refused: ${response.ok || (await response.text())}`)
    return response
  }
  const names = decodeURIComponent(/sweeps\/([^/]+)/.exec(csv)[1]).split(',')
  const buffer = await (await get(new URL(`match?${new URLSearchParams({ where })}`, csv))).arrayBuffer()
  const numbers = new Float64Array(buffer, 4 + new DataView(buffer).getUint32(0, true))
  const indices = numbers.subarray(0, names.length > 1 ? numbers.length / 2 : undefined)
  const lines = (await (await get(csv)).text()).trim().split('\n').slice(1)
  return {
    matches: Array.from(indices, (index, i) => `${names[numbers[indices.length + i] ?? 0]}/${index}`).sort(),
    csv: lines
      .map((line) => `${names.find((name) => line.includes(`,${name},`)) ?? names[0]}/${parseInt(line)}`)
      .sort(),
  }
}

// selectWith makes a gesture, and returns the trials that both the page and the server then select.
async function selectWith(page, name, gesture) {
  const before = await readTrialTable(page)
  await gesture()
  try {
    const table = await eventually(async () => {
      const table = await readTrialTable(page)
      assert.notEqual(table.where, before.where, 'the filter is unchanged')
      return table
    })
    const { matches, csv } = await trialsOnServer(table)
    assert.deepEqual(table.trials, matches, `the page has ${table.trials}, but ${table.where} matches ${matches}`)
    assert.deepEqual(table.trials, csv, `the page has ${table.trials}, but the CSV file has ${csv}`)
    return table.trials
  } catch (cause) {
    throw new Error(`${name}, at ${page.url()}: ${cause.message}`, { cause })
  }
}

const isProperSubset = (trials) => trials.length > 0 && trials.length < trialCount

async function selectSomeWith(page, name, gesture) {
  const trials = await selectWith(page, name, gesture)
  assert.ok(isProperSubset(trials), `${name} selects ${trials.length} trials, at ${page.url()}`)
  return trials
}

// showView changes the address without the time of a reload, and waits until no filter is left.
async function showView(page, view = {}) {
  await page.evaluate(
    (query) => {
      history.replaceState(null, '', `?${query}`)
      dispatchEvent(new Event('popstate'))
    },
    String(new URLSearchParams(view)),
  )
  await eventually(async () => assert.equal((await readTrialTable(page)).where, ''))
}

const boxesIn = (svg) =>
  [...svg.matchAll(/<rect x="(\S+)" y="(\S+)" width="(\S+)" height="(\S+)" fill="/g)]
    .map((match) => match.slice(1).map(Number))
    .map(([x, y, width, height]) => ({ x, y, width, height }))
    .slice(1) // the first is the paper

// axisOf returns the band of the parallel axis with a title.
function axisOf(svg, title) {
  const bands = boxesIn(svg).filter((box) => box.height > 100)
  const texts = [...svg.matchAll(/<text x="(\S+)" y="(\S+)"[^>]*>([^<]*)</g)]
  const [, x] = texts.find(([, , y, text]) => y < bands[0].y && title.endsWith(text.replace('…', '')))
  return bands.find((band) => x >= band.x - 1 && x <= band.x + band.width + 1)
}

// dragAlongAxis drags between two fractions of an axis, from its top.
const dragAlongAxis = (page, { x, y, width, height }, from, to) =>
  dragInFigure(page, 'Parallel coordinates', () => [x + width / 2, y + from * height, x + width / 2, y + to * height])

const filterField = (page) => page.getByRole('combobox', { name: 'Filter' })
const suggestions = (page) => page.getByRole('listbox', { name: 'names and values' }).getByRole('option')

for (const seed of seeds) {
  describe(`gestures that filter, seed ${seed}`, () => {
    const dir = makeTempDir()
    const home = join(dir, 'home')
    let site

    before(async () => {
      site = await startDashboard(home, 4)
      writeFileSync(join(dir, 'train.sh'), script)
      for (const [name, parameters] of Object.entries(sweeps)) {
        const file = {
          name,
          method: 'random',
          seed,
          run_cap: trialCount,
          metric: { name: 'loss', goal: 'minimize' },
          early_terminate: { type: 'threshold', value: 80, min_iter: 2 },
          program: 'train.sh',
          command: ['sh', '${program}'],
          parameters,
        }
        writeFileSync(join(dir, 'sweep.yaml'), JSON.stringify(file).replace(/"(\d+)n"/g, '$1'))
        runSwath(['submit', join(dir, 'sweep.yaml'), '--home', home])
      }
      for (const name of Object.keys(sweeps))
        await eventually(async () =>
          assert.ok((await (await fetch(`${site.address}/api/sweeps/${name}`)).json()).ended),
        )
    })
    after(() => site?.stop())

    async function open(t, path) {
      const context = await newContext(browser, {
        baseURL: site.address,
        reducedMotion: 'reduce',
        permissions: ['clipboard-read'],
      })
      t.after(() => context.close())
      context.setDefaultTimeout(60_000)
      const page = await context.newPage()
      // The importances arrive late, and would move the axes under the pointer.
      await page.route('**/importance*', (route) => route.fulfill({ status: 400, json: {} }))
      await page.goto(`/sweep/${path}`)
      await page.locator('.state.finished:not(#trials *, .kinds *)').first().waitFor()
      await region(page, 'Trials').waitFor()
      return page
    }

    for (const sweep of Object.keys(sweeps)) {
      const parameters = parametersOf(sweeps[sweep])

      test(`${sweep}: a drag along a parallel axis`, async (t) => {
        const [page, random] = [await open(t, sweep), seededRandom(seed)]
        const svg = await waitForFigureSvg(page, 'Parallel coordinates', /loss</)
        for (const { name, values } of [...parameters, { name: 'loss', values: [] }]) {
          const count = values.length
          const select = async (from, to) => {
            await showView(page)
            return selectSomeWith(page, `a drag over ${name}`, () => dragAlongAxis(page, axisOf(svg, name), from, to))
          }
          const selected = []
          for (let i = 0; i < count; i++) selected.push(...(await select((i + 0.3) / count, (i + 0.7) / count)))
          assert.equal(new Set(selected).size, selected.length, `a trial has two values of ${name}`)
          if (count > 0 && name !== 'momentum') assert.equal(selected.length, trialCount, `trials lack ${name}`)
          if (count !== 2) await select(random.pick([-0.02, 1.02]), random.between(0.3, 0.7))
        }
      })

      test(`${sweep}: a box in the scatter plot, and a cell of the heat map`, async (t) => {
        const [page, random] = [await open(t, sweep), seededRandom(seed)]
        const names = random.shuffle(parameters.map((p) => p.name))
        for (const [i, name] of names.entries()) {
          const other = names.at(i - 1)
          const box = (bottom) => () =>
            dragInFigure(page, 'Scatter', (width, height) => [
              random.pick([1, width - 1]),
              1,
              random.between(0.5, 0.65) * width,
              bottom * (height - 1),
            ])
          await showView(page, { sx: name })
          await selectSomeWith(page, 'a box of the full height', box(1))
          await showView(page, { sx: name, sy: other })
          await selectWith(page, 'a box', box(0.5)) // may be empty

          await showView(page, { hx: name, hy: other })
          await region(page, 'Heat map')
            .getByRole('img', { name: `by ${name} and ${other}` })
            .waitFor()
          const cell = random.pick(boxesIn(await waitForFigureSvg(page, 'Heat map', /<rect/)))
          const middle = [cell.x + cell.width / 2, cell.y + cell.height / 2]
          await selectSomeWith(page, 'a click', () => dragInFigure(page, 'Heat map', () => [...middle, ...middle]))
        }
      })

      test(`${sweep}: a suggested name and value, and the example`, async (t) => {
        const [page, random] = [await open(t, sweep), seededRandom(seed)]
        const field = filterField(page)
        const example = (await field.getAttribute('placeholder')).replace('for example ', '')
        await selectWith(page, 'the example', () => field.fill(example))
        for (const { name, values } of parameters) {
          await field.fill('')
          await showView(page)
          // A name that a filter cannot spell is found by its first word.
          await field.fill(name === 'in' || name === 'state' ? 'params' : name.slice(0, -1).split(/[- ]/)[0])
          const spellings = [name, `params.${name}`, `params["${name}"]`]
          const suggested = (await suggestions(page).allInnerTexts()).findIndex((text) => spellings.includes(text))
          assert.ok(suggested >= 0, `${name} is not suggested`)
          await suggestions(page).nth(suggested).click()
          await selectSomeWith(page, `a suggestion for ${name}`, async () => {
            if (values.length === 0)
              return field.fill(`${await field.inputValue()} > ${{ lr: 3e-4, offset: 4e15 }[name] ?? 0.05}`)
            await field.pressSequentially(' == ')
            const offered = await suggestions(page).all()
            // Numbers are not suggested.
            if (offered.length > 0) return random.pick(offered).click()
            await field.fill(`${await field.inputValue()}${String(values.at(-1)).replace('n', '')}`)
          })
        }
      })
    }

    test('hidden trials, stopped trials and the reasons of failures', async (t) => {
      const [page, random] = [await open(t, 'types'), seededRandom(seed)]
      const reasons = await region(page, 'Why trials failed').getByTitle('Show only these').all()
      const failed = []
      for (const reason of reasons) {
        await showView(page)
        failed.push(await selectSomeWith(page, 'a reason', () => reason.click()))
      }
      assert.deepEqual(failed.map(String).sort(), ['types/12,types/22', 'types/19,types/9'])

      await showView(page)
      const shown = await selectSomeWith(page, 'hiding stopped trials', () =>
        page.getByLabel('stopped early').selectOption('hidden'),
      )
      assert.equal(shown.length, trialCount - 2)
      const svg = await waitForFigureSvg(page, 'Parallel coordinates', /loss</)
      await selectSomeWith(page, 'a drag', () => dragAlongAxis(page, axisOf(svg, 'prompt'), -0.02, 0.7))
      await selectSomeWith(page, 'typing', () => filterField(page).fill(`aug || prompt == "it's"`))
      const left = await selectSomeWith(page, 'hiding a trial', () => hideRows(page, random, 1))

      await page.getByRole('button', { name: 'copy as command' }).click()
      const command = await page.evaluate(() => navigator.clipboard.readText())
      const run = `swath() { "$SWATH_BIN" "$@" --home "$0" --format csv --columns index; }; ${command}`
      const listed = execFileSync('sh', ['-c', run, home], { encoding: 'utf8' }).match(/\d+/g)
      assert.deepEqual(listed.map((index) => `types/${index}`).sort(), left, command)
    })

    test('gestures among the trials of two sweeps', async (t) => {
      const [page, random] = [await open(t, 'types,names?where=index<14'), seededRandom(seed)]
      const left = await selectSomeWith(page, 'hiding trials', () => hideRows(page, random, 4))
      assert.equal(left.length, trialCount - 4)
      for (const sx of ['sweep', 'aug', 'batch-size']) {
        await showView(page, { sx })
        const box = (width, height) => [1, 1, width / 2, height - 1]
        assert.ok((await selectWith(page, 'a box', () => dragInFigure(page, 'Scatter', box))).length > 0)
      }
    })

    test('the first summary for a filter is that of its trials', async (t) => {
      const page = await open(t, 'names')
      const winner = page.locator('.headline a')
      const overall = await winner.innerText()
      let release
      const isReleased = new Promise((resolve) => (release = resolve))
      await page.route(/\/answer\?.*where/, (route) => isReleased.then(() => route.continue()))
      for (const filter of [() => filterField(page).fill(`index != ${overall.split(' ')[1]}`), () => page.reload()]) {
        await filter()
        await page.locator('[aria-busy=true]', { hasText: 'Best configuration' }).waitFor()
        assert.equal(await winner.count(), 0)
        await page.waitForURL(/where=/)
      }
      release()
      await page.getByRole('heading', { name: `Best configuration among ${trialCount - 1} matching trials` }).waitFor()
      assert.notEqual(await winner.innerText(), overall)
    })

    test('Enter keeps a complete filter, and all views say if nothing matches', async (t) => {
      const page = await open(t, 'names')
      const field = filterField(page)
      await selectSomeWith(page, 'typing', () => field.pressSequentially('opt == "sgd"'))
      await field.press('Enter')
      assert.equal(await field.inputValue(), 'opt == "sgd"')

      await field.fill('loss < 0')
      await page.locator('.overview section', { hasText: 'Best configuration' }).getByText('No trial matches').waitFor()
      for (const title of ['Curves', 'norm']) await waitForFigureSvg(page, title, /No trial matches/)
    })

    test('a zoom and a drag at the same epoch survive a reload', async (t) => {
      const page = await open(t, 'names?stopped=same')
      const svg = await waitForFigureSvg(page, 'Parallel coordinates', /at epoch 2</)
      const axis = axisOf(svg, 'loss at epoch 2')
      const trials = await selectSomeWith(page, 'a drag', () => dragAlongAxis(page, axis, 0.6, 0.95))
      await waitForFigureSvg(page, 'Curves', />epoch</)
      await dragInFigure(page, 'Curves', () => [100, 50, 300, 250])
      await page.waitForURL(/zoom=/)
      await page.reload()
      await page.getByRole('button', { name: 'reset zoom' }).waitFor()
      assert.deepEqual((await readTrialTable(page)).trials, trials)
    })

    test('the CSV has the values at the same epoch beside the results', async (t) => {
      const page = await open(t, 'names?stopped=same')
      await waitForFigureSvg(page, 'Parallel coordinates', /at epoch 2</)
      const address = await page.getByRole('link', { name: 'CSV' }).evaluate((link) => link.href)
      const [header] = (await (await fetch(address)).text()).split('\n')
      assert.match(header, /best\.loss,loss\.at\(2\)/)
    })

    test('a new filter shows its first matches', async (t) => {
      const page = await open(t, 'types,names')
      const firstRow = page.locator('#trials tbody tr[aria-rowindex="2"]')
      await page.locator('#trials .table').evaluate((box) => box.scrollTo(0, box.scrollHeight))
      await firstRow.waitFor({ state: 'detached' })
      await filterField(page).fill('index > 1')
      await firstRow.waitFor()
    })

    test('an old address with positions of categories has a notice, and selects nothing', async (t) => {
      const page = await open(t, 'names?brush=opt:1:1')
      await page.getByRole('alert').filter({ hasText: 'is not applied' }).waitFor()
      assert.equal((await readTrialTable(page)).trials.length, trialCount)
    })
  })
}

async function hideRows(page, random, count) {
  // Scrolling would reuse the rows for other trials.
  const rows = (await page.locator('#trials tbody tr[aria-rowindex]').all()).slice(0, 10)
  for (const row of random.shuffle(rows).slice(0, count)) await row.locator('td:nth-child(2)').click()
  await page.getByRole('button', { name: 'Hide', exact: true }).click()
}
