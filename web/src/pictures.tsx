// The pictures among the artifacts: of many trials at the same epoch, with one slider for all, or of one trial over its epochs.

import { type ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Artifact, artifactPath, get, query, sweepPath } from './api'
import { byImportance, nameOf } from './column'
import { ranges } from './curvedata'
import { Select } from './figure'
import { bytes, plural, whole } from './format'
import { Link } from './link'
import { type Model } from './model'
import { usePaced } from './pace'
import { useChanges } from './parts'
import { useView } from './view'

// useArtifacts returns the artifacts of some trials; null until they are loaded. It loads them again when stamp changes.
export function useArtifacts(sweep: string, indices: number[], stamp: unknown): Artifact[] | null {
  const [list, set] = useState<Artifact[] | null>(null)
  const trials = ranges(indices)
  usePaced(
    () => (trials ? get<Artifact[]>(`${sweepPath(sweep)}/artifacts${query({ trials })}`).then(set) : Promise.resolve()),
    [sweep, trials, stamp],
  )
  return list
}

// seriesName shortens the name of a series for people: samples-epoch-*.png becomes samples.
const seriesName = (series: string): string =>
  series.replace(/\.[^./]+$/, '').replace(/[-_ .]*(epoch|step|iteration|iter|ep)s?[-_= .]*\*\/?/i, '') || 'images'

// atStep returns each trial's picture at a step, or its last picture before this step.
function atStep(pictures: Artifact[], step: number): Map<number, Artifact> {
  const out = new Map<number, Artifact>()
  for (const a of pictures) {
    const best = out.get(a.index)
    if (a.step <= step && !(best && best.step > a.step)) out.set(a.index, a)
  }
  return out
}

interface Described {
  index: number
  value?: string // of the objective
  text?: string // of its parameters
}

// Gallery shows a picture of each trial. It is hidden until one of the trials has a picture.
export function Gallery(p: {
  sweep: string
  trials: Described[]
  stamp: unknown
  ranked?: boolean
  more?: number
  showMore?(): void
  hover?(index: number): void
  hovered?: number
}) {
  const all = useArtifacts(
    p.sweep,
    p.trials.map((t) => t.index),
    p.stamp,
  )
  const [chosen, choose] = useView('img', '')
  const [at, setAt] = useView('at', '')
  const [large, setLarge] = useState(-1)
  const seen = useRef(false)
  const images = (all ?? []).filter((a) => a.image)
  seen.current ||= images.length > 0
  if (!seen.current) return null

  const kinds = [...new Set(images.map((a) => a.series))]
  const steps = (kind: string) => new Set(images.filter((a) => a.series === kind).map((a) => a.step)).size
  const series = kinds.includes(chosen) ? chosen : (kinds.sort((a, b) => steps(b) - steps(a))[0] ?? '') // the series with the most steps is the most interesting
  const pictures = images.filter((a) => a.series === series)
  const places = [...new Set(pictures.map((a) => a.step))].sort((a, b) => a - b)
  const last = places[places.length - 1] ?? 0
  const place = at === '' ? last : (places.filter((s) => s <= Number(at)).pop() ?? places[0] ?? 0)
  const unit = pictures[0]?.unit ?? 'step'
  const shown = atStep(pictures, place)
  const tiles = p.trials.flatMap((t) => {
    const picture = shown.get(t.index)
    return picture ? [{ ...t, picture, late: picture.step !== place }] : []
  })
  const without = p.trials.length - tiles.length
  return (
    <section class="figure wide" aria-label="Images">
      <header>
        <h2>Images</h2>
        <div class="controls">
          {kinds.length > 1 && (
            <Select
              label="of"
              value={series}
              options={kinds.map((k): [string, string] => [k, seriesName(k)])}
              choose={choose}
            />
          )}
          {places.length > 1 && (
            <Steps unit={unit} places={places} place={place} choose={(v) => setAt(v === last ? '' : String(v))} />
          )}
        </div>
      </header>
      <ul class="pictures" onPointerLeave={() => p.hover?.(-1)}>
        {tiles.map((t, i) => (
          <li key={t.index} class={t.index === p.hovered ? 'hover' : ''} onPointerEnter={() => p.hover?.(t.index)}>
            <Picture sweep={p.sweep} picture={t.picture} open={() => setLarge(i)} />
            <p>
              <Link to={`/sweep/${encodeURIComponent(p.sweep)}/${t.index}`}>trial {t.index}</Link>
              {t.value && <b>{t.value}</b>}
            </p>
            <p class="quiet">{[t.late && `at ${unit} ${whole(t.picture.step)}`, t.text].filter(Boolean).join(', ')}</p>
          </li>
        ))}
      </ul>
      {tiles.length === 0 && <p class="empty">None of these trials has an image yet.</p>}
      <p class="note">
        {p.more
          ? `${p.ranked ? 'The best ' : ''}${whole(p.trials.length)} of ${plural(p.trials.length + p.more, 'trial')}. `
          : ''}
        {without > 0 && tiles.length > 0 ? `Not shown: ${plural(without, 'trial')} without an image. ` : ''}
        {p.more && p.showMore ? (
          <button class="quiet" onClick={p.showMore}>
            show more
          </button>
        ) : null}
      </p>
      {large >= 0 && tiles[large] && (
        <Large
          sweep={p.sweep}
          picture={tiles[large].picture}
          title={`Trial ${tiles[large].index}`}
          text={[tiles[large].value, tiles[large].text].filter(Boolean).join(' · ')}
          move={(by) => setLarge((large + by + tiles.length) % tiles.length)}
          close={() => setLarge(-1)}
        >
          {places.length > 1 && (
            <Steps unit={unit} places={places} place={place} choose={(v) => setAt(v === last ? '' : String(v))} />
          )}
        </Large>
      )}
    </section>
  )
}

