// The page of a trial: its parameters, metrics, output, artifacts and attempts, and the reasons for its state.

import { useEffect, useRef, useState } from 'preact/hooks'
import { type ProgressUpdate, useEventStream } from '../api/events'
import { queryString, sweepApiPath } from '../api/paths'
import { getJsonWhenOnline, postAndDispatchChanged, userMayChangeSweepOf } from '../api/requests'
import { delayBackgroundRequests, useThrottledRequest } from '../api/throttle'
import { type TrialDetails, type TrialRow, hasEnded, isMeasured, parseNumberOrNaN } from '../api/trials'
import { withUrlPrefix } from '../api/urlprefix'
import { checkpointStep, displayFactorOf, labelOf, setLabels } from '../trials/labels'
import { ErrorMessage, NameValueList, TrialStateBadge, useRerenderOnInterval } from '../ui/components'
import { ConfirmButton } from '../ui/confirm'
import { copyText } from '../ui/copy'
import {
  flattenParameters,
  formatBytes,
  formatDuration,
  formatNumber,
  formatParameterValue,
  formatTimestamp,
  secondsSince,
} from '../ui/format'
import { Page } from '../ui/page'
import { RerunButton } from '../ui/rerun'
import { StarButton, TagsAndNoteForm } from '../ui/tags'
import { SweepOwner } from '../ui/users'
import { TrialArtifacts } from '../views/artifacts'
import { MetricCharts, SystemUsageCharts } from '../views/metrics'
import { ModelDownload } from '../views/winner'

interface OutputChunk {
  attempt: number
  stream: string
  text: string
}

const maxOutputLength = 2_000_000 // characters that are kept in the page

