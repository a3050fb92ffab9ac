// Small scatter plots side by side: the objective against each parameter.

import { useMemo } from 'preact/hooks'
import { colors } from './colors'
import { byImportance, nameOf } from './column'
import { Density, pictureOf } from './density'
import { Figure, cut, cutName, font, fitting, letter } from './figure'
import { plural } from './format'
import { type Model } from './model'
import { backToFront, layersOf, mark, painterOf } from './paint'
import { type Pen } from './pen'
import { placed } from './scale'

const most = 12
const fewDots = 1000 // up to this many trials are drawn as dots, more as a density

export function Slices({ model, important }: { model: Model; important: string[] }) {
  const columns = byImportance(model.axes, important).slice(0, most)
  const panelsAcross = (width: number) => Math.max(1, Math.min(columns.length, Math.floor(width / 130)))

  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      const across = panelsAcross(width)
      const down = Math.ceil(columns.length / across)
      const left = 60 // room for a tick such as ≤0.8306
      const [w, h] = [(width - left) / across, height / down]
      const y = placed(model, model.best)
      const color = painterOf(model)
      const shade = model.shade
      const size = model.passing > 300 ? 1.2 : model.passing > 60 ? 1.8 : 2.8
      const kinds = model.kinds
      const spots: { x: number; y: number; w: number; h: number; at: Float32Array }[] = [] // where the dots of thousands of trials belong
      columns.forEach((c, k) => {
        const [x0, y0] = [left + (k % across) * w, Math.floor(k / across) * h + 16]
        const [fw, fh] = [w - 14, h - 36]
        const x = placed(model, c)
        pen.fillStyle = colors.faint
        pen.globalAlpha = 0.5
        pen.fillRect(x0, y0, fw, fh)
        pen.globalAlpha = 0.9
        if (model.passing > fewDots) spots.push({ x: x0, y: y0, w: fw, h: fh, at: x.at })
        else
          for (const r of backToFront(model, model.shown)) {
            const px = fw * x.at[r]!
            const py = fh * (1 - y.at[r]!)
            if (px - px + py - py === 0) mark(pen, kinds[r]!, color(r), x0 + px, y0 + py, size)
          }
        pen.globalAlpha = 1
        pen.font = font()
        pen.textBaseline = 'top'
        pen.textAlign = 'left'
        pen.fillStyle = colors.ink
        pen.fillText(cutName(nameOf(c), Math.floor(fw / letter)), x0, y0 - 15)
        pen.fillStyle = colors.quiet
        const ticks = fitting(x.scale, x.scale.ticks(x.scale.texts ? Math.floor(fw / 38) : 3), fw)
        const room = Math.max(2, Math.floor(fw / ticks.length / letter))
        for (const t of ticks) {
          pen.textAlign = t.at < 0.1 ? 'left' : t.at > 0.9 ? 'right' : 'center'
          pen.fillText(cut(t.text, room), x0 + fw * t.at, y0 + fh + 4)
        }
        if (k % across === 0) {
          pen.textAlign = 'right'
          pen.textBaseline = 'middle'
          for (const t of y.scale.ticks(3)) pen.fillText(t.text, x0 - 5, y0 + fh * (1 - t.at))
        }
      })
      if (spots.length === 0) return
      const picture = pictureOf(layersOf(model, model.shown), (rows) => {
        const d = new Density(Math.ceil(width / 2), Math.ceil(height / 2)) // a dot is 2 pixels wide
        for (const s of spots)
          for (const r of rows) d.dot((s.x + s.w * s.at[r]!) / 2, (s.y + s.h * (1 - y.at[r]!)) / 2, shade[r]!)
        return d
      })
      pen.drawImage(picture, 0, 0, 2 * picture.width, 2 * picture.height)
    },
    [model, columns.map((c) => c.name).join()],
  )
  const left = model.axes.length - columns.length
  return (
    <Figure
      wide
      title={`${nameOf(model.best)} by parameter`}
      name={`${model.sweep}-slices`}
      label={`${model.best.label} against each of ${plural(columns.length, 'parameter')}`}
      height={Math.max(200, 150 * Math.ceil(columns.length / panelsAcross(innerWidth - 90)))}
      model={model}
      draw={paint}
      note={`${model.passing > fewDots ? 'Denser areas have stronger colors. ' : ''}${model.judged ? 'The most important parameter is first.' : ''}${left > 0 ? ` Not shown: ${plural(left, 'less important parameter')}.` : ''}`}
    />
  )
}
