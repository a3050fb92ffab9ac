// The warnings about a sweep. Their level decides where they are shown.

import { type Warning } from '../api/sweeps'
import { TextWithCode } from './textwithcode'

const hintLines = (warning: Warning): string[] => warning.hint?.split('\n') ?? []

// StatusWarnings shows the warnings and notes that do not affect the results.
export function StatusWarnings({ warnings }: { warnings: Warning[] }) {
  const formatWarning = (w: Warning) => [w.message, ...hintLines(w)].join('; hint: ')
  return (
    <>
      {warnings
        .filter((w) => w.level === 'warning')
        .map((w, i) => (
          <p class="about warning" key={i}>
            <b>Warning:</b> <TextWithCode text={formatWarning(w)} />
          </p>
        ))}
      {warnings
        .filter((w) => w.level === 'note')
        .map((w, i) => (
          <p class="about" key={i}>
            <TextWithCode text={formatWarning(w)} />
          </p>
        ))}
    </>
  )
}

// ResultWarnings shows the warnings that affect the results. It belongs directly above a ranking.
export function ResultWarnings({ warnings }: { warnings: Warning[] }) {
  const shown = warnings.filter((w) => w.level === 'results')
  if (shown.length === 0) return null
  return (
    <section class="result-warnings" aria-label="Warnings about the results">
      <h2>These results may be wrong</h2>
      {shown.map((w, i) => (
        <div key={i}>
          <p>
            <TextWithCode text={w.message} />
          </p>
          {hintLines(w).map((hint) => (
            <p class="quiet" key={hint}>
              hint: <TextWithCode text={hint} />
            </p>
          ))}
        </div>
      ))}
    </section>
  )
}
