// What the page of a trial makes of its output. esbuild bundles it with these tests: see .ci/web.sh.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { appendOutput, emptyTail, isCut, textBlocks } from '../src/pages/outputtail'

const tailOf = (chunks) => chunks.reduce(appendOutput, emptyTail)
const textOf = (tail) =>
  textBlocks(tail)
    .map(([, text]) => text)
    .join('')

test('a progress bar is one line, wherever the chunks end', () => {
  const output = 'a\r\n\r10%\r\x1b[32m50%\x1b[0m\r100%\r\x1b[K\n\nb\r\r\n1/3\r2/3\r'
  assert.equal(textOf(tailOf([output])), 'a\n100%\n\nb\n2/3')
  for (let end = 0; end <= output.length; end++) {
    const printed = output.slice(0, end)
    const want = textOf(tailOf([printed]))
    assert.ok(!want.includes('\x1b'), want)
    assert.equal(textOf(tailOf([...printed])), want)
    for (let i = 0; i < end; i++) assert.equal(textOf(tailOf([printed.slice(0, i), printed.slice(i)])), want)
  }
})

test('a long output is cut at the same line, wherever the chunks end', () => {
  const output = Array.from({ length: 120_000 }, (_, i) => `this is line ${i}\n`).join('')
  const whole = tailOf([output])
  assert.ok(isCut(whole))
  assert.match(textOf(whole), /^this is line \d+\n[^]*line 119999\n$/)
  assert.deepEqual(textBlocks(tailOf(output.match(/[^]{1,70001}/g))), textBlocks(whole))
})

test('only text that is missing counts as cut', () => {
  assert.ok(!isCut(tailOf(['start\n', 'a bar\r'.repeat(500_000)])))
  assert.ok(isCut(tailOf(['.'.repeat(2_000_000)])))
  assert.ok(isCut(tailOf(['.'.repeat(2_000_000), '\n'])))
})
