// The page of a trial: its parameters, metrics, output, artifacts and attempts, and the reasons for its state.

import { useEffect, useRef, useState } from 'preact/hooks'
import {
  type Progress,
  type Row,
  type TrialDetails,
  get,
  isMeasured,
  isOver,
  mayChange,
  plainNumber,
  post,
  query,
  sweepPath,
} from './api'
import { bytes, duration, flat, number, since, value, when, whole } from './format'
import { called, factorOf, stepName, take } from './labels'
import { useLive } from './live'
import { Marks, Star } from './marks'
import { Machine, Metrics } from './metrics'
import { rest, usePaced } from './pace'
import { Ask, Page, Pairs, Problem, useClock } from './parts'
import { Rerun } from './rerun'
import { Files } from './pictures'
import { rooted } from './root'
import { State } from './table'
import { ModelDownload } from './winner'

interface Piece {
  attempt: number
  stream: string
  text: string
}

const mostOutput = 2_000_000 // characters that are kept in the page

export function TrialPage({ sweep, index }: { sweep: string; index: number }) {
  const [trial, setTrial] = useState<TrialDetails | null>(null)
  const [error, setError] = useState('')
  const [attempt, setAttempt] = useState(0)
  const [output, setOutput] = useState<Piece[]>([])
  const [stamp, setStamp] = useState(0)
  const load = () =>
    get<TrialDetails>(`${sweepPath(sweep)}/trials/${index}`).then(
      (t) => {
        take(t.labels, t.epochs)
        setTrial(t)
        setError('')
      },
      (e: Error) => setError(e.message),
    )
  const [moved, setMoved] = useState(0)
  const [owner, setOwner] = useState<string>()
  usePaced(() => load().then(() => setStamp((n) => n + 1)), [moved], 50, 'points')
  useEffect(() => setOutput([]), [sweep, index, attempt])
  const renewed = useRef(false) // whether the stream sends the output from its beginning
  const live = useLive('/api/events' + query({ sweep, log: `${sweep}/${index}`, attempt: attempt || undefined }), {
    hello: () => {
      renewed.current = true
    },
    again: () => setMoved((n) => n + 1),
    sweep: (data) => {
      const p = data as Progress
      rest(p.rest, p.ended)
      setOwner(p.sweep.by)
      const mine = [...p.running, ...(p.ended ?? [])].some((r) => r.index === index)
      if (mine || !p.ended || open.current) setMoved((n) => n + 1) // the page may have missed the message with its end
    },
    log: (data) => {
      const first = renewed.current
      renewed.current = false
      setOutput((old) => trimmed([...(first ? [] : old), data as Piece]))
    },
  })
  useClock()

  const t = trial?.trial
  const open = useRef(false) // whether the trial runs or waits, as far as the page knows
  open.current = t !== null && t !== undefined && !isOver(t.state)
  const path: [string, string][] = [
    [sweep, `/sweep/${encodeURIComponent(sweep)}`],
    [`trial ${index}`, `/sweep/${encodeURIComponent(sweep)}/${index}`],
  ]
  if (!trial)
    return (
      <Page path={path} live={live}>
        {error ? <Problem error={error} /> : <p class="empty">Loading…</p>}
      </Page>
    )
  const state = t?.state
  const objective = Object.keys(t?.best ?? {})[0]
  const over = state && isOver(state)
  const stopped = state === 'finished' && trial.class === 'stopped'
  const measured = trial.metrics.filter(isMeasured)
  const settings = trial.metrics.filter((m) => m.kind === 'setting')
  const marks = live.editable && mayChange()
  return (
    <Page
      path={path}
      live={live}
      actions={
        live.link === 'live' && mayChange() && state && !over ? (
          <Ask
            by={owner}
            title="Stop"
            action="Stop"
            text={
              state === 'running'
                ? `Trial ${index} stops now, and keeps the metrics that it has reported. The sweep keeps running.`
                : `Trial ${index} has not started yet, and will not start. The sweep keeps running.`
            }
            run={() => post(`${sweepPath(sweep)}/stop`, { indices: [index] }).then(load)}
          />
        ) : (
          over &&
          marks && (
            <Rerun
              sweep={sweep}
              title="Rerun"
              text={`Trial ${index} runs again with the same parameters. The new results replace the old ones.`}
              run={() => post(`${sweepPath(sweep)}/rerun`, { indices: [index] }).then(load)}
            />
          )
        )
      }
    >
      <section class="status">
        <h1>Trial {index}</h1>
        {t && <Star sweep={sweep} index={index} tags={t.tags ?? []} change={marks ? () => void load() : undefined} />}
        {stopped ? (
          <span class="state stopped">stopped early</span>
        ) : state ? (
          <State state={state} />
        ) : (
          <span class="quiet">not started</span>
        )}
        {t && t.duration_s > 0 && <span>{duration(t.duration_s)}</span>}
        {t?.worker && <span class="quiet">on {t.worker}</span>}
        {t && <code class="quiet">{t.trial}</code>}
        {stopped && !trial.error && <p class="about">{trial.attempts[0]?.message}</p>}
        {trial.error && (
          <p class={stopped ? 'about' : 'about bad'} title={trial.class}>
            {trial.error}
          </p>
        )}
        {t && <Marks sweep={sweep} trial={t} changed={marks ? load : undefined} />}
      </section>
      <div class="answer two">
        {t && (
          <section>
            <h2>Parameters</h2>
            <Pairs full list={flat(t.params).map(([k, v]) => [called(k), value(v)])} />
            {settings.length > 0 && (
              <p class="quiet">
                Printed settings: {settings.map((m) => `${m.name} ${number(plainNumber(m.last))}`).join(', ')}
              </p>
            )}
          </section>
        )}
        {t && measured.length > 0 && (
          <section>
            <h2>Results</h2>
            <Results
              last={Object.fromEntries(measured.map((m) => [m.name, m.last]))}
              best={t.best}
              atBest={trial.at_best ?? {}}
              objective={objective ?? ''}
            />
            <ModelDownload
              sweep={sweep}
              index={index}
              metric={Object.keys(t.best).length === 1 ? objective : undefined}
              stamp={`${stamp} ${state}`}
            />
          </section>
        )}
      </div>
      <Metrics
        sweep={sweep}
        metrics={measured.filter((m) => m.kind === 'curve').map((m) => m.name)}
        indices={[index]}
        stamp={stamp}
        first={6}
        objective={objective}
      />
      <Machine sweep={sweep} series={trial.machine} indices={[index]} stamp={stamp} />
      <Files sweep={sweep} index={index} stamp={stamp} />
      <Output
        pieces={output}
        attempts={trial.attempts.length}
        attempt={attempt}
        choose={setAttempt}
        href={`${sweepPath(sweep)}/log/${index}${query({ attempt: attempt || undefined })}`}
      />
      {trial.command && (
        <section>
          <header class="head">
            <h2>Command line</h2>
            <button class="quiet" onClick={() => void navigator.clipboard.writeText(trial.command!)}>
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
                    <td>{a.started ? when(a.started) : '–'}</td>
                    <td>{a.started ? duration(since(a.started, a.ended)) : '–'}</td>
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
          {trial.explained.map((s, i) => (
            <li key={i}>{s}</li>
          ))}
        </ul>
        {trial.checkpoints.length > 0 && (
          <p class="quiet">
            Checkpoints: {trial.checkpoints.map((k) => `${stepName()} ${whole(k.step)} (${bytes(k.size)})`).join(', ')}
          </p>
        )}
      </section>
      {error && <Problem error={error} />}
    </Page>
  )
}

// Results lists the last value of each metric, its best value if that is another one, and its value where the objective was best.
function Results({
  last,
  best,
  atBest,
  objective,
}: {
  last: Row['metrics']
  best: Row['best']
  atBest: Row['best']
  objective: string
}) {
  const names = Object.keys(last)
  const columns = [
    { name: 'last', of: last },
    { name: 'best', of: Object.fromEntries(Object.entries(best).filter(([k, v]) => v !== last[k])) },
    { name: `at the best ${called(objective)}`, of: atBest },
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
                {called(m)}
              </th>
              {columns.map((c) => (
                <td key={c.name}>{m in c.of ? number(plainNumber(c.of[m]) * factorOf(m)) : ''}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

// trimmed drops the beginning of an output that is too long for a page. A link leads to the whole output.
function trimmed(pieces: Piece[]): Piece[] {
  let size = pieces.reduce((n, p) => n + p.text.length, 0)
  let from = 0
  while (size > mostOutput && from < pieces.length - 1) size -= pieces[from++]!.text.length
  return pieces.slice(from)
}

function Output({
  pieces,
  attempts,
  attempt,
  choose,
  href,
}: {
  pieces: Piece[]
  attempts: number
  attempt: number
  choose(n: number): void
  href: string
}) {
  const box = useRef<HTMLPreElement>(null)
  const stay = useRef(true)
  useEffect(() => {
    if (stay.current && box.current) box.current.scrollTop = box.current.scrollHeight
  }, [pieces])
  return (
    <section>
      <header class="head">
        <h2>Output</h2>
        <div class="controls">
          {attempts > 1 && (
            <label class="select">
              <span>attempt</span>
              <select value={attempt} onChange={(e) => choose(Number(e.currentTarget.value))}>
                <option value={0}>latest</option>
                {Array.from({ length: attempts - 1 }, (_, i) => (
                  <option key={i} value={attempts - 1 - i}>
                    {attempts - 1 - i}
                  </option>
                ))}
              </select>
            </label>
          )}
          <a href={rooted(href)}>Download</a>
        </div>
      </header>
      {pieces.length === 0 ? (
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
          {pieces.map((p, i) =>
            p.stream === 'stderr' ? (
              <span key={i} class="stderr">
                {plainText(p.text)}
              </span>
            ) : (
              <span key={i}>{plainText(p.text)}</span>
            ),
          )}
        </pre>
      )}
      {pieces.length > 0 && pieces.some((p) => p.stream === 'stderr') && (
        <p class="note">Standard error is shown in a different color.</p>
      )}
    </section>
  )
}

// plainText removes the color codes of a terminal, and all states of a progress bar but the last.
function plainText(text: string): string {
  return text
    .replace(/\x1b\[[0-9;?]*[ -/]*[@-~]/g, '')
    .replace(/\r\n/g, '\n')
    .replace(/[^\n]*\r(?!$)/g, '')
}
