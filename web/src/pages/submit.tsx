// The page for a new sweep: paste or drop a file, see its plan and its errors, and submit it.

import { useEffect, useRef, useState } from 'preact/hooks'
import { useEventStream } from '../api/events'
import { useFetchedJson } from '../api/hooks'
import { postAndDispatchChanged, userMaySubmit } from '../api/requests'
import { type Home, type Plan, type Sweep, type SweepFileProblem } from '../api/sweeps'
import { ErrorMessage, NameValueList } from '../ui/components'
import { flattenParameters, formatCount, formatParameterValue, formatWithCommas } from '../ui/format'
import { Page } from '../ui/page'
import { type Controls, PageControls, TextWithCode } from '../ui/textwithcode'
import { navigate } from '../ui/url'

const example = `program: train.py
method: grid
metric: {name: val_acc, goal: maximize}
parameters:
  lr: {values: [0.1, 0.01, 0.001]}
  width: {values: [64, 128]}
`

// The dashboard cannot skip the checks, so its messages name the whole command.
const controls: Controls = { '--name': 'the field “Name”', '--no-check': '`swath submit FILE --no-check`' }

const draftKeys = ['sweep', 'sweep file', 'sweep name', 'sweep directory'] as const

// useDraftField is like useState for input that outlasts a reload.
function useDraftField(
  key: (typeof draftKeys)[number],
  defaultValue: string,
): [value: string, setValue: (value: string) => void] {
  const [value, setValue] = useState(sessionStorage.getItem(key))
  const store = (next: string) => {
    setValue(next)
    sessionStorage.setItem(key, next)
  }
  return [value ?? defaultValue, store]
}