// SweepGallery shows the pictures of the best trials that pass the filter.
export function SweepGallery({ model, important }: { model: Model; important: string[] }) {
  const [most, setMost] = useState(innerWidth < 640 ? 4 : 16) // about two rows, because the table of trials comes below
  useChanges(model, ['data', 'filter', 'hover'])
  const told = byImportance(model.parameters, important).slice(0, 3)
  const ranked = model.ranked()
  const trials = Array.from(ranked.subarray(0, most), (row) => ({
    index: model.index(row),
    value: model.judged ? model.text(model.best, row) : '',
    text: told.map((c) => `${nameOf(c)} ${model.text(c, row)}`).join(', '),
  }))
  return (
    <Gallery
      sweep={model.sweep}
      trials={trials}
      stamp={model.dataVersion}
      ranked={model.judged}
      more={Math.max(0, ranked.length - most)}
      showMore={() => setMost(most * 2)}
      hover={(index) => model.setHover(model.row(index))}
      hovered={model.hover < 0 ? -1 : model.index(model.hover)}
    />
  )
}

// Steps is a slider over the epochs or steps that have pictures.
function Steps({
  unit,
  places,
  place,
  choose,
}: {
  unit: string
  places: number[]
  place: number
  choose(step: number): void
}) {
  return (
    <label class="select steps">
      <span>{unit}</span>
      <input
        type="range"
        min="0"
        max={places.length - 1}
        value={places.indexOf(place)}
        aria-valuetext={`${unit} ${place}`}
        onInput={(e) => choose(places[Number(e.currentTarget.value)]!)}
      />
      <output>{whole(place)}</output>
    </label>
  )
}

function Picture({ sweep, picture: a, open }: { sweep: string; picture: Artifact; open(): void }) {
  if (!a.kept)
    return (
      <span class="missing">
        {bytes(a.size)}, on {a.worker} only
      </span>
    )
  return (
    <button class="picture" onClick={open} aria-label={`enlarge ${a.name} of trial ${a.index}`}>
      <img
        src={artifactPath(sweep, a)}
        alt=""
        loading="lazy"
        decoding="async"
        onLoad={(e) => {
          sharpen(e.currentTarget)
          shape(e.currentTarget)
        }}
      />
    </button>
  )
}

