// What a user takes away from a sweep: the winning configuration as YAML, and a trial's model. The coordinator decides
// who wins.

import { useFetchedJson } from '../api/hooks'
import { sweepApiPath } from '../api/paths'
import { type Score, type StoredModel, type Winner } from '../api/results'
import { withUrlPrefix } from '../api/urlprefix'
import { checkpointStep, displayFactorOf, labelOf } from '../trials/labels'
import { copyText } from '../ui/copy'
import { formatBytes, formatCount, formatNumber } from '../ui/format'
import { TextWithCode } from '../ui/textwithcode'

// describeMean says what a score is the mean of. It is empty for the result of one trial.
export const describeMean = ({ count, basis }: Score): string =>
  count > 1 || basis !== 'trial' ? `mean of ${formatCount(count, basis)}` : ''

// ConfigurationYaml shows the winner's parameters as `swath best` prints them.
export function ConfigurationYaml({ winner }: { winner: Winner }) {
  return (
    <details>
      <summary>Configuration as YAML</summary>
      <pre>{winner.yaml}</pre>
      <button onClick={() => copyText(winner.yaml)}>Copy YAML</button>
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
            trial {m.index}, {m.epoch ? `epoch ${m.epoch}` : checkpointStep(m.step)}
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
