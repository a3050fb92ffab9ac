// The first page: the sweeps with their progress, and the workers.

import { useEffect, useState } from 'preact/hooks'
import { type Home, type Sweep, type Worker, get, mayAdmit, mayChange, post, query, sweepPath } from './api'
import { Select } from './figure'
import { bytes, duration, number, plural, projectName, since, when, whole } from './format'
import { called, factorOf } from './labels'
import { Link } from './link'
import { useLive } from './live'
import { Ask, Page, Problem, Progress, SweepState, stateOf, took, useClock } from './parts'
import { useView } from './view'
import { useLoaded, useWinners } from './winner'

export function HomePage() {
  const [home, setHome] = useState<Home | null>(null)
  const [error, setError] = useState('')
  const load = () =>
    get<Home>('/api/home').then(
      (h) => {
        setHome(h)
        setError('')
      },
      (e: Error) => setError(e.message),
    )
  useEffect(() => void load(), [])
  const live = useLive('/api/events', { home: (h) => setHome(h as Home), again: () => void load() })
  useClock()
  const running = home?.running === true && live.link !== 'ended'
  if (!home)
    return (
      <Page path={[]} live={live}>
        {error ? <Problem error={error} /> : <p class="empty">Loading…</p>}
      </Page>
    )
  return (
    <Page
      path={[]}
      live={live}
      actions={
        running &&
        live.link !== 'gone' &&
        mayChange() && (
          <Link to="/new" class="button main">
            New sweep
          </Link>
        )
      }
    >
      <section aria-label="Sweeps">
        <header class="head">
          <h1>Sweeps</h1>
          <span class="quiet">{home.home}</span>
        </header>
        {home.sweeps.length === 0 ? (
          <p class="empty">
            No sweeps yet.{' '}
            {home.running && mayChange() ? (
              <>
                <Link to="/new">Submit a sweep here</Link>, or run
              </>
            ) : (
              'Run'
            )}{' '}
            <code>swath run @quickstart</code> in a terminal.
          </p>
        ) : (
          <Sweeps sweeps={home.sweeps} alive={running} known={live.link === 'gone' ? live.since : undefined} />
        )}
      </section>
      <section aria-label="Workers">
        <header class="head">
          <h1>Workers</h1>
          {home.workers.length > 0 && <span class="quiet">{load_(home.workers)}</span>}
        </header>
        {home.workers.length === 0 ? (
          <p class="empty">
            No worker is connected
            {home.running ? (
              <>
                , so no trial can start. To connect a machine, run <code>swath worker --coordinator HOST:PORT</code>{' '}
                there
              </>
            ) : (
              ''
            )}
            .
          </p>
        ) : (
          <div class="scroll">
            <table class="list workers">
              <thead>
                <tr>
                  <th>name</th>
                  <th>state</th>
                  <th>running</th>
                  <th>cores</th>
                  <th>memory</th>
                  <th>GPUs</th>
                  <th>labels</th>
                  <th />
                </tr>
              </thead>
              <tbody>
                {home.workers.map((w) => (
                  <WorkerRow worker={w} key={w.id} />
                ))}
              </tbody>
            </table>
          </div>
        )}
      </section>
    </Page>
  )
}

type Key = 'name' | 'state' | 'by' | 'created'

