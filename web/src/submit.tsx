// The page for a new sweep: paste or drop a file, see its plan and its mistakes, and submit it.

import { useEffect, useRef, useState } from 'preact/hooks'
import { type Home, type Mistake, type Plan, type Sweep, get, post } from './api'
import { flat, plural, value, whole } from './format'
import { Page, Pairs, Problem } from './parts'
import { Prose } from './prose'
import { go } from './view'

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
  const [over, setOver] = useState(false)
  const area = useRef<HTMLTextAreaElement>(null)

  useEffect(() => {
    get<Home>('/api/home').then(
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
    let late = false
    const timer = setTimeout(() => {
      post<Plan>('/api/plan', { source, file, work_dir: dir }).then(
        (p) => {
          if (!late) {
            setPlan(p)
            setError('')
          }
        },
        (e: Error) => late || setError(e.message),
      )
    }, 250)
    return () => {
      late = true
      clearTimeout(timer)
    }
  }, [source, file, dir])

  const take = async (f: File | undefined) => {
    if (!f) return
    setFile(f.name)
    setSource(await f.text())
  }
  const submit = async () => {
    setBusy(true)
    try {
      const s = await post<Sweep>('/api/sweeps', { source, file, name, work_dir: dir })
      sessionStorage.removeItem('sweep')
      go(`/sweep/${encodeURIComponent(s.name)}`)
    } catch (e) {
      setError((e as Error).message)
    }
    setBusy(false)
  }
  const show = (m: Mistake) => {
    const lines = source.split('\n')
    const from = lines.slice(0, m.line - 1).reduce((n, l) => n + l.length + 1, 0)
    area.current?.focus()
    area.current?.setSelectionRange(from + m.column - 1, from + (lines[m.line - 1]?.length ?? 0))
  }
  const fine = plan && plan.mistakes.length === 0
  return (
    <Page path={[['new sweep', '/new']]}>
      <div class="submit">
        <section>
          <header class="head">
            <h1>New sweep</h1>
            <label class="button">
              Choose a file
              <input type="file" accept=".yaml,.yml" onChange={(e) => void take(e.currentTarget.files?.[0])} />
            </label>
          </header>
          <textarea
            ref={area}
            class={over ? 'over' : ''}
            spellcheck={false}
            aria-label="Sweep file"
            placeholder={`Paste a sweep file or drop one here. For example:\n\n${example}`}
            value={source}
            onInput={(e) => setSource(e.currentTarget.value)}
            onDragOver={(e) => {
              e.preventDefault()
              setOver(true)
            }}
            onDragLeave={() => setOver(false)}
            onDrop={(e) => {
              e.preventDefault()
              setOver(false)
              void take(e.dataTransfer?.files[0])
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
          {error && <Problem error={error} />}
          {plan?.mistakes.map((m, i) => (
            <Complaint key={i} mistake={m} show={show} />
          ))}
          {plan?.warnings.map((m, i) => (
            <Complaint key={i} mistake={m} show={show} warning />
          ))}
          {fine && (
            <>
              <p class="headline">
                <b>{plan.trials < 0 ? 'Unlimited' : `${plan.exact ? '' : 'about '}${whole(plan.trials)}`}</b>{' '}
                {plan.trials === 1 ? 'trial' : 'trials'}, {plan.method}
                {plan.metric && `, ${plan.goal} ${plan.metric}`}
              </p>
              {plan.excluded > 0 && (
                <p class="quiet">{plural(plan.excluded, 'configuration')} excluded by constraints.</p>
              )}
              <Pairs list={plan.parameters.map((p) => [p.name, p.values])} />
              {plan.notes.map((n) => (
                <p class="quiet" key={n}>
                  <Prose text={n} />
                </p>
              ))}
              <button class="main" disabled={busy} onClick={() => void submit()}>
                Submit{plan.trials > 0 ? ` ${plural(plan.trials, 'trial')}` : ''}
              </button>
              <h2>First trials</h2>
              <div class="scroll">
                <First plan={plan} />
              </div>
            </>
          )}
        </section>
      </div>
    </Page>
  )
}

function Complaint({ mistake: m, show, warning }: { mistake: Mistake; show(m: Mistake): void; warning?: boolean }) {
  return (
    <p class={warning ? 'warning' : 'error'} role={warning ? 'status' : 'alert'}>
      {m.line > 0 && (
        <button class="quiet" onClick={() => show(m)}>
          line {m.line}
        </button>
      )}{' '}
      <Prose text={m.message} />
    </p>
  )
}

function First({ plan }: { plan: Plan }) {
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
          const v = new Map(flat(t.params))
          return (
            <tr key={t.index}>
              <td>{t.index}</td>
              {names.map((n) => (
                <td key={n}>{value(v.get(n))}</td>
              ))}
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}
