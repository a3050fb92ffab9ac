// The page for a new sweep: paste or drop a file, see its plan and its errors, and submit it.

import { useEffect, useRef, useState } from 'preact/hooks'
import { getJsonWhenOnline, postAndDispatchChanged } from '../api/requests'
import { type Home, type Plan, type Sweep, type SweepFileProblem } from '../api/sweeps'
import { ErrorMessage, NameValueList } from '../ui/components'
import { flattenParameters, formatCount, formatParameterValue, formatWithCommas } from '../ui/format'
import { Page } from '../ui/page'
import { TextWithCode } from '../ui/textwithcode'
import { navigate } from '../ui/url'

const example = `program: train.py
method: grid
metric: {name: val_acc, goal: maximize}
parameters:
  lr: {values: [0.1, 0.01, 0.001]}
  width: {values: [64, 128]}
`

export function SubmitPage() {
  const [source, setSource] = useState(sessionStorage.getItem('sweep') ?? '')
  const [file, setFile] = useState('sweep.yaml')
  const [name, setName] = useState('')
  const [dir, setDir] = useState('')
  const [plan, setPlan] = useState<Plan | null>(null)
  const [error, setError] = useState('')
  const [busy, setBusy] = useState(false)
  const [draggingOver, setDraggingOver] = useState(false)
  const area = useRef<HTMLTextAreaElement>(null)

  useEffect(() => {
    getJsonWhenOnline<Home>('/api/home').then(
      (h) => setDir(h.work_dir),
      (e: Error) => setError(e.message),
    )
  }, [])
  useEffect(() => {
    sessionStorage.setItem('sweep', source)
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
    try {
      const s = await postAndDispatchChanged<Sweep>('/api/sweeps', { source, file, name, work_dir: dir })
      sessionStorage.removeItem('sweep')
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
  return (
    <Page breadcrumbs={[['new sweep', '/new']]}>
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
                <b>{plan.trials < 0 ? 'Unlimited' : `${plan.exact ? '' : 'about '}${formatWithCommas(plan.trials)}`}</b>{' '}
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
              <button class="main" disabled={busy} onClick={() => void submit()}>
                Submit{plan.trials > 0 ? ` ${formatCount(plan.trials, 'trial')}` : ''}
              </button>
              <h2>First trials</h2>
              <div class="scroll">
                <FirstTrialsTable plan={plan} />
              </div>
            </>
          )}
        </section>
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
