// The start page's list of sweeps.

import { useState } from 'preact/hooks'
import { useFetchedJson } from '../api/hooks'
import { queryString, sweepApiPath } from '../api/paths'
import { userMaySubmit } from '../api/requests'
import { type Winner } from '../api/results'
import { type Sweep } from '../api/sweeps'
import { displayFactorOf, labelOf } from '../trials/labels'
import { Select } from '../ui/controls'
import { formatElapsedAndRemaining } from '../ui/elapsed'
import {
  formatCount,
  formatDuration,
  formatNumber,
  formatTimestamp,
  formatWithCommas,
  secondsSince,
  uniquePathSuffix,
} from '../ui/format'
import { Link } from '../ui/link'
import { ProgressBar, SweepState, displayedSweepState } from '../ui/sweepstate'
import { TextWithCode, withoutBackquotes } from '../ui/textwithcode'
import { useUrlParam } from '../ui/url'
import { describeMean } from '../views/winner'

type SortKey = 'name' | 'state' | 'by' | 'created'

// SweepList is the list of the sweeps, which can be searched and sorted.
export function SweepList({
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
  const [chosenIds, setChosenIds] = useState<string[]>([])
  const chosen = chosenIds.flatMap((id) => sweeps.find((s) => s.id === id)?.name ?? []) // without removed sweeps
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
  // By a sweep's id, its predecessor of the same project and user.
  const previous = new Map<string, Sweep | undefined>()
  const latest = new Map<string, Sweep>()
  for (const s of [...sweeps].sort((a, b) => Date.parse(a.created) - Date.parse(b.created))) {
    previous.set(s.id, latest.get(`${s.by} ${s.work_dir}`))
    if (s.work_dir) latest.set(`${s.by} ${s.work_dir}`, s)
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
                previous={previous.get(s.id)}
                project={uniquePathSuffix(s.work_dir, projects)}
                alive={alive}
                lastContact={lastContact}
                showOwner={showOwner}
                key={s.id}
                chosen={sweeps.length > 1 ? chosenIds.includes(s.id) : undefined}
                onToggle={() =>
                  setChosenIds(chosenIds.includes(s.id) ? chosenIds.filter((id) => id !== s.id) : [...chosenIds, s.id])
                }
              />
            ))}
          </tbody>
        </table>
      </div>
    </>
  )
}

const winnerRefreshInterval = 5000 // milliseconds

// resultsKey changes when a sweep's winner may have changed. Until the sweep has ended, that includes the passing of
// time: a rerun may leave the counts as they were, and the coordinator may have answered from an older copy.
function resultsKey(s: Sweep, alive: boolean): string {
  const period = alive && !s.ended ? Math.floor(Date.now() / winnerRefreshInterval) : 0
  return [s.finished, s.failed, s.cancelled, s.ended, s.edition, s.rereads, period].join()
}

function SweepRow({
  sweep: s,
  previous,
  project,
  alive,
  lastContact,
  showOwner,
  chosen,
  onToggle,
}: {
  sweep: Sweep
  previous: Sweep | undefined
  project: string
  alive: boolean
  lastContact: number | undefined
  showOwner: boolean
  chosen: boolean | undefined
  onToggle(): void
}) {
  const best = useFetchedJson<Winner[]>(
    s.metric && s.finished > 0 ? `${sweepApiPath(s.id)}/best` : '',
    resultsKey(s, alive),
  )?.[0]
  const changed = useFetchedJson<string[]>(
    previous && userMaySubmit() ? `${sweepApiPath(s.id)}/changes${queryString({ since: previous.id })}` : '',
    [s.ended, s.edition, previous?.edition].join(),
  )?.join(', ')
  const explanation = s.reason || s.why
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
        {explanation && (
          <span class="quiet" title={withoutBackquotes(explanation)}>
            {' '}
            <TextWithCode text={explanation} />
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
