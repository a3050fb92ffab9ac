// The output of a trial. The coordinator does not record the order between standard output and standard error, so each
// has its own box.

import { useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { queryString, sweepApiPath } from '../api/paths'
import { type TrialDetails, hasEnded } from '../api/trials'
import { withUrlPrefix } from '../api/urlprefix'
import { ErrorMessage } from '../ui/components'
import { Select } from '../ui/controls'
import { type OutputTail, appendOutput, emptyTail, isCut, textBlocks } from './outputtail'

export interface LogEvent {
  stream: 'stdout' | 'stderr'
  text: string
  begins?: boolean // whether the stream's earlier text is out of date
}

export interface Output {
  stdout: OutputTail
  stderr: OutputTail
  error?: string
}

export const noOutput: Output = { stdout: emptyTail, stderr: emptyTail }

export const withLogEvent = ({ stdout, stderr }: Output, { stream, text, begins }: LogEvent): Output => ({
  stdout,
  stderr,
  [stream]: appendOutput(begins ? emptyTail : { stdout, stderr }[stream], text),
})

export function TrialOutput({
  sweep,
  index,
  details: { trial, attempts },
  output,
  attempt,
  onAttemptChange,
}: {
  sweep: string
  index: number
  details: TrialDetails
  output: Output
  attempt: string // empty for the latest
  onAttemptChange(attempt: string): void
}) {
  const href = withUrlPrefix(`${sweepApiPath(sweep)}/log/${index}${queryString({ attempt })}`)
  const [latest, ...earlier] = attempts
  const ended = trial && hasEnded(trial.state)
  const stdout = useMemo(() => textBlocks(output.stdout), [output.stdout])
  const stderr = useMemo(() => textBlocks(output.stderr), [output.stderr])
  return (
    <section>
      <header class="head">
        <h2>Output</h2>
        <div class="controls">
          {earlier.length > 0 && (
            <Select
              label="attempt"
              value={attempt}
              options={[['', 'latest'], ...earlier.map((a): [string, string] => [`${a.attempt}`, `${a.attempt}`])]}
              onChange={onAttemptChange}
            />
          )}
          {trial && (
            <a href={href} download={`${sweep}-${index}.log`}>
              Download
            </a>
          )}
        </div>
      </header>
      {!attempt && !ended && latest?.ended && (
        <p class="note">This is the output of attempt {latest.attempt}. The next attempt has not started.</p>
      )}
      {output.error ? (
        <ErrorMessage error={output.error} />
      ) : (
        stdout.length + stderr.length === 0 &&
        !isCut(output.stdout) &&
        !isCut(output.stderr) && <p class="empty">No output{ended || attempt ? '' : ' yet'}.</p>
      )}
      {isCut(output.stdout) && <CutNotice href={href} />}
      {stdout.length > 0 && <OutputBox label="Standard output" class="output" blocks={stdout} />}
      {(stderr.length > 0 || isCut(output.stderr)) && <h3>Standard error</h3>}
      {isCut(output.stderr) && <CutNotice href={href} />}
      {stderr.length > 0 && <OutputBox label="Standard error" class="output stderr" blocks={stderr} />}
    </section>
  )
}

const CutNotice = ({ href }: { href: string }) => (
  <p class="note">
    This output is too long for the page, so its beginning is not shown. <a href={href}>Show the whole output</a>
  </p>
)

// OutputBox keeps the end in view, unless the user has scrolled up.
function OutputBox(p: { label: string; class: string; blocks: [number, string][] }) {
  const boxRef = useRef<HTMLPreElement>(null)
  const isAtEndRef = useRef(true)
  useLayoutEffect(() => {
    if (isAtEndRef.current && boxRef.current) boxRef.current.scrollTop = boxRef.current.scrollHeight
  }, [p.blocks])
  return (
    <pre
      class={p.class}
      ref={boxRef}
      tabIndex={0}
      aria-label={p.label}
      onScroll={({ currentTarget: b }) => {
        isAtEndRef.current = b.scrollHeight - b.scrollTop - b.clientHeight < 30
      }}
    >
      {p.blocks.map(([number, text]) => (
        <span key={number}>{text}</span>
      ))}
    </pre>
  )
}
