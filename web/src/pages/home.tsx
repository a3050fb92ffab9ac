// The first page: the sweeps with their progress, and the workers.

import { useEffect, useState } from 'preact/hooks'
import { useEventStream } from '../api/events'
import { useFetchedJson } from '../api/hooks'
import { queryString, sweepApiPath } from '../api/paths'
import { getJsonWhenOnline, isAdmin, postAndDispatchChanged, userMaySubmit } from '../api/requests'
import { type Home, type Sweep, type Worker } from '../api/sweeps'
import { displayFactorOf, labelOf } from '../trials/labels'
import { ErrorMessage, useRerenderOnInterval } from '../ui/components'
import { ConfirmButton } from '../ui/confirm'
import { Select } from '../ui/controls'
import { formatElapsedAndRemaining } from '../ui/elapsed'
import {
  formatBytes,
  formatCount,
  formatDuration,
  formatNumber,
  formatTimestamp,
  formatWithCommas,
  secondsSince,
  uniquePathSuffix,
} from '../ui/format'
import { Link } from '../ui/link'
import { Page } from '../ui/page'
import { ProgressBar, SweepState, displayedSweepState } from '../ui/sweepstate'
import { useUrlParam } from '../ui/url'
import { hasSeveralUsers } from '../ui/users'
import { describeMean, useWinners } from '../views/winner'

export function HomePage() {
  const [home, setHome] = useState<Home | null>(null)
  const [error, setError] = useState('')
  const load = () =>
    getJsonWhenOnline<Home>('/api/home').then(
      (h) => {
        setHome(h)
        setError('')
      },
      (e: Error) => setError(e.message),
    )
  useEffect(() => void load(), [])
  const connection = useEventStream('/api/events', { home: (h) => setHome(h as Home), again: () => void load() })
  useRerenderOnInterval()
  const running = home?.running === true && connection.state !== 'ended'
  if (!home)
    return (
      <Page breadcrumbs={[]} connection={connection} allSweeps={[]}>
        {error ? <ErrorMessage error={error} /> : <p class="empty">Loading…</p>}
      </Page>
    )
  const showUsers = hasSeveralUsers(home.sweeps)
  return (
    <Page
      breadcrumbs={[]}
      connection={connection}
      allSweeps={home.sweeps}
      actions={
        running &&
        connection.state !== 'gone' &&
        userMaySubmit() && (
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
            {home.running && userMaySubmit() ? (
              <>
                <Link to="/new">Submit a sweep here</Link>, or run
              </>
            ) : (
              'Run'
            )}{' '}
            <code>swath run @quickstart</code> in a terminal.
          </p>
        ) : (
          <SweepList
            sweeps={home.sweeps}
            alive={running}
            showOwner={showUsers}
            lastContact={connection.state === 'gone' ? connection.lastContact : undefined}
          />
        )}
      </section>
      <section aria-label="Workers">
        <header class="head">
          <h1>Workers</h1>
          {home.workers.length > 0 && <span class="quiet">{formatSlotUsage(home.workers)}</span>}
        </header>
        {home.workers.length === 0 && (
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
        )}
        {(home.workers.length > 0 || home.lost_workers) && (
          <div class="scroll">
            <table class="list workers">
              <thead>
                <tr>
                  <th>name</th>
                  <th>state</th>
                  <th>running</th>
                  {showUsers && <th>users</th>}
                  <th>cores</th>
                  <th>memory</th>
                  <th>GPUs</th>
                  <th>labels</th>
                  <th />
                </tr>
              </thead>
              <tbody>
                {[...home.workers, ...(home.lost_workers ?? [])].map((w) => (
                  <WorkerRow worker={w} showUsers={showUsers} key={w.id} />
                ))}
              </tbody>
            </table>
          </div>
        )}
      </section>
    </Page>
  )
}

type SortKey = 'name' | 'state' | 'by' | 'created'

