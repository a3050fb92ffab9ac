// What a user takes away from a sweep: the winning configuration as YAML, and a trial's model. The coordinator decides who wins.

import { useLayoutEffect, useState } from 'preact/hooks'
import { type StoredModel, type Winner, get, query, sweepPath } from './api'
import { bytes, number } from './format'
import { called, factorOf, stepName } from './labels'
import { Prose } from './prose'
import { rooted } from './root'

// useLoaded loads a path, and again when the stamp changes. It keeps the last answer for the path until the next one arrives.
export function useLoaded<T>(path: string, stamp: unknown): T | undefined {
  const [loaded, setLoaded] = useState<{ path: string; value: T }>()
  useLayoutEffect(() => {
    let gone = false
    if (path)
      get<T>(path).then(
        (value) => {
          if (!gone) setLoaded({ path, value })
        },
        () => undefined,
      ) // the page reports a lost connection
    return () => {
      gone = true
    }
  }, [path, stamp])
  return loaded?.path === path ? loaded.value : undefined
}

// useWinners returns the winners among the trials that match a filter, beginning with SWEEP/best. Without a sweep, there are none.
export const useWinners = (sweep: string, stamp: unknown, where = ''): Winner[] =>
  useLoaded<Winner[]>(sweep && `${sweepPath(sweep)}/best${query({ where })}`, stamp) ?? []

// Configuration shows the winner's parameters as `swath best` prints them.
export function Configuration({ winner }: { winner: Winner }) {
  return (
    <details>
      <summary>Configuration as YAML</summary>
      <pre>{winner.yaml}</pre>
      <button onClick={() => void navigator.clipboard.writeText(winner.yaml)}>Copy YAML</button>
    </details>
  )
}

// ModelDownload offers a trial's checkpoint with its own step and score, which may differ from the trial's result. It shows nothing
// if the trial never saved one. With anySeed, another seed stands in if the model is gone.
export function ModelDownload({
  sweep,
  index,
  metric,
  stamp,
  anySeed,
}: {
  sweep: string
  index: number
  metric: string | undefined
  stamp: unknown
  anySeed?: boolean
}) {
  const path = `${sweepPath(sweep)}/models`
  const m = useLoaded<StoredModel>(`${path}/${index}${anySeed ? '?any_seed=true' : ''}`, stamp)
  if (!m || (!m.kept && !m.note)) return null
  return (
    <p class="model">
      {m.kept && (
        <>
          <a href={rooted(`${path}/${m.index}/archive`)} download>
            Download model
          </a>{' '}
          <span class="quiet">
            trial {m.index}, {stepName()} {m.step}
            {metric && m.value !== null && `, ${called(metric)} ${number(m.value * factorOf(metric))}`}, {bytes(m.size)}
          </span>{' '}
        </>
      )}
      {m.index !== index && `This is another seed, because the model of trial ${index} is not kept. `}
      {m.note && <Prose text={`${m.note[0]!.toUpperCase()}${m.note.slice(1)}.`} />}
      {m.rerun && (
        <>
          {' '}
          <code>{m.rerun}</code> trains it again.
        </>
      )}
    </p>
  )
}
