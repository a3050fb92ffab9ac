// The images among the artifacts: of many trials at the same epoch, with one slider for all, or of one trial over its
// epochs.

import { type ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { artifactUrl, queryString, sweepApiPath } from '../api/paths'
import { getJsonWhenOnline } from '../api/requests'
import { useThrottledRequest } from '../api/throttle'
import { type Artifact, type JsonNumber, parseNumberOrNaN } from '../api/trials'
import { columnTitle } from '../trials/column'
import { formatIndexRanges } from '../trials/curvedata'
import { useSelection } from '../trials/hooks'
import { displayFactorOf, labelOf } from '../trials/labels'
import { type SweepModel } from '../trials/model'
import { memo } from '../ui/components'
import { Select } from '../ui/controls'
import { formatBytes, formatCount, formatNumber, formatWithCommas } from '../ui/format'
import { Link } from '../ui/link'
import { useUrlParam } from '../ui/url'

type NotLoaded = null

interface ScoredArtifact extends Artifact {
  score?: { metric: string; value: JsonNumber } // the objective at the epoch or step of an image
}

// useArtifacts returns the artifacts of some trials; null until they are loaded. It loads them again when reloadKey
// changes.
function useArtifacts(
  sweep: string,
  trialIndices: number[],
  reloadKey: unknown,
  replaced = '',
): ScoredArtifact[] | NotLoaded {
  const [list, set] = useState<ScoredArtifact[] | null>(null)
  const trials = formatIndexRanges([...new Set(trialIndices)])
  const path = `${sweepApiPath(sweep)}/artifacts${queryString({ trials, scores: 'true', replaced })}`
  useThrottledRequest(async () => set(trials ? await getJsonWhenOnline<ScoredArtifact[]>(path) : []), [path, reloadKey])
  return list
}

const formatScore = ({ score }: ScoredArtifact): string =>
  score ? `${labelOf(score.metric)} ${formatNumber(parseNumberOrNaN(score.value) * displayFactorOf(score.metric))}` : ''

const formatStep = ({ unit, step }: Artifact): string => (unit ? `${unit} ${formatWithCommas(step)}` : '')

// describeImage names the epoch of a trial's image, and the score there. Without such a score, it has the trial's
// result.
function describeImage(trial: GalleryTrial, image: ScoredArtifact): string {
  if (image.score) return `${formatScore(image)} at ${formatStep(image)}`
  return [formatStep(image), trial.value && `trial’s result ${trial.value}`].filter(Boolean).join(', ')
}

// seriesDisplayName shortens the name of a series for display: samples-epoch-*.png becomes samples.
const seriesDisplayName = (filePattern: string): string =>
  filePattern.replace(/\.[^./]+$/, '').replace(/[-_ .]*(epoch|step|iteration|iter|ep)s?[-_= .]*\*\/?/i, '') || 'images'

// latestImageByTrial returns each trial's image at a step, or its last image before this step.
function latestImageByTrial(seriesImages: ScoredArtifact[], maxStep: number): Map<number, ScoredArtifact> {
  const out = new Map<number, ScoredArtifact>()
  for (const a of seriesImages) {
    const best = out.get(a.index)
    if (a.step <= maxStep && !(best && best.step > a.step)) out.set(a.index, a)
  }
  return out
}

interface GalleryTrial {
  index: number
  value?: string // its result
  text?: string // of its parameters
}

// Gallery shows an image of each trial. It is hidden until one of the trials has an image.
export function Gallery(p: {
  sweep: string
  trials: GalleryTrial[]
  reloadKey: unknown
  ranked?: boolean
  remaining?: number
  showMore?(): void
  onHover?(index: number): void
  hovered?: number
  showIf?(images: Artifact[]): boolean
}) {
  // The enlarged view keeps its trial, even if better trials displace it from the list.
  const [opened, open] = useState<GalleryTrial | null>(null)
  const enlarged = p.trials.find((t) => t.index === opened?.index) ?? opened
  const indices = [...p.trials, ...(enlarged ? [enlarged] : [])].map((t) => t.index)
  const all = useArtifacts(p.sweep, indices, p.reloadKey)
  const [chosen, choose] = useUrlParam('img', '')
  const [at, setAt] = useUrlParam('at', '')
  const images = (all ?? []).filter((a) => a.image)
  if (images.length === 0 || p.showIf?.(images) === false) return null

  const kinds = [...new Set(images.map((a) => a.series))]
  const countSteps = (kind: string) => new Set(images.filter((a) => a.series === kind).map((a) => a.step)).size
  // The series with the most steps is the most interesting.
  const series = kinds.includes(chosen) ? chosen : (kinds.sort((a, b) => countSteps(b) - countSteps(a))[0] ?? '')
  const seriesImages = images.filter((a) => a.series === series)
  const steps = [...new Set(seriesImages.map((a) => a.step))].sort((a, b) => a - b)
  const last = steps[steps.length - 1] ?? 0
  const currentStep = at === '' ? last : (steps.filter((s) => s <= Number(at)).pop() ?? steps[0] ?? 0)
  const unit = seriesImages[0]?.unit ?? 'step'
  const shown = latestImageByTrial(seriesImages, currentStep)
  const tiles = p.trials.flatMap((t) => {
    const image = shown.get(t.index)
    return image ? [{ ...t, image }] : []
  })
  const without = p.trials.length - tiles.length
  const enlargedImage = enlarged && shown.get(enlarged.index)
  const slider = steps.length > 1 && (
    <StepSlider
      unit={unit}
      steps={steps}
      currentStep={currentStep}
      onChange={(v) => setAt(v === last ? '' : String(v))}
    />
  )
  return (
    <section class="figure wide" aria-label="Images">
      <header>
        <h2>Images</h2>
        <div class="controls">
          {kinds.length > 1 && (
            <Select
              label="of"
              value={series}
              options={kinds.map((k): [string, string] => [k, seriesDisplayName(k)])}
              onChange={choose}
            />
          )}
          {slider}
        </div>
      </header>
      <ul class="pictures" onPointerLeave={() => p.onHover?.(-1)}>
        {tiles.map((t) => (
          <li key={t.index} class={t.index === p.hovered ? 'hover' : ''} onPointerEnter={() => p.onHover?.(t.index)}>
            <Thumbnail sweep={p.sweep} image={t.image} onOpen={() => open(t)} />
            <p>
              <Link to={`/sweep/${encodeURIComponent(p.sweep)}/${t.index}`}>trial {t.index}</Link>
            </p>
            <p class="score">{describeImage(t, t.image)}</p>
            <p class="quiet">{t.text}</p>
          </li>
        ))}
      </ul>
      {tiles.length === 0 && <p class="empty">None of these trials has an image yet.</p>}
      <p class="note">
        {p.remaining
          ? `${p.ranked ? 'The best ' : ''}${formatWithCommas(p.trials.length)} of ${formatCount(p.trials.length + p.remaining, 'trial')}. `
          : ''}
        {without > 0 && tiles.length > 0 ? `Not shown: ${formatCount(without, 'trial')} without an image. ` : ''}
        {p.remaining && p.showMore ? (
          <button class="quiet" onClick={p.showMore}>
            show more
          </button>
        ) : null}
      </p>
      <OnWorkersNote artifacts={tiles.map((t) => t.image)} />
      {enlarged && (
        <ImageDialog
          sweep={p.sweep}
          image={enlargedImage}
          title={`Trial ${enlarged.index}`}
          text={
            enlargedImage ? [describeImage(enlarged, enlargedImage), enlarged.text].filter(Boolean).join(' · ') : ''
          }
          onMove={(offset) => open(neighbor(tiles, (t) => t.index === enlarged.index, offset) ?? enlarged)}
          onClose={() => open(null)}
        >
          {slider}
        </ImageDialog>
      )}
    </section>
  )
}

// neighbor returns the item after or before the current one. The first follows the last.
function neighbor<T>(list: T[], isCurrent: (item: T) => boolean, offset: number): T | undefined {
  return list.at((list.findIndex(isCurrent) + offset) % list.length)
}

// SweepGallery shows the images of the best trials that pass the filter.
export const SweepGallery = memo(function SweepGallery({
  model,
  showIf,
}: {
  model: SweepModel
  showIf(images: Artifact[]): boolean
}) {
  // About two rows, because the table of trials comes below.
  const [limit, setLimit] = useState(innerWidth < 640 ? 4 : 16)
  useSelection(model)
  const captionParameters = model.byImportance(model.parameters).slice(0, 3)
  const ranked = model.sortedRows()
  const trials = Array.from(ranked.subarray(0, limit), (row) => ({
    index: model.trialNumber(row),
    value: model.isRankable ? model.formatCell(model.best, row) : '',
    text: captionParameters.map((c) => `${columnTitle(c)} ${model.formatCell(c, row)}`).join(', '),
  }))
  return (
    <Gallery
      sweep={model.sweep}
      trials={trials}
      reloadKey={model.data}
      ranked={model.isRankable}
      showIf={showIf}
      remaining={Math.max(0, ranked.length - limit)}
      showMore={() => setLimit(limit * 2)}
      onHover={(index) => model.selection.setHover(model.rowOfTrial(index))}
      hovered={model.selection.hover < 0 ? -1 : model.trialNumber(model.selection.hover)}
    />
  )
})

// StepSlider is a slider over the epochs or steps that have images.
function StepSlider({
  unit,
  steps,
  currentStep,
  onChange,
}: {
  unit: string
  steps: number[]
  currentStep: number
  onChange(step: number): void
}) {
  return (
    <label class="select steps">
      <span>{unit}</span>
      <input
        type="range"
        min="0"
        max={steps.length - 1}
        value={steps.indexOf(currentStep)}
        aria-valuetext={`${unit} ${currentStep}`}
        onInput={(e) => onChange(steps[Number(e.currentTarget.value)]!)}
      />
      <output>{formatWithCommas(currentStep)}</output>
    </label>
  )
}

const describeSize = (a: Artifact): string => formatBytes(a.size) + (a.kept ? '' : `, only on worker ${a.worker}`)

// OnWorkersNote says why some of the artifacts cannot be opened, and where they are.
function OnWorkersNote({ artifacts }: { artifacts: Artifact[] }) {
  if (artifacts.every((a) => a.kept)) return null
  return (
    <p class="note">
      Files that are only on a worker cannot be opened here. They are under <code>artifacts/</code> in that worker’s
      swath home directory. The coordinator keeps copies only within its <code>--artifact-quota</code> and free disk
      space, and gets large files when their trial has ended.
    </p>
  )
}

function Thumbnail({ sweep, image: a, onOpen }: { sweep: string; image: Artifact; onOpen(): void }) {
  if (!a.kept) return <span class="missing">{describeSize(a)}</span>
  return (
    <button class="picture" onClick={onOpen} aria-label={`enlarge ${a.name} of trial ${a.index}`}>
      <img
        src={artifactUrl(sweep, a)}
        alt=""
        loading="lazy"
        decoding="async"
        onLoad={(e) => {
          pixelateIfEnlarged(e.currentTarget)
          setListAspectRatio(e.currentTarget)
        }}
      />
    </button>
  )
}

// pixelateIfEnlarged shows the pixels of an enlarged small image as squares instead of blurring them.
const pixelateIfEnlarged = (image: HTMLImageElement) =>
  image.classList.toggle('pixels', image.naturalWidth > 0 && image.naturalWidth < image.clientWidth)

// setListAspectRatio reserves the same space for all images of a list, in the shape of a loaded image. So the page does
// not jump while others load.
const setListAspectRatio = (image: HTMLImageElement): void => {
  const ratio = Math.min(4, Math.max(0.4, image.naturalWidth / image.naturalHeight))
  if (ratio) image.closest('ul')?.style.setProperty('--ratio', String(ratio))
}

// ImageDialog shows one image as large as the window allows. The arrow keys show the previous and next image.
function ImageDialog(p: {
  sweep: string
  image: Artifact | null | undefined
  title: string
  text: string
  onMove(offset: number): void
  onClose(): void
  children?: ComponentChildren
}) {
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  const onKeyDown = (e: KeyboardEvent) => {
    const offset = { ArrowLeft: -1, ArrowRight: 1 }[e.key]
    if (!offset || e.target instanceof HTMLInputElement) return
    e.preventDefault()
    p.onMove(offset)
  }
  return (
    <dialog
      ref={dialog}
      class="large"
      aria-label={p.title}
      onClose={p.onClose}
      onKeyDown={onKeyDown}
      onClick={(e) => {
        if (e.target === dialog.current) dialog.current?.close()
      }}
    >
      <header class="head">
        <h2>{p.title}</h2>
        <div class="controls">
          {p.children}
          <button onClick={() => p.onMove(-1)} aria-label="previous image">
            ←
          </button>
          <button onClick={() => p.onMove(1)} aria-label="next image">
            →
          </button>
          <button onClick={() => dialog.current?.close()}>Close</button>
        </div>
      </header>
      <p class="quiet caption">{p.text}</p>
      {p.image?.kept ? (
        <>
          <img
            src={artifactUrl(p.sweep, p.image)}
            alt={p.image.name}
            onLoad={(e) => pixelateIfEnlarged(e.currentTarget)}
          />
          <p class="note">
            <a href={artifactUrl(p.sweep, p.image)} download={p.image.name.split('/').pop()}>
              {p.image.name}
            </a>{' '}
            {formatBytes(p.image.size)}
          </p>
        </>
      ) : (
        <span class="missing">{p.image ? describeSize(p.image) : 'This trial has no image up to this point.'}</span>
      )}
    </dialog>
  )
}

// TrialArtifacts shows the artifacts of a trial: its images in order, then links to other files.
export function TrialArtifacts({ sweep, index, reloadKey }: { sweep: string; index: number; reloadKey: unknown }) {
  const all = useArtifacts(sweep, [index], reloadKey, 'true')
  const [enlargedName, enlarge] = useState('') // a position would change when new images arrive
  if (!all || all.length === 0) return null
  const images = all.filter((a) => a.image)
  const count = (kind: string) => images.filter((a) => a.series === kind).length
  const kinds = [...new Set(images.map((a) => a.series))].sort((a, b) => count(b) - count(a))
  const ordered = kinds.flatMap((k) => images.filter((a) => a.series === k).sort((a, b) => a.step - b.step))
  const others = all.filter((a) => !a.image)
  const name = (a: Artifact) => (a.unit ? `${seriesDisplayName(a.series)}, ${formatStep(a)}` : a.name)
  const enlarged = ordered.find((a) => a.name === enlargedName)
  return (
    <section aria-label="Artifacts">
      <h2>Artifacts</h2>
      {ordered.length > 0 && (
        <ul class="pictures strip">
          {ordered.map((a) => (
            <li key={a.name}>
              <Thumbnail sweep={sweep} image={a} onOpen={() => enlarge(a.name)} />
              <p title={a.name}>{name(a)}</p>
              {a.score && <p class="score">{formatScore(a)}</p>}
            </li>
          ))}
        </ul>
      )}
      {others.length > 0 && (
        <ul class="files">
          {others.map((a) => (
            <li key={a.name}>
              {a.kept ? <a href={artifactUrl(sweep, a)}>{a.name}</a> : a.name}{' '}
              <span class="quiet">{describeSize(a)}</span>
            </li>
          ))}
        </ul>
      )}
      <OnWorkersNote artifacts={all} />
      {enlarged && (
        <ImageDialog
          sweep={sweep}
          image={enlarged}
          title={`Trial ${index}`}
          text={[name(enlarged), formatScore(enlarged)].filter(Boolean).join(' · ')}
          onMove={(offset) => enlarge(neighbor(ordered, (a) => a === enlarged, offset)!.name)}
          onClose={() => enlarge('')}
        />
      )}
    </section>
  )
}