// SweepList is the list of the sweeps, which can be searched and sorted.
function SweepList({
  sweeps,
  alive,
  lastContact,
  showOwner,
}: {
  sweeps: Sweep[]
  showOwner: boolean
  alive: boolean
  lastContact: number | undefined
}) {
  const [find, setFind] = useUrlParam('find', '')
  const [sort, setSort] = useUrlParam('sort', '-created')
  const [chosen, setChosen] = useState<string[]>([]) // names of sweeps to see together
  const [project, setProject] = useUrlParam('project', '')
  const projects = [...new Set(sweeps.map((s) => s.work_dir))].filter(Boolean).sort()
  const words = find.toLowerCase().split(/\s+/)
  const shown = sweeps.filter((s) => {
    const text = [s.name, s.by ?? '', displayedSweepState(s, alive), ...(s.varied ?? [])].join('\n').toLowerCase()
    return (!project || s.work_dir === project) && words.every((w) => text.includes(w))
  })
  const key = sort.replace('-', '') as SortKey
  const descending = sort.startsWith('-')
  const sortValue = (sweep: Sweep): string | number =>
    key === 'created'
      ? Date.parse(sweep.created)
      : key === 'state'
        ? displayedSweepState(sweep, alive)
        : (sweep[key] ?? '')
  const compare = (a: Sweep, b: Sweep) => {
    const [x, y] = [sortValue(a), sortValue(b)]
    return typeof x === 'number' ? x - Number(y) : x.localeCompare(String(y), undefined, { numeric: true })
  }
  shown.sort((a, b) => (descending ? compare(b, a) : compare(a, b)))
  // The ids of each sweep and its predecessor of the same project and user.
  const previous = new Map<string, string | undefined>()
  const latest = new Map<string, string>()
  for (const s of [...sweeps].sort((a, b) => Date.parse(a.created) - Date.parse(b.created))) {
    previous.set(s.id, latest.get(`${s.by} ${s.work_dir}`))
    if (s.work_dir) latest.set(`${s.by} ${s.work_dir}`, s.id)
  }
  const renderSortHeader = (k: SortKey, label: string) => (
    <th aria-sort={key !== k ? undefined : descending ? 'descending' : 'ascending'}>
      <button class="quiet" onClick={() => setSort(sort === k || (key !== k && k === 'created') ? '-' + k : k)}>
        {label}
        {key === k ? (descending ? ' ↓' : ' ↑') : ''}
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
            placeholder={`name, parameter, ${showOwner ? 'owner, ' : ''}state`}
            value={find}
            onInput={(e) => setFind(e.currentTarget.value)}
          />
          {(projects.length > 1 || project) && (
            <Select
              label="project"
              value={project}
              options={[['', 'all'], ...projects.map((p): [string, string] => [p, uniquePathSuffix(p, projects)])]}
              onChange={setProject}
            />
          )}
          {chosen.length > 1 && (
            <Link class="button main" to={`/sweep/${encodeURIComponent(chosen.join())}`}>
              Compare {formatCount(chosen.length, 'sweep')}
            </Link>
          )}
          {chosen.length < 2 && <span class="quiet">Select sweeps to compare their trials.</span>}
          {shown.length < sweeps.length && (
            <span class="quiet" role="status">
              {formatWithCommas(shown.length)} of {formatCount(sweeps.length, 'sweep')}
            </span>
          )}
        </p>
      )}
      <div class="scroll">
        <table class="list sweeps">
          <thead>
            <tr>
              {renderSortHeader('name', 'name')}
              {showOwner && renderSortHeader('by', 'owner')}
              {renderSortHeader('state', 'state')}
              <th>trials</th>
              <th>best so far</th>
              <th>project</th>
              <th>varied</th>
              <th>time</th>
              {renderSortHeader('created', 'submitted')}
              {userMaySubmit() && <th title="Since the previous sweep of the project">changed</th>}
            </tr>
          </thead>
          <tbody>
            {shown.map((s) => (
              <SweepRow
                sweep={s}
                previousSweepId={previous.get(s.id)}
                project={uniquePathSuffix(s.work_dir, projects)}
                alive={alive}
                lastContact={lastContact}
                showOwner={showOwner}
                key={s.id}
                chosen={sweeps.length > 1 ? chosen.includes(s.name) : undefined}
                onToggle={() =>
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

const formatSlotUsage = (workers: Worker[]): string => {
  const connected = workers.filter((w) => w.state !== 'away')
  const sum = (countOf: (w: Worker) => number) => connected.reduce((n, w) => n + countOf(w), 0)
  return `${sum((w) => w.running)} of ${formatCount(
    sum((w) => w.slots),
    'slot',
  )} in use`
}

function SweepRow({
  sweep: s,
  previousSweepId,
  project,
  alive,
  lastContact,
  showOwner,
  chosen,
  onToggle,
}: {
  sweep: Sweep
  previousSweepId: string | undefined
  project: string
  alive: boolean
  lastContact: number | undefined
  showOwner: boolean
  chosen: boolean | undefined
  onToggle(): void
}) {
  const [best] = useWinners(s.metric && s.finished > 0 ? s.id : '', `${s.finished} ${s.ended}`).winners
  const changed = useFetchedJson<string[]>(
    previousSweepId && userMaySubmit() ? `${sweepApiPath(s.id)}/changes${queryString({ since: previousSweepId })}` : '',
    s.ended,
  )?.join(', ')
  return (
    <tr>
      <td>
        {chosen !== undefined && (
          <input type="checkbox" checked={chosen} onChange={onToggle} aria-label={`Compare ${s.name}`} />
        )}
        <Link to={`/sweep/${encodeURIComponent(s.name)}`} title={s.name}>
          {s.name}
        </Link>
      </td>
      {showOwner && (
        <td class="owner" title={s.by}>
          {s.by}
        </td>
      )}
      <td class="condition">
        <SweepState sweep={s} alive={alive} />
        {(s.reason || s.why) && (
          <span class="quiet" title={s.reason || s.why}>
            {' '}
            {s.reason || s.why}
          </span>
        )}
      </td>
      <td>
        <ProgressBar sweep={s} />
        {s.failed > 0 && <span class="bad"> {s.failed} failed</span>}
      </td>
      <td class="winner">
        {!best || best.score.value === null ? (
          ''
        ) : !best.feasible ? (
          <span class="quiet">no configuration meets the constraints</span>
        ) : (
          <>
            <b>{formatNumber(best.score.value * displayFactorOf(s.metric!, s.labels))}</b>{' '}
            <span class="quiet">
              {labelOf(s.metric!, s.labels)}, {describeMean(best.score) || `trial ${best.best_trial}`}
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
      <td class="elapsed">{formatElapsedAndRemaining(s, alive, lastContact)}</td>
      <td class="submitted" title={formatTimestamp(s.created)}>
        {formatDuration(Math.max(0, Math.round(secondsSince(s.created))))
          .split(' ', 2)
          .join(' ')}{' '}
        ago
      </td>
      {userMaySubmit() && (
        <td class="changed" title={changed}>
          {changed}
        </td>
      )}
    </tr>
  )
}

function WorkerRow({ worker: w, showUsers }: { worker: Worker; showUsers: boolean }) {
  const labels = Object.entries(w.labels ?? {}).filter(([k]) => !['os', 'arch', 'host', 'gpu'].includes(k))
  const drained = w.state === 'drained'
  const details = [w.reason, ...(w.exclusions ?? []), w.gpu_note].filter(Boolean).join('\n')
  return (
    <tr>
      <td title={w.id}>{w.name}</td>
      <td>
        <span class={`state ${w.state}`}>{w.state}</span>
        {w.lost && <span class="quiet"> since {formatTimestamp(w.lost)}</span>}
        {w.trouble && (
          <div class="trouble" title={details}>
            {w.trouble}
          </div>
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
      {showUsers && (
        <td class="users">
          {Object.entries(w.running_by ?? {}).map(([user, count]) => (
            <div key={user}>
              {user} <span class="quiet">{formatCount(count, 'trial')}</span>
            </div>
          ))}
        </td>
      )}
      <td>{formatNumber(w.cpus)}</td>
      <td>{formatBytes(w.memory)}</td>
      <td title={w.gpu_note}>
        {w.gpus.length === 0
          ? '–'
          : w.gpus.map((g) => (
              <div key={g.id}>
                {g.index}: {g.model ?? 'GPU'}
                {g.busy ? (
                  <span class="quiet" title={g.busy}>
                    {' '}
                    unavailable
                  </span>
                ) : (
                  ''
                )}
              </div>
            ))}
      </td>
      <td>{labels.map(([k, v]) => `${k}=${v}`).join(', ')}</td>
      <td class="end">
        {!isAdmin() || w.lost ? null : drained ? (
          <ConfirmButton
            title="Admit"
            text={`${w.name} gets new trials again.`}
            action="Admit"
            run={() => postAndDispatchChanged(`/api/workers/${encodeURIComponent(w.id)}/admit`)}
          />
        ) : (
          <ConfirmButton
            title="Drain"
            text={`${w.name} gets no new trials. ${w.running ? `Its ${formatCount(w.running, 'running trial')} can finish.` : 'No trial is running there.'}`}
            action="Drain"
            run={() => postAndDispatchChanged(`/api/workers/${encodeURIComponent(w.id)}/drain`)}
          />
        )}
      </td>
    </tr>
  )
}