// sharpen shows the pixels of an enlarged small picture as squares instead of blurring them.
const sharpen = (i: HTMLImageElement) =>
  i.classList.toggle('pixels', i.naturalWidth > 0 && i.naturalWidth < i.clientWidth)

// shape reserves the same space for all pictures of a list, in the shape of a loaded picture. So the page does not jump while others load.
const shape = (i: HTMLImageElement) => {
  const ratio = Math.min(4, Math.max(0.4, i.naturalWidth / i.naturalHeight))
  if (ratio) i.closest('ul')?.style.setProperty('--ratio', String(ratio))
}

// Large shows one picture as large as the window allows. The arrow keys show the previous and next image.
function Large(p: {
  sweep: string
  picture: Artifact
  title: string
  text: string
  move(by: number): void
  close(): void
  children?: ComponentChildren
}) {
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  const keys = (e: KeyboardEvent) => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[e.key]
    if (!by || e.target instanceof HTMLInputElement) return
    e.preventDefault()
    p.move(by)
  }
  return (
    <dialog
      ref={dialog}
      class="large"
      aria-label={p.title}
      onClose={p.close}
      onKeyDown={keys}
      onClick={(e) => {
        if (e.target === dialog.current) dialog.current?.close()
      }}
    >
      <header class="head">
        <h2>{p.title}</h2>
        <span class="quiet">{p.text}</span>
        <div class="controls">
          {p.children}
          <button onClick={() => p.move(-1)} aria-label="previous image">
            ←
          </button>
          <button onClick={() => p.move(1)} aria-label="next image">
            →
          </button>
          <button onClick={() => dialog.current?.close()}>Close</button>
        </div>
      </header>
      <img src={artifactPath(p.sweep, p.picture)} alt={p.picture.name} onLoad={(e) => sharpen(e.currentTarget)} />
      <p class="note">
        <a href={artifactPath(p.sweep, p.picture)} download={p.picture.name.split('/').pop()}>
          {p.picture.name}
        </a>{' '}
        {bytes(p.picture.size)}
      </p>
    </dialog>
  )
}

// Files shows the artifacts of a trial: its pictures in order, then links to other files.
export function Files({ sweep, index, stamp }: { sweep: string; index: number; stamp: unknown }) {
  const all = useArtifacts(sweep, [index], stamp)
  const [large, setLarge] = useState(-1)
  if (!all || all.length === 0) return null
  const images = all.filter((a) => a.image)
  const count = (kind: string) => images.filter((a) => a.series === kind).length
  const kinds = [...new Set(images.map((a) => a.series))].sort((a, b) => count(b) - count(a))
  const ordered = kinds.flatMap((k) => images.filter((a) => a.series === k).sort((a, b) => a.step - b.step))
  const others = all.filter((a) => !a.image)
  const name = (a: Artifact) => (a.unit ? `${seriesName(a.series)}, ${a.unit} ${whole(a.step)}` : a.name)
  return (
    <section aria-label="Artifacts">
      <h2>Artifacts</h2>
      {ordered.length > 0 && (
        <ul class="pictures strip">
          {ordered.map((a, i) => (
            <li key={a.name}>
              <Picture sweep={sweep} picture={a} open={() => setLarge(i)} />
              <p title={a.name}>{name(a)}</p>
            </li>
          ))}
        </ul>
      )}
      {others.length > 0 && (
        <ul class="files">
          {others.map((a) => (
            <li key={a.name}>
              {a.kept ? <a href={artifactPath(sweep, a)}>{a.name}</a> : a.name}{' '}
              <span class="quiet">
                {bytes(a.size)}
                {a.kept ? '' : `, on ${a.worker} only`}
              </span>
            </li>
          ))}
        </ul>
      )}
      {large >= 0 && ordered[large] && (
        <Large
          sweep={sweep}
          picture={ordered[large]}
          title={name(ordered[large])}
          text=""
          move={(by) => setLarge((large + by + ordered.length) % ordered.length)}
          close={() => setLarge(-1)}
        />
      )}
    </section>
  )
}