// Sweeps is the list of the sweeps, which can be searched and sorted. It names the owners if there are several.
function Sweeps({ sweeps, alive, known }: { sweeps: Sweep[]; alive: boolean; known: number | undefined }) {
  const [find, setFind] = useView('find', '')
  const [sort, setSort] = useView('sort', '-created')
  const [chosen, setChosen] = useState<string[]>([]) // names of sweeps to see together
  const [project, setProject] = useView('project', '')
  const projects = [...new Set(sweeps.map((s) => s.work_dir))].filter(Boolean).sort()
  const owned = new Set(sweeps.map((s) => s.by ?? '')).size > 1
  const words = find.toLowerCase().split(/\s+/)
  const shown = sweeps.filter((s) => {
    const text = [s.name, s.by ?? '', stateOf(s, alive), ...(s.varied ?? [])].join('\n').toLowerCase()
    return (!project || s.work_dir === project) && words.every((w) => text.includes(w))
  })
  const key = sort.replace('-', '') as Key
  const down = sort.startsWith('-')
  const of = (s: Sweep): string | number =>
    key === 'created' ? Date.parse(s.created) : key === 'state' ? stateOf(s, alive) : (s[key] ?? '')
  const compare = (a: Sweep, b: Sweep) => {
    const [x, y] = [of(a), of(b)]
    return typeof x === 'number' ? x - Number(y) : x.localeCompare(String(y), undefined, { numeric: true })
  }
  shown.sort((a, b) => (down ? compare(b, a) : compare(a, b)))
  const previous = new Map<string, string | undefined>() // the ids of each sweep and its predecessor of the same project and user
  const latest = new Map<string, string>()
  for (const s of [...sweeps].sort((a, b) => Date.parse(a.created) - Date.parse(b.created))) {
    previous.set(s.id, latest.get(`${s.by} ${s.work_dir}`))
    if (s.work_dir) latest.set(`${s.by} ${s.work_dir}`, s.id)
  }
  const head = (k: Key, label: string) => (
    <th aria-sort={key !== k ? undefined : down ? 'descending' : 'ascending'}>
      <button class="quiet" onClick={() => setSort(sort === k || (key !== k && k === 'created') ? '-' + k : k)}>
        {label}
        {key === k ? (down ? ' ↓' : ' ↑') : ''}
      </button>
    </th>
  )
  return (
    <>
      {(sweeps.length > 1 || project) && (
        <p class="find">
          <input
            type="search"
            aria-label="Search the sweeps"
            placeholder={`name, parameter, ${owned ? 'owner, ' : ''}state`}
            value={find}
            onInput={(e) => setFind(e.currentTarget.value)}
          />
          {(projects.length > 1 || project) && (
            <Select
              label="project"
              value={project}
              options={[['', 'all'], ...projects.map((p): [string, string] => [p, projectName(p, projects)])]}
              choose={setProject}
            />
          )}
          {chosen.length > 1 && (
            <Link class="button main" to={`/sweep/${encodeURIComponent(chosen.join())}`}>
              Compare {plural(chosen.length, 'sweep')}
            </Link>
          )}
          {chosen.length < 2 && <span class="quiet">Select sweeps to compare their trials.</span>}
          {shown.length < sweeps.length && (
            <span class="quiet" role="status">
              {whole(shown.length)} of {plural(sweeps.length, 'sweep')}
            </span>
          )}
        </p>
      )}
      <div class="scroll">
        <table class="list sweeps">
          <thead>
            <tr>
              {head('name', 'name')}
              {head('state', 'state')}
              <th>trials</th>
              <th>best so far</th>
              <th>project</th>
              <th>varied</th>
              <th>time</th>
              {head('created', 'submitted')}
              {mayChange() && <th title="Since the previous sweep of the project">changed</th>}
              {owned && head('by', 'owner')}
            </tr>
          </thead>
          <tbody>
            {shown.map((s) => (
              <SweepRow
                sweep={s}
                previous={previous.get(s.id)}
                project={projectName(s.work_dir, projects)}
                alive={alive}
                known={known}
                owned={owned}
                key={s.id}
                chosen={sweeps.length > 1 ? chosen.includes(s.name) : undefined}
                choose={() =>
                  setChosen(chosen.includes(s.name) ? chosen.filter((n) => n !== s.name) : [...chosen, s.name])
                }
              />
            ))}
          </tbody>
        </table>
      </div>
    </>
  )
}

const load_ = (workers: Worker[]): string => {
  const here = workers.filter((w) => w.state !== 'away')
  const sum = (of: (w: Worker) => number) => here.reduce((n, w) => n + of(w), 0)
  return `${sum((w) => w.running)} of ${plural(
    sum((w) => w.slots),
    'slot',
  )} in use`
}

