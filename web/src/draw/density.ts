// Draws more lines or dots than a canvas can draw one by one. Every trial is counted in each cell that it touches, and
// a cell is a few pixels. So no trial is left out, and the drawing time depends on the number of cells.

import { rampColorAt } from './colors'

// A cell is one number: 2^24 times the number of its trials, plus the sum of their shades. So a trial takes one
// addition.
const unit = 2 ** 24

// packTrialCountAndShade is the number that a trial adds to a cell. For trials on the same line, the sum can be added
// at once.
export const packTrialCountAndShade = (shade: number): number => unit + (shade > 0 ? shade : 0)

let memory = new Float64Array(0)

// Bitmap is a canvas for images of one size. Bitmaps are reused, because a browser takes longer to create a canvas than
// to fill it.
interface Bitmap {
  canvas: HTMLCanvasElement
  pen: CanvasRenderingContext2D
  image: ImageData
  pixels: Uint32Array
}

const bitmaps = new Map<string, Bitmap>()
const maxBitmaps = 8

function reusableBitmap(width: number, height: number): Bitmap {
  const size = `${width} ${height}`
  const old = bitmaps.get(size)
  if (old) return old
  if (bitmaps.size >= maxBitmaps) bitmaps.clear() // the window was resized, so most sizes are no longer used
  const canvas = document.createElement('canvas')
  canvas.width = width
  canvas.height = height
  const image = new ImageData(width, height)
  const made = { canvas, pen: canvas.getContext('2d')!, image, pixels: new Uint32Array(image.data.buffer) }
  bitmaps.set(size, made)
  return made
}

export class DensityGrid {
  private cells: Float64Array // row by row
  private edges = false // whether cells have differences to the cell above, which cellTotals has to add up

  // Only one DensityGrid can be in use at a time, because all share the same memory.
  constructor(
    readonly width: number,
    readonly height: number,
  ) {
    const size = width * height
    if (memory.length < size) memory = new Float64Array(size)
    this.cells = memory.subarray(0, size).fill(0)
  }

  // addLine adds a straight line from column x0 to column x1 of the cells. weight is the sum for all trials on the
  // line.
  addLine(x0: number, x1: number, y0: number, y1: number, weight: number): void {
    const { cells, width } = this
    const slope = Math.round(((y1 - y0) / Math.max(1, x1 - x0)) * 65536) // integers are faster
    let y = Math.round((y0 + 0.5) * 65536)
    for (let x = x0; x <= x1; x++) {
      cells[(y >> 16) * width + x]! += weight
      y += slope
    }
  }

  // addCurve adds a curve that has a value, or NaN, in each column of cells. A value v is drawn in row yOffset + yScale
  // * v. In each column the curve covers the rows from the previous value to this value. Only the two ends of this
  // range are written.
  addCurve(values: Float32Array, yOffset: number, yScale: number, shade: number): void {
    const { cells, width, height } = this
    // Rounded, so that sums are exact and the subtraction below leaves nothing behind.
    const weight = packTrialCountAndShade(Math.round(shade * 256) / 256)
    const bottom = height - 1
    this.edges = true
    let before = NaN
    for (let x = 0; x < width; x++) {
      const y = yOffset + yScale * values[x]!
      if (y === y) {
        const low = before < y ? before : y
        const high = before > y ? before : y
        const from = low < 0 ? 0 : (low + 0.5) | 0
        const to = high > bottom ? bottom : (high + 0.5) | 0
        if (from <= to) {
          cells[from * width + x]! += weight
          if (to < bottom) cells[(to + 1) * width + x]! -= weight
        }
      }
      before = y
    }
  }

  // addDot adds a trial to the cell at x and y, unless the place is outside.
  addDot(x: number, y: number, shade: number): void {
    if (x >= 0 && y >= 0 && x < this.width && y < this.height)
      this.cells[(y | 0) * this.width + (x | 0)]! += packTrialCountAndShade(shade)
  }

  // toCanvas colors each cell by the mean shade of its trials. Cells with more trials are more opaque. Draw the image
  // immediately: the next image of the same size overwrites its canvas.
  toCanvas(): HTMLCanvasElement {
    const cells = this.cellTotals()
    const { canvas, pen, image, pixels } = reusableBitmap(this.width, this.height)
    const ramp = Uint32Array.from({ length: 256 }, (_, i) => {
      const [r, g, b] = rampColorAt(i / 255)
      return (b << 16) | (g << 8) | r
    })
    let maxTrials = unit
    for (let k = 0; k < cells.length; k++) if (cells[k]! > maxTrials) maxTrials = cells[k]!
    maxTrials = Math.floor(maxTrials / unit)
    const opacity = opacityByDensityTable(maxTrials)
    const part = 1023 / maxTrials
    for (let k = 0; k < cells.length; k++) {
      const trials = cells[k]! / unit
      const n = trials | 0
      pixels[k] =
        n === 0 ? 0 : ramp[(((trials - n) * unit * 255) / n + 0.5) | 0]! | (opacity[(n * part + 1) | 0]! << 24)
    }
    pen.putImageData(image, 0, 0)
    return canvas
  }

  // cellTotals adds up the differences between cells, if there are any.
  cellTotals(): Float64Array {
    const { cells, width } = this
    if (this.edges) for (let k = width; k < cells.length; k++) cells[k]! += cells[k - width]!
    this.edges = false
    return cells
  }
}

// opacityByDensityTable has the opacity of a cell for its part of the trials of the fullest cell, in steps of 1/1023.
const opacityByDensityTable = (maxTrials: number): Uint8Array =>
  Uint8Array.from({ length: 1025 }, (_, i) =>
    i === 0 ? 0 : 70 + (185 * Math.log1p((i / 1023) * maxTrials)) / Math.log1p(maxTrials),
  )

export interface Layer {
  rows: Int32Array
  hue?: [number, number, number] // if categories color the trials
}

// renderDensityLayers draws layers, whose densities buildGrid computes. A cell has the mean color of its trials, so no
// hue covers another.
export function renderDensityLayers(layers: Layer[], buildGrid: (rows: Int32Array) => DensityGrid): HTMLCanvasElement {
  if (!layers[0]?.hue) return buildGrid(layers[0]!.rows).toCanvas()
  let [width, height] = [0, 0]
  let sums: Float32Array[] = [] // of red, green, blue and the trials, for each cell
  for (const { rows, hue } of layers) {
    const d = buildGrid(rows)
    const cells = d.cellTotals()
    ;[width, height] = [d.width, d.height]
    if (sums.length === 0) sums = Array.from({ length: 4 }, () => new Float32Array(cells.length))
    const parts = [...hue!, 1]
    for (let k = 0; k < cells.length; k++) {
      const n = (cells[k]! / unit) | 0
      if (n > 0) for (let i = 0; i < 4; i++) sums[i]![k]! += n * parts[i]!
    }
  }
  const { canvas, pen, image, pixels } = reusableBitmap(width, height)
  const [red, green, blue, trials] = sums as [Float32Array, Float32Array, Float32Array, Float32Array]
  const maxTrials = trials.reduce((a, b) => Math.max(a, b), 1)
  const opacity = opacityByDensityTable(maxTrials)
  for (let k = 0; k < trials.length; k++) {
    const n = trials[k]!
    pixels[k] =
      n === 0
        ? 0
        : ((blue[k]! / n) << 16) |
          ((green[k]! / n) << 8) |
          (red[k]! / n) |
          (opacity[((n * 1023) / maxTrials + 1) | 0]! << 24)
  }
  pen.putImageData(image, 0, 0)
  return canvas
}