export function SubmitPage() {
  const connection = useEventStream('/api/events?quiet=true', {})
  const home = useFetchedJson<Home>('/api/home', '')
  const [source, setSource] = useDraftField('sweep', '')
  const [file, setFile] = useDraftField('sweep file', 'sweep.yaml')
  const [name, setName] = useDraftField('sweep name', '')
  const [dir, setDir] = useDraftField('sweep directory', home?.work_dir ?? '')
  const [plan, setPlan] = useState<Plan | null>(null)
  const [error, setError] = useState('')
  const [busy, setBusy] = useState(false)
  const [draggingOver, setDraggingOver] = useState(false)
  const area = useRef<HTMLTextAreaElement>(null)

  useEffect(() => {
    if (!source.trim()) {
      setPlan(null)
      return
    }
    let stale = false
    const timer = setTimeout(() => {
      postAndDispatchChanged<Plan>('/api/plan', { source, file, work_dir: dir }).then(
        (p) => {
          if (!stale) {
            setPlan(p)
            setError('')
          }
        },
        (e: Error) => stale || setError(e.message),
      )
    }, 250)
    return () => {
      stale = true
      clearTimeout(timer)
    }
  }, [source, file, dir])

  const loadFile = async (f: File | undefined) => {
    if (!f) return
    setFile(f.name)
    setSource(await f.text())
  }
  const submit = async () => {
    setBusy(true)
    setError('')
    try {
      const s = await postAndDispatchChanged<Sweep>('/api/sweeps', { source, file, name, work_dir: dir })
      for (const key of draftKeys) sessionStorage.removeItem(key)
      navigate(`/sweep/${encodeURIComponent(s.name)}`)
    } catch (e) {
      setError((e as Error).message)
    }
    setBusy(false)
  }
  const selectInEditor = (problem: SweepFileProblem) => {
    const lines = source.split('\n')
    const from = lines.slice(0, problem.line - 1).reduce((n, l) => n + l.length + 1, 0)
    area.current?.focus()
    area.current?.setSelectionRange(from + problem.column - 1, from + (lines[problem.line - 1]?.length ?? 0))
  }
  const isValid = plan && plan.mistakes.length === 0
  if (!userMaySubmit())
    return (
      <Page breadcrumbs={[['new sweep', '/new']]} connection={connection}>
        <p class="empty">You are logged in as a viewer. To submit a sweep, ask an admin for the role researcher.</p>
      </Page>
    )
  return (
    <Page breadcrumbs={[['new sweep', '/new']]} connection={connection}>
      <div class="submit">
        <section>
          <header class="head">
            <h1>New sweep</h1>
            <label class="button">
              Choose a file
              <input type="file" accept=".yaml,.yml" onChange={(e) => void loadFile(e.currentTarget.files?.[0])} />
            </label>
          </header>
          <textarea
            ref={area}
            class={draggingOver ? 'over' : ''}
            spellcheck={false}
            aria-label="Sweep file"
            placeholder={`Paste a sweep file or drop one here. For example:\n\n${example}`}
            value={source}
            onInput={(e) => setSource(e.currentTarget.value)}
            onDragOver={(e) => {
              e.preventDefault()
              setDraggingOver(true)
            }}
            onDragLeave={() => setDraggingOver(false)}
            onDrop={(e) => {
              e.preventDefault()
              setDraggingOver(false)
              void loadFile(e.dataTransfer?.files[0])
            }}
          />
          <div class="fields">
            <label>
              <span>Name</span>
              <input
                type="text"
                value={name}
                placeholder={plan?.name || 'as in the file'}
                onInput={(e) => setName(e.currentTarget.value)}
              />
            </label>
            <label>
              <span>Working directory</span>
              <input type="text" value={dir} onInput={(e) => setDir(e.currentTarget.value)} />
            </label>
          </div>
        </section>
        <PageControls.Provider value={controls}>
          <section aria-live="polite">
            <h2>Plan</h2>
            {!plan && !error && <p class="quiet">The plan appears here as you type. Nothing runs before you submit.</p>}
            {error && <ErrorMessage error={error} />}
            {plan?.mistakes.map((problem, i) => (
              <ProblemMessage key={i} problem={problem} onLocate={selectInEditor} />
            ))}
            {plan?.warnings.map((problem, i) => (
              <ProblemMessage key={i} problem={problem} onLocate={selectInEditor} warning />
            ))}
            {isValid && (
              <>
                <p class="headline">
                  <b>
                    {plan.trials < 0 ? 'Unlimited' : `${plan.exact ? '' : 'about '}${formatWithCommas(plan.trials)}`}
                  </b>{' '}
                  {plan.trials === 1 ? 'trial' : 'trials'}, {plan.method}
                  {plan.metric && `, ${plan.goal} ${plan.metric}`}
                </p>
                {plan.excluded > 0 && (
                  <p class="quiet">{formatCount(plan.excluded, 'configuration')} excluded by constraints.</p>
                )}
                <NameValueList list={plan.parameters.map((p) => [p.name, p.values])} />
                {plan.notes.map((n) => (
                  <p class="quiet" key={n}>
                    <TextWithCode text={n} />
                  </p>
                ))}
                {connection.state === 'records' ? (
                  <p class="warning">
                    No coordinator is running. To submit the sweep here, run <code>swath coordinator</code>, or save the
                    file and run <code>swath run FILE</code>.
                  </p>
                ) : (
                  <button class="main" disabled={busy || connection.state !== 'live'} onClick={() => void submit()}>
                    Submit{plan.trials > 0 ? ` ${formatCount(plan.trials, 'trial')}` : ''}
                  </button>
                )}
                <h2>First trials</h2>
                <div class="scroll">
                  <FirstTrialsTable plan={plan} />
                </div>
              </>
            )}
          </section>
        </PageControls.Provider>
      </div>
    </Page>
  )
}

function ProblemMessage({
  problem,
  onLocate,
  warning,
}: {
  problem: SweepFileProblem
  onLocate(problem: SweepFileProblem): void
  warning?: boolean
}) {
  return (
    <p class={warning ? 'warning' : 'error'} role={warning ? 'status' : 'alert'}>
      {problem.line > 0 && (
        <button class="quiet" onClick={() => onLocate(problem)}>
          line {problem.line}
        </button>
      )}{' '}
      <TextWithCode text={problem.message} />
    </p>
  )
}

function FirstTrialsTable({ plan }: { plan: Plan }) {
  const names = plan.parameters.filter((p) => p.varies || p.distribution === 'derived').map((p) => p.name)
  return (
    <table class="list">
      <thead>
        <tr>
          <th>trial</th>
          {names.map((n) => (
            <th key={n}>{n}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {plan.first.map((t) => {
          const v = new Map(flattenParameters(t.params))
          return (
            <tr key={t.index}>
              <td>{t.index}</td>
              {names.map((n) => (
                <td key={n}>{formatParameterValue(v.get(n))}</td>
              ))}
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}