function SweepRow({
  sweep: s,
  previous,
  project,
  alive,
  known,
  owned,
  chosen,
  choose,
}: {
  sweep: Sweep
  previous: string | undefined
  project: string
  alive: boolean
  known: number | undefined
  owned: boolean
  chosen: boolean | undefined
  choose(): void
}) {
  const [best] = useWinners(s.metric && s.finished > 0 ? s.id : '', `${s.finished} ${s.ended}`)
  const changed = useLoaded<string[]>(
    previous && mayChange() ? `${sweepPath(s.id)}/changes${query({ since: previous })}` : '',
    s.ended,
  )?.join(', ')
  return (
    <tr>
      <td>
        {chosen !== undefined && (
          <input type="checkbox" checked={chosen} onChange={choose} aria-label={`Compare ${s.name}`} />
        )}
        <Link to={`/sweep/${encodeURIComponent(s.name)}`} title={s.name}>
          {s.name}
        </Link>
      </td>
      <td>
        <SweepState sweep={s} alive={alive} />
        {(s.reason || s.why) && (
          <span class="quiet" title={s.reason || s.why}>
            {' '}
            {s.reason || s.why}
          </span>
        )}
      </td>
      <td>
        <Progress sweep={s} />
        {s.failed > 0 && <span class="bad"> {s.failed} failed</span>}
      </td>
      <td>
        {!best || best.mean === null ? (
          ''
        ) : !best.feasible ? (
          <span class="quiet">no configuration meets the constraints</span>
        ) : (
          <>
            <b>{number((best.fresh?.mean ?? best.mean) * factorOf(s.metric!, s.labels))}</b>{' '}
            <span class="quiet">
              {called(s.metric!, s.labels)},{' '}
              {best.fresh
                ? 'mean of fresh seeds'
                : best.count > 1
                  ? `mean of ${best.count} trials`
                  : `trial ${best.best_trial}`}
              {best.for && `, ${best.for}`}
            </span>
          </>
        )}
      </td>
      <td class="project" title={s.work_dir}>
        {project}
      </td>
      <td class="varied" title={s.varied?.join(', ')}>
        {s.varied?.join(', ')}
      </td>
      <td>{took(s, alive, known)}</td>
      <td title={when(s.created)}>
        {duration(Math.max(0, Math.round(since(s.created))))
          .split(' ', 2)
          .join(' ')}{' '}
        ago
      </td>
      {mayChange() && (
        <td class="changed" title={changed}>
          {changed}
        </td>
      )}
      {owned && <td class="owner">{s.by}</td>}
    </tr>
  )
}

function WorkerRow({ worker: w }: { worker: Worker }) {
  const labels = Object.entries(w.labels ?? {}).filter(([k]) => !['os', 'arch', 'host', 'gpu'].includes(k))
  const drained = w.state === 'drained'
  return (
    <tr>
      <td title={w.id}>{w.name}</td>
      <td>
        <span class={`state ${w.state}`}>{w.state}</span>
        {w.reason && (
          <span class="quiet" title={w.reason}>
            {' '}
            {w.reason}
          </span>
        )}
      </td>
      <td>
        <span class="slots" aria-hidden="true">
          {Array.from({ length: Math.min(w.slots, 16) }, (_, i) => (
            <i key={i} class={i < w.running ? 'full' : ''} />
          ))}
        </span>{' '}
        {w.running} of {w.slots}
      </td>
      <td>{number(w.cpus)}</td>
      <td>{bytes(w.memory)}</td>
      <td title={w.gpu_note}>
        {w.gpus.length === 0
          ? '–'
          : w.gpus.map((g) => (
              <div key={g.id}>
                {g.index}: {g.model ?? 'GPU'}
                {g.busy ? <span class="quiet"> used by {g.busy}</span> : ''}
              </div>
            ))}
      </td>
      <td>{labels.map(([k, v]) => `${k}=${v}`).join(', ')}</td>
      <td class="end">
        {!mayAdmit() ? null : drained ? (
          <Ask
            title="Admit"
            text={`${w.name} gets new trials again.`}
            action="Admit"
            run={() => post(`/api/workers/${encodeURIComponent(w.id)}/admit`)}
          />
        ) : (
          <Ask
            title="Drain"
            text={`${w.name} gets no new trials. ${w.running ? `Its ${plural(w.running, 'running trial')} can finish.` : 'No trial is running there.'}`}
            action="Drain"
            run={() => post(`/api/workers/${encodeURIComponent(w.id)}/drain`)}
          />
        )}
      </td>
    </tr>
  )
}
