// Images by epoch, and the files of a worker that has its own home directory.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { launchBrowser, makeTempDir, newContext, region, runSwath, startSwath } from './harness.mjs'

// Trial 0 is the best, and has no image of the first epoch.
const script = String.raw`export "$@"
for epoch in 1 2 3; do
  echo "epoch=$epoch swd=0.$x$((9 - epoch))"
  [ "$x$epoch" = 11 ] || echo "<svg xmlns='http://www.w3.org/2000/svg' width='64' height='64'><circle r='$x$epoch'/></svg>" \
    >"$SWATH_ARTIFACT_DIR/sample-epoch-$epoch.svg"
done
echo "weights of x=$x" >"$SWATH_CHECKPOINT_DIR/model.pt"
echo '{"checkpoint": "model.pt", "step": 3}' >>"$SWATH_REPORT"
`

let browser
before(async () => {
  browser = await launchBrowser()
})
after(() => browser?.close())

// runOnRemoteWorker runs the sweep on a worker that has joined with a token, and returns a new page.
async function runOnRemoteWorker(t, coordinatorFlags, viewport) {
  const dir = makeTempDir()
  const home = ['--home', join(dir, 'home')]
  const coordinator = startSwath([
    'coordinator',
    ...home,
    '--listen',
    '0.0.0.0:0',
    '--http',
    '127.0.0.1:0',
    ...coordinatorFlags,
  ])
  t.after(() => coordinator.stop())
  const baseURL = await coordinator.waitForOutput(/dashboard: (http:\S+)\s/)
  const token = runSwath(['token', 'create', '--role', 'worker', ...home]).match(/:\d+\/\S+/)[0]
  const worker = startSwath(['worker', '--name', 'far', '--home', makeTempDir(), '--join', `127.0.0.1${token}`])
  t.after(() => worker.stop())
  writeFileSync(join(dir, 'train.sh'), script)
  writeFileSync(
    join(dir, 'gan.yaml'),
    `name: gan\nmethod: grid\nmetric: {name: swd, goal: minimize}\ncommand: [sh, train.sh, "\${args_no_hyphens}"]\nparameters: {x: {values: [1, 2]}}\n`,
  )
  runSwath(['submit', 'gan.yaml', ...home], {}, dir)
  runSwath(['watch', 'gan', ...home])
  const context = await newContext(browser, { baseURL, viewport })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  return context.newPage()
}

test('the model and the images of a remote worker are shown, each image with the score at its epoch', async (t) => {
  const page = await runOnRemoteWorker(t, [], { width: 360, height: 740 })
  await page.goto('/sweep/gan/0')
  const [model] = await Promise.all([page.waitForEvent('download'), page.getByText('Download model').click()])
  assert.match(readFileSync(await model.path(), 'utf8'), /weights of x=1/)
  await region(page, 'Artifacts')
    .getByRole('listitem')
    .filter({ hasText: /epoch 2.*swd 0\.17/ })
    .waitFor()

  await page.goto('/sweep/gan')
  await region(page, 'Images').getByText('swd 0.26 at epoch 3').waitFor()
  await page.getByRole('button', { name: 'enlarge sample-epoch-3.svg of trial 0' }).click()
  const dialog = page.getByRole('dialog', { name: 'Trial 0' })
  await dialog.locator('img').evaluate((image) => image.decode())
  const slider = dialog.getByRole('slider')
  const place = await slider.boundingBox()
  await slider.press('ArrowLeft')
  for (const part of [dialog.getByRole('heading'), dialog.getByText('swd 0.17 at epoch 2'), dialog.locator('img')]) {
    const { x, width, height } = await part.boundingBox()
    assert.ok(x >= 0 && x + width <= 360 && width > 30 && height > 10, `${part} is cut off`)
  }
  await slider.press('ArrowLeft')
  await dialog.getByText('This trial has no image').waitFor()
  assert.deepEqual(await slider.boundingBox(), place)
  await dialog.getByRole('button', { name: 'next image' }).click()
  await page.getByRole('dialog', { name: 'Trial 1' }).getByText('swd 0.28 at epoch 1').waitFor()
})

test('pages say why a model and images are only on a remote worker', async (t) => {
  const page = await runOnRemoteWorker(t, ['--artifact-quota', '0', '--checkpoint-quota', '1'])
  for (const [path, name] of [
    ['/sweep/gan/0', 'Artifacts'],
    ['/sweep/gan', 'Images'],
  ]) {
    await page.goto(path)
    await region(page, name).getByText('only on worker far').first().waitFor()
    await region(page, name).getByText('--artifact-quota').waitFor()
    assert.equal(await region(page, name).locator('img').count(), 0)
    await page.locator('.model', { hasText: /not uploaded.*far.*quota/ }).waitFor()
    assert.equal(await page.getByText('Download model').count(), 0)
  }
})
