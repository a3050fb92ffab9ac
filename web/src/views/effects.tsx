// The effect of a parameter on the objective.

import { type Effect } from '../api/results'
import { linearScale } from '../draw/scale'
import { labelOf } from '../trials/labels'
import { type SweepModel } from '../trials/model'
import { NameValueList } from '../ui/components'
import { decimalsOfMargin, elideCommonAffixes, formatNumber } from '../ui/format'

// EffectCard shows what a parameter does.
export function EffectCard({
  model,
  effect: e,
  name,
  part,
}: {
  model: SweepModel
  effect: Effect
  name: string
  part: string | undefined
}) {
  return (
    <section>
      <h2>{e.sentence.startsWith(e.parameter) ? e.sentence.replace(e.parameter, name) : e.sentence}</h2>
      {part && !e.sentence.includes(part) && <p class="quiet">For {part}.</p>}
      {e.step ? (
        <p class="quiet">This measures early progress, not the final result.</p>
      ) : (
        e.interacts && <p class="quiet">Each value with its best configuration:</p>
      )}
      <EffectChart
        effect={e}
        maximize={model.maximize}
        ordered={model.parameters.some(
          (p) => (p.label === e.parameter || labelOf(p.label) === e.parameter) && !p.texts,
        )}
      />
    </section>
  )
}

const maxCategories = 8 // more do not fit side by side, so they are listed

// EffectChart has the mean for each value of a parameter. If parameters interact, the mean misleads, so it has the best
// configuration of each value. A line joins the values only if they have an order.
function EffectChart({ effect, ordered, maximize }: { effect: Effect; ordered: boolean; maximize: boolean }) {
  const format = (mean: number) => (effect.ci === null ? formatNumber(mean) : mean.toFixed(decimalsOfMargin(effect.ci)))
  const levels = effect.levels
    .map((l) => ({ ...l, mean: effect.interacts ? l.best : l.mean }))
    .filter((l) => l.mean !== null)
  if (!ordered && levels.length > maxCategories) {
    const bestFirst = levels.sort((a, b) => (maximize ? -1 : 1) * (a.mean! - b.mean!))
    return <NameValueList untruncated list={bestFirst.map((l) => [l.label, format(l.mean!)])} />
  }
  const labels = elideCommonAffixes(levels.map((l) => l.label))
  const means = levels.map((l) => l.mean!)
  const y = linearScale(Math.min(...means), Math.max(...means))
  const x = (i: number) => (100 * (i + 0.5)) / levels.length
  const heightPercent = (v: number) => 28 + 60 * y.at(v) // per cent of the height
  return (
    <div class="levels">
      {ordered && (
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
          <path d={'M' + means.map((m, i) => `${x(i)} ${100 - heightPercent(m)}`).join('L')} />
        </svg>
      )}
      {levels.map((l, i) => [
        <b key={l.label} style={{ left: `${x(i)}%`, bottom: `${heightPercent(l.mean!)}%` }}>
          <span>{format(l.mean!)}</span>
        </b>,
        <small key={`${l.label} name`} title={l.label} style={{ left: `${x(i)}%`, maxWidth: `${96 / levels.length}%` }}>
          {labels[i]}
        </small>,
      ])}
    </div>
  )
}
