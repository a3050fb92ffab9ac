// The legends of the colors and marks of trials, with their controls.

import { isMultiSweep } from '../api/paths'
import { categoryColor, colors, cssColor, rampCssColors } from '../draw/colors'
import { colorCategoryCountOrZero } from '../draw/paint'
import { colorRampOf } from '../draw/shade'
import { truncateMiddle } from '../draw/text'
import { type Column, columnTitle, shortCategoryLabels } from '../trials/column'
import { stepName } from '../trials/labels'
import { type SweepModel, byBest, byObjective, byRank, highlightCount } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { useRerenderOnTheme } from '../ui/components'
import { Select } from '../ui/controls'
import { distinguishingFormatter } from '../ui/format'
import { useUrlParam } from '../ui/url'

// ColorSelectWithLegend chooses the column that colors the trials in all views, and shows a legend.
export function ColorSelectWithLegend({ model }: { model: SweepModel }) {
  const [name, setName] = useUrlParam('colour', model.defaultColor)
  useRerenderOnTheme()
  if (!model.isRankable && model.parameters.length === 0) return null
  const colorColumn = model.byName.get(name)
  const ramp = rampCssColors(5)
  const texts = (colorColumn && shortCategoryLabels(colorColumn)) ?? []
  const { multiObjective } = model
  const best: [string, string][] = multiObjective
    ? [[byBest, 'Pareto front']]
    : model.isRankable
      ? [[byBest, 'best five']]
      : []
  const [low, high] = colorColumn || model.isRankable ? colorScaleEndLabels(model, colorColumn) : ['', '']
  return (
    <span class="colors">
      <Select
        label="color"
        value={colorColumn || name === byRank || name === byBest ? name : byObjective}
        options={[
          ...best,
          [byObjective, model.isRankable ? columnTitle(model.best) : 'none'],
          ...(model.isRankable ? [[byRank, 'rank'] as [string, string]] : []),
          ...[
            ...(multiObjective ? model.objectives.filter((c) => !model.isRankable || c !== model.best) : []),
            ...model.parameters,
          ].map((p): [string, string] => [p.name, columnTitle(p)]),
        ]}
        onChange={setName}
      />
      {name === byBest && best.length > 0 ? (
        <>
          <span class="legend">
            {colors.series.slice(0, multiObjective ? 1 : highlightCount).map((color) => (
              <i key={color} class="swatch" style={{ background: color }} />
            ))}
          </span>
          <span class="legend">
            <i class="swatch" style={{ background: colors.muted }} />
            others
          </span>
        </>
      ) : !colorColumn && !model.isRankable ? null : colorCategoryCountOrZero(model) > 0 ? (
        texts.map((t, i) => (
          <span key={t}>
            <i class="swatch" style={{ background: cssColor(categoryColor(i)) }} />
            {truncateMiddle(t, 14)}
          </span>
        ))
      ) : (
        <>
          {low}
          <i class="ramp" style={{ background: `linear-gradient(90deg, ${ramp.join()})` }} />
          {high}
        </>
      )}
      {model.baseline.size > 0 && (
        <span class="legend">
          <i class="line dashed" /> baseline
        </span>
      )}
    </span>
  )
}

// colorScaleEndLabels are the texts at the ends of the color scale.
function colorScaleEndLabels(model: SweepModel, colorColumn: Column | undefined): [palest: string, strongest: string] {
  const texts = colorColumn && shortCategoryLabels(colorColumn)
  if (texts) return [texts[0]!, texts[texts.length - 1]!]
  if (model.color === byRank) return ['worst', 'best']
  const { from: low, to: high, beyond } = colorRampOf(model, colorColumn)
  const [from, to] = [low, high].map((v) => v * ((colorColumn ?? model.best).factor ?? 1)) as [number, number]
  const format = distinguishingFormatter([from, to], undefined, 3)
  return [(beyond ? (colorColumn || model.maximize ? '≤ ' : '≥ ') : '') + format(from), format(to)]
}

// MarkerLegendWithStoppedFilter explains the marks of the trials, if they have several, and can leave out those that
// were stopped early.
export function MarkerLegendWithStoppedFilter({ model }: { model: SweepModel }) {
  const [early, setEarly] = useUrlParam('stopped', 'rings')
  const { countsByKind: counts } = model
  const names = model.kindNames.slice(0, TrialKind.pending) // a pending trial has no mark
  if (names.filter((_, kind) => counts[kind]).length < 2 && early !== 'same') return null
  return (
    <span class="kinds">
      {names.map(
        (name, kind) =>
          counts[kind]! > 0 && (
            <span key={name} class={`state ${kind === TrialKind.short ? 'stopped' : name}`}>
              {name}
            </span>
          ),
      )}
      {(counts[TrialKind.stopped]! > 0 || early === 'same') && (
        <Select
          label="stopped early"
          value={early}
          options={[
            ['rings', 'shown'],
            'hidden',
            ...(isMultiSweep(model.sweep) || counts[TrialKind.running]
              ? []
              : [['same', `at the same ${stepName()}`] as [string, string]]),
          ]}
          onChange={setEarly}
        />
      )}
    </span>
  )
}
