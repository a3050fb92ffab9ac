// The arrangement of the filter and the views, for one sweep or several.

import { type ComponentChildren } from 'preact'
import { isMultiSweep } from '../api/paths'
import { type Warning } from '../api/sweeps'
import { type Artifact } from '../api/trials'
import { SweepModel, TrialKind } from '../trials/model'
import { ResultWarnings } from '../ui/warnings'
import { SweepGallery } from './artifacts'
import { Curves } from './curves'
import { FilterBar } from './filter'
import { HeatMap } from './heatmap'
import { Leaderboard } from './leaderboard'
import { SweepMetrics } from './metrics'
import { ParallelCoordinates, axisParametersWithoutSeeds } from './parallel'
import { SearchProgress } from './progress'
import { Scatter } from './scatter'
import { SlicePlots } from './slices'
import { TrialTable } from './table'
import { Timeline } from './timeline'

interface TrialViewsProps {
  model: SweepModel
  importanceOrder: string[]
  running: boolean
  editable: boolean
  warnings?: Warning[]
  scatter?: boolean
  isBuiltIn?: boolean // whether a built-in trainer has saved the images
  summary?: ComponentChildren // shown beside the curves
  failures?: ComponentChildren // shown below the curves
  children?: ComponentChildren // shown below the table
}

// TrialViews has the filter and all views of the trials. The curves are beside the summary, so a long summary cannot
// push them off the first screen.
export function TrialViews({
  model,
  importanceOrder,
  running,
  editable,
  warnings = [],
  scatter = true,
  isBuiltIn = false,
  summary,
  failures,
  children,
}: TrialViewsProps) {
  const metrics = model.metrics.map((m) => m.label)
  // A larger budget may add values.
  const curves = model.metrics.filter((m) => m.kind !== 'score' || model.budget).map((m) => m.label)
  const { isRankable, hasResults: measured } = model
  const heat =
    isRankable &&
    model.rows > 2 &&
    (!model.budget || model.countsByKind[TrialKind.finished]! > 2) &&
    model.axisParameters.filter((p) => p.label !== 'seed').length > 1
  // A result means nothing without its separate and compared parameters.
  const order = [...model.partitionParameters.map((c) => c.label), ...importanceOrder]
  const several = model.rows > 1 // one trial has only its curves to show
  // A built-in trainer saves generated images after each epoch, and they are its result. Its other images, such as
  // attention maps, only explain a model.
  const leadsPage = (images: Artifact[]) => !isBuiltIn || images.some((image) => image.unit)
  return (
    <>
      <FilterBar model={model} />
      <ResultWarnings warnings={warnings} />
      <div class="answer overview">
        {summary}
        {model.singleValued ? (
          <SearchProgress model={model} height={300} />
        ) : (
          (running || model.metrics.some((m) => m.values.some((v) => v === v))) && (
            <Curves model={model} importanceOrder={order} metrics={metrics} />
          )
        )}
        {several && <Leaderboard model={model} importanceOrder={order} />}
      </div>
      {failures}
      <div class="views alone first">
        {!isMultiSweep(model.sweep) && (
          <SweepGallery model={model} importanceOrder={importanceOrder} showIf={leadsPage} />
        )}
        {curves.some((m) => m !== 'epoch' && m !== model.result.label) && (
          <SweepMetrics model={model} metrics={curves} />
        )}
        <TrialTable model={model} importanceOrder={order} editable={editable} />
      </div>
      {children}
      <div class={several ? 'views' : 'views alone'}>
        {scatter && measured && model.rows > 2 && (
          <Scatter model={model} importanceOrder={importanceOrder} wide={!heat} />
        )}
        {heat && <HeatMap model={model} importanceOrder={importanceOrder} wide={!scatter} />}
        {measured && several && axisParametersWithoutSeeds(model).length > 1 && (
          <ParallelCoordinates model={model} importanceOrder={order} />
        )}
        {isBuiltIn && (
          <SweepGallery model={model} importanceOrder={importanceOrder} showIf={(images) => !leadsPage(images)} />
        )}
        {measured && model.rows > 2 && model.axisParameters.length > 1 && (
          <SlicePlots model={model} importanceOrder={importanceOrder} />
        )}
        {several && model.columns.some((c) => c.of === 'start' && c.values.some((v) => v > 0)) && (
          <Timeline model={model} />
        )}
      </div>
    </>
  )
}
