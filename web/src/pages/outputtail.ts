// The end of a stream of output, as a terminal would show it. It does not depend on how the stream was split into
// chunks, so a page that has followed a trial shows the same text as a new one.

export interface OutputTail {
  omittedLines: number
  lines: string[] // complete lines, each with its newline
  unfinished: string // the last line, which the next chunk may continue or overwrite
}

export const emptyTail: OutputTail = { omittedLines: 0, lines: [], unfinished: '' }

const maxLength = 1_000_000 // characters of a stream that are kept in the page

const escapeCharacter = '\x1b'
const ansiSequence = new RegExp(`${escapeCharacter}\\[[0-9;?]*[ -/]*[@-~]`, 'g')
const incompleteAnsiSequence = new RegExp(`${escapeCharacter}(\\[[0-9;?]*[ -/]*)?$`)

// statesOf returns the texts that overwrite each other in a line, such as the states of a progress bar.
const statesOf = (line: string): string[] => line.split('\r').filter(Boolean)

const finalState = (line: string): string => statesOf(line).at(-1) ?? ''

export function appendOutput(tail: OutputTail, chunk: string): OutputTail {
  const added = (tail.unfinished + chunk).replace(ansiSequence, '').split('\n')
  const last = added.pop()!
  const lines = [...tail.lines, ...added.map((line) => finalState(line) + '\n')]
  let from = lines.length
  for (let room = maxLength; from > 0 && lines[from - 1]!.length <= room; from--) room -= lines[from - 1]!.length
  // Two states stay, because the last one may turn out to be only a color code.
  const unfinished = statesOf(last).slice(-2).join('\r') + (last.endsWith('\r') ? '\r' : '')
  return { omittedLines: tail.omittedLines + from, lines: lines.slice(from), unfinished: unfinished.slice(-maxLength) }
}

export const isCut = (tail: OutputTail): boolean => tail.omittedLines > 0 || tail.unfinished.length === maxLength

const linesPerBlock = 200

// textBlocks divides the text into numbered blocks. New output changes only the first and the last, so that the browser
// need not lay out the others again.
export function textBlocks({ omittedLines, lines, unfinished }: OutputTail): [number: number, text: string][] {
  const blocks = new Map<number, string>()
  for (const [i, line] of [...lines, finalState(unfinished.replace(incompleteAnsiSequence, ''))].entries()) {
    const number = Math.floor((omittedLines + i) / linesPerBlock)
    if (line) blocks.set(number, (blocks.get(number) ?? '') + line)
  }
  return [...blocks]
}
