// What a user takes away from a sweep: the winning configuration as YAML, and a trial's model. The coordinator decides
// who wins.

import { useLayoutEffect, useState } from 'preact/hooks'
import {
  type Score,
  type StoredModel,
  type Winner,
  RefusedError,
  getJsonWithRetries,
  queryString,
  sweepApiPath,
} from './api'
import { formatBytes, formatCount, formatNumber } from './format'
import { labelOf, displayFactorOf, checkpointStep } from './labels'
import { TextWithCode } from './textwithcode'
import { withUrlPrefix } from './urlprefix'

type NotLoaded = undefined

// useResponse loads a path, and again when reloadKey changes. It keeps the last response for the path until the next
// one arrives; until then, it is not current.
function useResponse<T>(path: string, reloadKey: unknown): { value: T | NotLoaded; isCurrent: boolean } {
  const [loaded, setLoaded] = useState<{ path: string; reloadKey: unknown; value: T | NotLoaded }>()
  useLayoutEffect(() => {
    let unmounted = false
    const keep = (value: T | NotLoaded) => {
      if (!unmounted) setLoaded({ path, reloadKey, value })
    }
    // Other errors are ignored, because the page reports a lost connection.
    if (path) getJsonWithRetries<T>(path).then(keep, (e) => e instanceof RefusedError && keep(undefined))
    return () => {
      unmounted = true
    }
  }, [path, reloadKey])
  if (loaded?.path !== path) return { value: undefined, isCurrent: !path }
  return { value: loaded.value, isCurrent: loaded.reloadKey === reloadKey }
}

export const useFetchedJson = <T,>(path: string, reloadKey: unknown): T | NotLoaded =>
  useResponse<T>(path, reloadKey).value

// useWinners returns the winners among the trials that match a filter, beginning with SWEEP/best. Without a sweep,
// there are none.
export function useWinners(sweep: string, reloadKey: unknown, where = ''): { winners: Winner[]; isCurrent: boolean } {
  const path = sweep && `${sweepApiPath(sweep)}/best${queryString({ where })}`
  const { value = [], isCurrent } = useResponse<Winner[]>(path, reloadKey)
  return { winners: value, isCurrent }
}

// describeMean says what a score is the mean of. It is empty for the result of one trial.
export const describeMean = ({ count, basis }: Score): string =>
  count > 1 || basis !== 'trial' ? `mean of ${formatCount(count, basis)}` : ''

// ConfigurationYaml shows the winner's parameters as `swath best` prints them.
export function ConfigurationYaml({ winner }: { winner: Winner }) {
  return (
    <details>
      <summary>Configuration as YAML</summary>
      <pre>{winner.yaml}</pre>
      <button onClick={() => void navigator.clipboard.writeText(winner.yaml)}>Copy YAML</button>
    </details>
  )
}

// ModelDownload offers a trial's checkpoint with its own step and score, which may differ from the trial's result. It
// shows nothing if the trial never saved one. With anySeed, another seed stands in if the model is gone.
export function ModelDownload({
  sweep,
  index,
  metric,
  reloadKey,
  anySeed,
}: {
  sweep: string
  index: number
  metric: string | undefined
  reloadKey: unknown
  anySeed?: boolean
}) {
  const path = `${sweepApiPath(sweep)}/models`
  const m = useFetchedJson<StoredModel>(`${path}/${index}${anySeed ? '?any_seed=true' : ''}`, reloadKey)
  if (!m || (!m.kept && !m.note)) return null
  return (
    <p class="model">
      {m.kept && (
        <>
          <a href={withUrlPrefix(`${path}/${m.index}/archive`)} download>
            Download model
          </a>{' '}
          <span class="quiet">
            trial {m.index}, {checkpointStep(m.step)}
            {metric &&
              m.value !== null &&
              `, ${labelOf(metric)} ${formatNumber(m.value * displayFactorOf(metric))}`}, {formatBytes(m.size)}
          </span>{' '}
        </>
      )}
      {m.index !== index && `This is another seed, because the model of trial ${index} is not kept. `}
      {m.note && <TextWithCode text={`${m.note[0]!.toUpperCase()}${m.note.slice(1)}.`} />}
      {m.rerun && (
        <>
          {' '}
          <code>{m.rerun}</code> trains it again.
        </>
      )}
    </p>
  )
}
