// The arrangement of the filter and the views, for one sweep or several.

import { type ComponentChildren } from 'preact'
import { isMultiSweep } from '../api/paths'
import { type Artifact } from '../api/trials'
import { type TrialData } from '../trials/data'
import { type FilteredTrials, useFilteredTrials } from '../trials/hooks'
import { SweepModel } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { SweepGallery } from './artifacts'
import { Curves } from './curves'
import { FilterBar } from './filter'
import { HeatMap } from './heatmap'
import { Leaderboard } from './leaderboard'
import { SweepMetrics } from './metrics'
import { ParallelCoordinates } from './parallel'
import { SearchProgress } from './progress'
import { Scatter } from './scatter'
import { SlicePlots } from './slices'
import { TrialTable } from './table'
import { Timeline } from './timeline'

// WithFilter shows its children once the filter in the address is applied.
export function WithFilter(p: { data: TrialData; children(trials: FilteredTrials): ComponentChildren }) {
  const trials = useFilteredTrials(p.data)
  return trials ? p.children(trials) : <p class="empty">Loading the trials…</p>
}

interface TrialViewsProps {
  model: SweepModel
  textModel: SweepModel // see useModelAfterFigures
  onTagged: (() => void) | undefined // missing if the user may not change the trials
  canRerun?: boolean
  warnings?: ComponentChildren // shown above the summary
  showsTradeoffs?: boolean // the scatter plot is then a main result
  isBuiltIn?: boolean // whether a built-in trainer has saved the images
  summary?: ComponentChildren // shown beside the curves
  failures?: ComponentChildren // shown below the curves
  children?: ComponentChildren // shown below the table
}

// A built-in trainer saves generated images after each epoch, and they are its result. Its other images, such as
// attention maps, only explain a model.
const areGenerated = (images: Artifact[]): boolean => images.some((image) => image.unit)
const areExplanations = (images: Artifact[]): boolean => !areGenerated(images)
const areAny = (): boolean => true

// TrialViews has the filter and all views of the trials. The curves are beside the summary, so a long summary cannot
// push them off the first screen.
export function TrialViews({ model, textModel, showsTradeoffs = false, isBuiltIn, ...p }: TrialViewsProps) {
  const { hasResults, countsByKind, axisParameters, rows } = model
  const tunedAxes = axisParameters.filter((c) => c.role !== 'average').length
  const heat = model.isRankable && rows > 2 && (!model.budget || countsByKind[TrialKind.finished]! > 2) && tunedAxes > 1
  const hasCurves = countsByKind[TrialKind.running]! > 0 || model.metrics.some((m) => m.values.some((v) => v === v))
  const several = rows > 1 // one trial has only its curves to show
  return (
    <>
      <FilterBar model={textModel} />
      {p.warnings}
      <div class="answer overview">
        {p.summary}
        {model.singleValued ? <SearchProgress model={model} height={300} /> : hasCurves && <Curves model={model} />}
        {several && <Leaderboard model={textModel} />}
      </div>
      {showsTradeoffs && (
        <div class="answer cards">
          <Scatter model={model} />
        </div>
      )}
      {p.failures}
      <div class="views alone first">
        {!isMultiSweep(model.sweep) && <SweepGallery model={textModel} showIf={isBuiltIn ? areGenerated : areAny} />}
        <SweepMetrics model={model} />
        <TrialTable model={textModel} onTagged={p.onTagged} canRerun={p.canRerun ?? false} />
      </div>
      {p.children}
      <div class={several ? 'views' : 'views alone'}>
        {!showsTradeoffs && hasResults && rows > 2 && <Scatter model={model} wide={!heat} />}
        {heat && <HeatMap model={model} wide={showsTradeoffs} />}
        {hasResults && several && tunedAxes > 1 && <ParallelCoordinates model={model} />}
        {isBuiltIn && <SweepGallery model={textModel} showIf={areExplanations} />}
        {hasResults && rows > 2 && axisParameters.length > 1 && <SlicePlots model={model} />}
        {several && model.startTimes.some((v) => v > 0) && <Timeline model={model} />}
      </div>
    </>
  )
}
