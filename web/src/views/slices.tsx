// Small scatter plots side by side: the objective against each parameter.

import { nonOverlappingTicks } from '../draw/axes'
import { colors } from '../draw/colors'
import { DensityGrid, renderDensityLayers } from '../draw/density'
import { Figure } from '../draw/figure'
import { drawTrialMarker, rowColorLookup, sortBackToFront, splitIntoColorLayers } from '../draw/paint'
import { type Pen } from '../draw/pen'
import { jitteredAxisPositionsOf } from '../draw/scale'
import { shadesOf } from '../draw/shade'
import { characterWidth, cssFont, truncateMiddle, truncateStart } from '../draw/text'
import { columnTitle } from '../trials/column'
import { type SweepModel } from '../trials/model'
import { memo } from '../ui/components'
import { formatCount } from '../ui/format'

const maxPanels = 12
const maxDots = 1000 // up to this many trials are drawn as dots, more as a density

export const SlicePlots = memo(function SlicePlots({ model }: { model: SweepModel }) {
  const columns = model.byImportance(model.axisParameters).slice(0, maxPanels)
  const panelsAcross = (width: number) => Math.max(1, Math.min(columns.length, Math.floor(width / 130)))

  const paint = (pen: Pen, width: number, height: number) => {
    const across = panelsAcross(width)
    const down = Math.ceil(columns.length / across)
    const left = 60 // room for a tick such as ≤0.8306
    const [w, h] = [(width - left) / across, height / down]
    const y = jitteredAxisPositionsOf(model.best)
    const color = rowColorLookup(model)
    const shade = shadesOf(model)
    const size = model.shownCount > 300 ? 1.2 : model.shownCount > 60 ? 1.8 : 2.8
    const kinds = model.kinds
    // Where the dots of thousands of trials belong.
    const spots: { x: number; y: number; w: number; h: number; at: Float32Array }[] = []
    columns.forEach((c, k) => {
      const [x0, y0] = [left + (k % across) * w, Math.floor(k / across) * h + 16]
      const [fw, fh] = [w - 14, h - 36]
      const x = jitteredAxisPositionsOf(c)
      pen.fillStyle = colors.faint
      pen.globalAlpha = 0.5
      pen.fillRect(x0, y0, fw, fh)
      pen.globalAlpha = 0.9
      if (model.shownCount > maxDots) spots.push({ x: x0, y: y0, w: fw, h: fh, at: x.at })
      else
        for (const r of sortBackToFront(model, model.shown)) {
          const px = fw * x.at[r]!
          const py = fh * (1 - y.at[r]!)
          if (px - px + py - py === 0) drawTrialMarker(pen, kinds[r]!, color(r), x0 + px, y0 + py, size)
        }
      pen.globalAlpha = 1
      pen.font = cssFont()
      pen.textBaseline = 'top'
      pen.textAlign = 'left'
      pen.fillStyle = colors.ink
      pen.fillText(truncateStart(columnTitle(c), Math.floor(fw / characterWidth)), x0, y0 - 15)
      pen.fillStyle = colors.quiet
      const ticks = nonOverlappingTicks(x.scale, x.scale.ticks(x.scale.texts ? Math.floor(fw / 38) : 3), fw)
      const room = Math.max(2, Math.floor(fw / ticks.length / characterWidth))
      pen.textAlign = 'center'
      for (const t of ticks) {
        const text = truncateMiddle(t.text, room)
        const overhang = (text.length * characterWidth) / 2 - 6 // a label may use half of the gap between panels
        pen.fillText(text, x0 + Math.max(overhang, Math.min(fw - overhang, fw * t.at)), y0 + fh + 4)
      }
      if (k % across === 0) {
        pen.textAlign = 'right'
        pen.textBaseline = 'middle'
        for (const t of y.scale.ticks(3)) pen.fillText(t.text, x0 - 5, y0 + fh * (1 - t.at))
      }
    })
    if (spots.length === 0) return
    const image = renderDensityLayers(splitIntoColorLayers(model, model.shown), (rows) => {
      const d = new DensityGrid(Math.ceil(width / 2), Math.ceil(height / 2)) // a dot is 2 pixels wide
      for (const s of spots)
        for (const r of rows) d.addDot((s.x + s.w * s.at[r]!) / 2, (s.y + s.h * (1 - y.at[r]!)) / 2, shade[r]!)
      return d
    })
    pen.drawImage(image, 0, 0, 2 * image.width, 2 * image.height)
  }
  const left = model.axisParameters.length - columns.length
  return (
    <Figure
      wide
      title={`${columnTitle(model.best)} by parameter`}
      name={`${model.sweep}-slices`}
      label={`${model.best.label} against each of ${formatCount(columns.length, 'parameter')}`}
      height={Math.max(200, 150 * Math.ceil(columns.length / panelsAcross(innerWidth - 90)))}
      model={model}
      draw={paint}
      note={`${model.shownCount > maxDots ? 'Denser areas have stronger colors. ' : ''}${model.isRankable ? 'The most important parameter is first.' : ''}${left > 0 ? ` Not shown: ${formatCount(left, 'less important parameter')}.` : ''}`}
    />
  )
})
