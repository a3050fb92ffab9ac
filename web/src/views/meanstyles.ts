// The names, colors and dashes of mean curves.

import { trialLabel } from '../api/paths'
import { colors } from '../draw/colors'
import { baselineDash, isHighlighted, rowColorLookup } from '../draw/paint'
import { type Column } from '../trials/column'
import { type MeanCurve, exponentialMovingAverage } from '../trials/curvedata'
import { type SweepModel, byBest } from '../trials/model'

// StyledMean is a mean, and how it is drawn.
export interface StyledMean extends MeanCurve {
  text: string // its name, and the number of its trials
  shortText: string // replaces a name that cannot be cut
  isList: boolean // the name has several values, and says nothing if some are cut
  color: string
  dash: number[]
  behind: boolean // it has no name, and is gray
}

const dashes = [[], [6, 3], [2, 2], [8, 3, 2, 3]]
const maxStyledGroups = 16 // up to this many groups are told apart by colors and dashes
const coloredGroups = 6 // with more groups, only this many of the best have a color

// styleMeanCurves names and styles means. The controls name the parameters.
export function styleMeanCurves(
  model: SweepModel,
  means: MeanCurve[],
  groupedBy: Column[],
  smoothingWeight: number,
  perConfiguration: boolean,
): StyledMean[] {
  const rows = means.map((m) => m.trials.map((t) => model.rowOfTrial(t)))
  const color = rowColorLookup(model)
  // A configuration has the same color as its trials have in the other views.
  const asTrial = (row: number) => ({
    color: isHighlighted(model, row) ? color(row) : colors.quiet,
    dash: model.isBaseline(row) ? baselineDash : [],
    behind: !isHighlighted(model, row),
  })
  const style =
    perConfiguration && model.color === byBest
      ? (i: number) => asTrial(rows[i]![0]!)
      : withTrialColors(model, groupedBy, rows, chooseGroupStyles(model, groupedBy, rows))
  const { leadingRows } = model // the leaderboard names a configuration by these trials
  return means.map((m, i) => ({
    ...m,
    ...style(i),
    shortText: trialLabel(
      model.sweep,
      model.trialNumber(leadingRows.find((r) => rows[i]!.includes(r)) ?? rows[i]![0]!),
    ),
    isList: groupedBy.length > 1,
    text: `${perConfiguration && model.isBaseline(rows[i]![0]!) ? 'baseline' : groupedBy.map((p) => model.formatCell(p, rows[i]![0]!)).join(', ')}${isNarrowScreen() ? '' : ` (${m.count})`}`,
    mean: exponentialMovingAverage(m.mean, smoothingWeight),
    low: exponentialMovingAverage(m.low, smoothingWeight),
    high: exponentialMovingAverage(m.high, smoothingWeight),
  }))
}

type GroupStyles = (groupIndex: number) => Pick<StyledMean, 'color' | 'dash' | 'behind'>

// withTrialColors gives each group the color that its trials have in the other views, if that color stands for a
// parameter of the groups, or if each group is one of the best configurations. Dashes tell groups of one color apart.
function withTrialColors(
  model: SweepModel,
  groupedBy: Column[],
  rowsByGroup: number[][],
  styles: GroupStyles,
): GroupStyles {
  const isOneHighlight = (rows: number[]) =>
    rows.every((r) => isHighlighted(model, r) && model.highlightRanks[r] === model.highlightRanks[rows[0]!])
  const showsBest = model.color === byBest && !model.multiObjective && rowsByGroup.every(isOneHighlight)
  if (!showsBest && !groupedBy.some((c) => c.name === model.color)) return styles
  const colorOfRow = rowColorLookup(model)
  const groupColors = rowsByGroup.map(([row]) => colorOfRow(row!))
  return (i) => {
    if (styles(i).behind) return styles(i)
    const color = groupColors[i]!
    const earlier = groupColors.slice(0, i).filter((other, k) => other === color && !styles(k).behind)
    return { color, dash: dashes[earlier.length % dashes.length]!, behind: false }
  }
}

// chooseGroupStyles chooses colors and dashes that tell groups apart. Up to eight groups have a color each. Of more
// groups, one parameter has the colors and the other one the dashes. If that is not enough, the best groups have
// colors, and the others are gray.
function chooseGroupStyles(model: SweepModel, groupedBy: Column[], rowsByGroup: number[][]): GroupStyles {
  const { series } = colors
  if (rowsByGroup.length <= series.length) return (i) => ({ color: series[i]!, dash: [], behind: false })
  const [hue, dash] = groupedBy
    .map((c) => ({ c, of: [...new Set(rowsByGroup.map(([r]) => c.values[r!]!))] }))
    .sort((a, b) => b.of.length - a.of.length)
  if (
    groupedBy.length === 2 &&
    rowsByGroup.length <= maxStyledGroups &&
    hue!.of.length <= series.length &&
    dash!.of.length <= dashes.length
  ) {
    const place = ({ c, of }: { c: Column; of: number[] }, i: number) => of.indexOf(c.values[rowsByGroup[i]![0]!]!)
    return (i) => ({ color: series[place(hue!, i)]!, dash: dashes[place(dash!, i)]!, behind: false })
  }
  const ranks = new Map([...model.sortedRows()].map((row, rank) => [row, rank]))
  const rank = (rows: number[]) => rows.reduce((sum, r) => sum + (ranks.get(r) ?? ranks.size), 0) / rows.length
  const best = rowsByGroup
    .map((rows, i) => ({ i, rank: rank(rows) }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, coloredGroups)
    .map((g) => g.i)
  return (i) => ({ color: series[best.indexOf(i)] ?? colors.quiet, dash: [], behind: !best.includes(i) })
}

export const isNarrowScreen = (): boolean => innerWidth < 600