export function TrialPage({ sweep, index }: { sweep: string; index: number }) {
  const [trial, setTrial] = useState<TrialDetails | null>(null)
  const [error, setError] = useState('')
  const [attempt, setAttempt] = useState(0)
  const [output, setOutput] = useState<OutputChunk[]>([])
  const [reloadKey, setReloadKey] = useState(0)
  const load = () =>
    getJsonWhenOnline<TrialDetails>(`${sweepApiPath(sweep)}/trials/${index}`).then(
      (t) => {
        setLabels(t.labels, [t])
        setTrial(t)
        setError('')
      },
      (e: Error) => setError(e.message),
    )
  const [changeCount, setChangeCount] = useState(0)
  const [owner, setOwner] = useState<string>()
  useThrottledRequest(() => load().then(() => setReloadKey((n) => n + 1)), [changeCount], 50, 'points')
  useEffect(() => setOutput([]), [sweep, index, attempt])
  const renewed = useRef(false) // whether the stream sends the output from its beginning
  const connection = useEventStream(
    '/api/events' + queryString({ sweep, log: `${sweep}/${index}`, attempt: attempt || undefined }),
    {
      hello: () => {
        renewed.current = true
      },
      again: () => setChangeCount((n) => n + 1),
      sweep: (data) => {
        const p = data as ProgressUpdate
        delayBackgroundRequests(p.rest, p.ended)
        setOwner(p.sweep.by)
        const mine = [...p.running, ...(p.ended ?? [])].some((r) => r.index === index)
        // The page may have missed the message with its end.
        if (mine || !p.ended || open.current) setChangeCount((n) => n + 1)
      },
      log: (data) => {
        const first = renewed.current
        renewed.current = false
        setOutput((old) => trimOldestOutput([...(first ? [] : old), data as OutputChunk]))
      },
    },
  )
  useRerenderOnInterval()

  const t = trial?.trial
  const open = useRef(false) // whether the trial runs or waits, as far as the page knows
  open.current = t !== null && t !== undefined && !hasEnded(t.state)
  const path: [string, string][] = [
    [sweep, `/sweep/${encodeURIComponent(sweep)}`],
    [`trial ${index}`, `/sweep/${encodeURIComponent(sweep)}/${index}`],
  ]
  if (!trial)
    return (
      <Page breadcrumbs={path} connection={connection}>
        {error ? <ErrorMessage error={error} /> : <p class="empty">Loading…</p>}
      </Page>
    )
  const state = t?.state
  const objective = Object.keys(t?.best ?? {})[0]
  const ended = state && hasEnded(state)
  const stopped = state === 'finished' && trial.class === 'stopped'
  const measured = trial.metrics.filter(isMeasured)
  const settings = trial.metrics.filter((m) => m.kind === 'setting')
  const editable = connection.editable && userMayChangeSweepOf(owner)
  return (
    <Page
      breadcrumbs={path}
      connection={connection}
      actions={
        connection.state === 'live' && userMayChangeSweepOf(owner) && state && !ended ? (
          <ConfirmButton
            owner={owner}
            title="Stop"
            action="Stop"
            text={
              state === 'running'
                ? `Trial ${index} stops now, and keeps the metrics that it has reported. The sweep keeps running.`
                : `Trial ${index} has not started yet, and will not start. The sweep keeps running.`
            }
            run={() => postAndDispatchChanged(`${sweepApiPath(sweep)}/stop`, { indices: [index] }).then(load)}
          />
        ) : (
          ended &&
          editable && (
            <RerunButton
              sweep={sweep}
              title="Rerun"
              text={`Trial ${index} runs again with the same parameters. The new results replace the old ones.`}
              run={() => postAndDispatchChanged(`${sweepApiPath(sweep)}/rerun`, { indices: [index] }).then(load)}
            />
          )
        )
      }
    >
      <section class="status">
        <h1>Trial {index}</h1>
        {t && (
          <StarButton
            sweep={sweep}
            index={index}
            tags={t.tags ?? []}
            onChange={editable ? () => void load() : undefined}
          />
        )}
        {stopped ? (
          <span class="state stopped">stopped early</span>
        ) : state ? (
          <TrialStateBadge state={state} />
        ) : (
          <span class="quiet">not started</span>
        )}
        {t && t.duration_s > 0 && <span>{formatDuration(t.duration_s)}</span>}
        <SweepOwner owner={owner} />
        {t?.worker && <span class="quiet">on {t.worker}</span>}
        {t && <code class="quiet">{t.trial}</code>}
        {stopped && !trial.error && <p class="about">{trial.attempts[0]?.message}</p>}
        {trial.error && (
          <p class={stopped ? 'about' : 'about bad'} title={trial.class}>
            {trial.error}
          </p>
        )}
        {t && <TagsAndNoteForm sweep={sweep} trial={t} onSaved={editable ? load : undefined} />}
      </section>
      <div class="answer two">
        {t && (
          <section>
            <h2>Parameters</h2>
            <NameValueList
              untruncated
              list={flattenParameters(t.params).map(([k, v]) => [labelOf(k), formatParameterValue(v)])}
            />
            {settings.length > 0 && (
              <p class="quiet">
                Printed settings:{' '}
                {settings.map((m) => `${m.name} ${formatNumber(parseNumberOrNaN(m.last))}`).join(', ')}
              </p>
            )}
          </section>
        )}
        {t && measured.length > 0 && (
          <section>
            <h2>Results</h2>
            <TrialResultsTable
              last={Object.fromEntries(measured.map((m) => [m.name, m.last]))}
              best={t.best}
              atBest={trial.at_best ?? {}}
              objective={objective ?? ''}
            />
            <ModelDownload
              sweep={sweep}
              index={index}
              metric={Object.keys(t.best).length === 1 ? objective : undefined}
              reloadKey={`${reloadKey} ${state}`}
            />
          </section>
        )}
      </div>
      <MetricCharts
        sweep={sweep}
        metrics={measured.filter((m) => m.kind === 'curve').map((m) => m.name)}
        indices={[index]}
        reloadKey={reloadKey}
        initialCount={6}
      />
      <SystemUsageCharts sweep={sweep} series={trial.machine} indices={[index]} reloadKey={reloadKey} />
      <TrialArtifacts sweep={sweep} index={index} reloadKey={reloadKey} />
      <TrialOutput
        chunks={output}
        attempts={trial.attempts.length}
        attempt={attempt}
        onAttemptChange={setAttempt}
        href={`${sweepApiPath(sweep)}/log/${index}${queryString({ attempt: attempt || undefined })}`}
      />
      {trial.command && (
        <section>
          <header class="head">
            <h2>Command line</h2>
            <button class="quiet" onClick={() => copyText(trial.command!)}>
              copy
            </button>
          </header>
          <pre>{trial.command}</pre>
        </section>
      )}
      <section>
        <h2>Attempts</h2>
        {trial.attempts.length > 0 && (
          <div class="scroll">
            <table class="list">
              <thead>
                <tr>
                  <th>attempt</th>
                  <th>worker</th>
                  <th>started</th>
                  <th>time</th>
                  <th>result</th>
                </tr>
              </thead>
              <tbody>
                {trial.attempts.map((a) => (
                  <tr key={a.attempt}>
                    <td>{a.attempt}</td>
                    <td>{a.worker}</td>
                    <td>{a.started ? formatTimestamp(a.started) : '–'}</td>
                    <td>{a.started ? formatDuration(secondsSince(a.started, a.ended)) : '–'}</td>
                    <td title={a.message}>
                      {!a.ended
                        ? 'running'
                        : stopped && a === trial.attempts[0]
                          ? 'stopped early'
                          : a.message || a.class}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        )}
        <h3>History</h3>
        <ul class="plain">
          {withoutRepetitions(trial.explained).map((s, i) => (
            <li key={i}>{s}</li>
          ))}
        </ul>
        {trial.checkpoints.length > 0 && (
          <p class="quiet">
            Checkpoints: {trial.checkpoints.map((k) => `${checkpointStep(k.step)} (${formatBytes(k.size)})`).join(', ')}
          </p>
        )}
      </section>
      {error && <ErrorMessage error={error} />}
    </Page>
  )
}

// withoutRepetitions drops the lines of a trial's explanation that the page shows elsewhere: its attempts, and its
// latest command. What several attempts ran differently stays under their numbers.
function withoutRepetitions(lines: string[]): string[] {
  const latestCommand = lines.findIndex((line) => line.startsWith('  command: '))
  const hasSeveralRuns = lines.filter((line) => line.startsWith('  command: ')).length > 1
  return lines.flatMap((line, i) => {
    const attempt = /^attempt \d+/.exec(line)?.[0]
    const isQueued = line.includes(': queued for a slot') // the table does not say so
    if (attempt && !isQueued) return hasSeveralRuns && lines[i + 1]?.startsWith('  ') ? [`${attempt}:`] : []
    const isPlainEnd = /^it finished on worker \S+( \(attempt \d+\))?$/.test(line)
    return i === latestCommand || isPlainEnd || (line === '  ran the same' && !hasSeveralRuns) ? [] : [line]
  })
}

// TrialResultsTable lists the last value of each metric, its best value if that is another one, and its value where the
// objective was best.
function TrialResultsTable({
  last,
  best,
  atBest,
  objective,
}: {
  last: TrialRow['metrics']
  best: TrialRow['best']
  atBest: TrialRow['best']
  objective: string
}) {
  const names = Object.keys(last)
  const columns = [
    { name: 'last', of: last },
    { name: 'best', of: Object.fromEntries(Object.entries(best).filter(([k, v]) => v !== last[k])) },
    { name: `at the best ${labelOf(objective)}`, of: atBest },
  ].filter((c) => Object.keys(c.of).length > 0)
  return (
    <div class="scroll">
      <table class="list results">
        <thead>
          <tr>
            <th />
            {columns.map((c) => (
              <th key={c.name} scope="col">
                {c.name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {names.map((m) => (
            <tr key={m}>
              <th scope="row" title={m}>
                {labelOf(m)}
              </th>
              {columns.map((c) => (
                <td key={c.name}>{m in c.of ? formatNumber(parseNumberOrNaN(c.of[m]) * displayFactorOf(m)) : ''}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

// trimOldestOutput drops the beginning of an output that is too long for a page. A link leads to the whole output.
function trimOldestOutput(chunks: OutputChunk[]): OutputChunk[] {
  let size = chunks.reduce((n, p) => n + p.text.length, 0)
  let from = 0
  while (size > maxOutputLength && from < chunks.length - 1) size -= chunks[from++]!.text.length
  return chunks.slice(from)
}

function TrialOutput({
  chunks,
  attempts,
  attempt,
  onAttemptChange,
  href,
}: {
  chunks: OutputChunk[]
  attempts: number
  attempt: number
  onAttemptChange(attempt: number): void
  href: string
}) {
  const box = useRef<HTMLPreElement>(null)
  const stay = useRef(true)
  useEffect(() => {
    if (stay.current && box.current) box.current.scrollTop = box.current.scrollHeight
  }, [chunks])
  return (
    <section>
      <header class="head">
        <h2>Output</h2>
        <div class="controls">
          {attempts > 1 && (
            <label class="select">
              <span>attempt</span>
              <select value={attempt} onChange={(e) => onAttemptChange(Number(e.currentTarget.value))}>
                <option value={0}>latest</option>
                {Array.from({ length: attempts - 1 }, (_, i) => (
                  <option key={i} value={attempts - 1 - i}>
                    {attempts - 1 - i}
                  </option>
                ))}
              </select>
            </label>
          )}
          <a href={withUrlPrefix(href)}>Download</a>
        </div>
      </header>
      {chunks.length === 0 ? (
        <p class="empty">No output{attempts ? '' : ' yet'}.</p>
      ) : (
        <pre
          class="output"
          ref={box}
          tabIndex={0}
          aria-label="Output"
          onScroll={(e) => {
            const b = e.currentTarget
            stay.current = b.scrollHeight - b.scrollTop - b.clientHeight < 30
          }}
        >
          {chunks.map((p, i) =>
            p.stream === 'stderr' ? (
              <span key={i} class="stderr">
                {stripAnsiAndOverwrittenText(p.text)}
              </span>
            ) : (
              <span key={i}>{stripAnsiAndOverwrittenText(p.text)}</span>
            ),
          )}
        </pre>
      )}
      {chunks.some((p) => p.stream === 'stderr') && <p class="note">Standard error is shown in a different color.</p>}
    </section>
  )
}

const escapeCharacter = '\x1b'
const ansiSequence = new RegExp(`${escapeCharacter}\\[[0-9;?]*[ -/]*[@-~]`, 'g')

// stripAnsiAndOverwrittenText removes the color codes of a terminal, and all states of a progress bar but the last.
function stripAnsiAndOverwrittenText(text: string): string {
  return text
    .replace(ansiSequence, '')
    .replace(/\r\n/g, '\n')
    .replace(/[^\n]*\r(?!$)/g, '')
}
