// Draws more lines or dots than a canvas can draw one by one. Every trial is counted in each cell that it touches, and a
// cell is a few pixels. So no trial is left out, and the drawing time depends on the number of cells.

import { rampAt } from './colors'

// A cell is one number: 2^24 times the number of its trials, plus the sum of their shades. So a trial takes one addition.
const unit = 2 ** 24

// weigh is the number that a trial adds to a cell. For trials on the same line, the sum can be added at once.
export const weigh = (shade: number): number => unit + (shade > 0 ? shade : 0)

let memory = new Float64Array(0)

// Sheet is a canvas for pictures of one size. Sheets are used again, because a browser takes longer to create a canvas than to fill it.
interface Sheet {
  canvas: HTMLCanvasElement
  pen: CanvasRenderingContext2D
  image: ImageData
  pixels: Uint32Array
}

const sheets = new Map<string, Sheet>()
const mostSheets = 8

function sheet(width: number, height: number): Sheet {
  const size = `${width} ${height}`
  const old = sheets.get(size)
  if (old) return old
  if (sheets.size >= mostSheets) sheets.clear() // the window was resized, so most sizes are no longer used
  const canvas = document.createElement('canvas')
  canvas.width = width
  canvas.height = height
  const image = new ImageData(width, height)
  const made = { canvas, pen: canvas.getContext('2d')!, image, pixels: new Uint32Array(image.data.buffer) }
  sheets.set(size, made)
  return made
}

export class Density {
  private cells: Float64Array // row by row
  private edges = false // whether cells have differences to the cell above, which picture has to add up

  // Only one Density can be in use at a time, because all share the same memory.
  constructor(
    readonly width: number,
    readonly height: number,
  ) {
    const size = width * height
    if (memory.length < size) memory = new Float64Array(size)
    this.cells = memory.subarray(0, size).fill(0)
  }

  // line adds a straight line from column x0 to column x1 of the cells. weight is the sum for all trials on the line.
  line(x0: number, x1: number, y0: number, y1: number, weight: number): void {
    const { cells, width } = this
    const slope = Math.round(((y1 - y0) / Math.max(1, x1 - x0)) * 65536) // whole numbers are faster
    let y = Math.round((y0 + 0.5) * 65536)
    for (let x = x0; x <= x1; x++) {
      cells[(y >> 16) * width + x]! += weight
      y += slope
    }
  }

  // curve adds a curve that has a value, or NaN, in each column of cells. A value v is drawn in row zero + scale * v. In
  // each column the curve covers the rows from the previous value to this value. Only the two ends of this range are written.
  curve(values: Float32Array, zero: number, scale: number, shade: number): void {
    const { cells, width, height } = this
    const more = weigh(Math.round(shade * 256) / 256) // rounded, so that sums are exact and the subtraction below leaves nothing behind
    const bottom = height - 1
    this.edges = true
    let before = NaN
    for (let x = 0; x < width; x++) {
      const y = zero + scale * values[x]!
      if (y === y) {
        const low = before < y ? before : y
        const high = before > y ? before : y
        const from = low < 0 ? 0 : (low + 0.5) | 0
        const to = high > bottom ? bottom : (high + 0.5) | 0
        if (from <= to) {
          cells[from * width + x]! += more
          if (to < bottom) cells[(to + 1) * width + x]! -= more
        }
      }
      before = y
    }
  }

  // dot adds a trial to the cell at x and y, unless the place is outside.
  dot(x: number, y: number, shade: number): void {
    if (x >= 0 && y >= 0 && x < this.width && y < this.height)
      this.cells[(y | 0) * this.width + (x | 0)]! += weigh(shade)
  }

  // picture colors each cell by the mean shade of its trials. Cells with more trials are more opaque. Draw the picture at
  // once: the next picture of the same size overwrites its canvas.
  picture(): HTMLCanvasElement {
    const cells = this.sums()
    const { canvas, pen, image, pixels } = sheet(this.width, this.height)
    const ramp = Uint32Array.from({ length: 256 }, (_, i) => {
      const [r, g, b] = rampAt(i / 255)
      return (b << 16) | (g << 8) | r
    })
    let most = unit
    for (let k = 0; k < cells.length; k++) if (cells[k]! > most) most = cells[k]!
    most = Math.floor(most / unit)
    const strength = strengths(most)
    const part = 1023 / most
    for (let k = 0; k < cells.length; k++) {
      const trials = cells[k]! / unit
      const n = trials | 0
      pixels[k] =
        n === 0 ? 0 : ramp[(((trials - n) * unit * 255) / n + 0.5) | 0]! | (strength[(n * part + 1) | 0]! << 24)
    }
    pen.putImageData(image, 0, 0)
    return canvas
  }

  // sums adds up the differences between cells, if there are any.
  sums(): Float64Array {
    const { cells, width } = this
    if (this.edges) for (let k = width; k < cells.length; k++) cells[k]! += cells[k - width]!
    this.edges = false
    return cells
  }
}

// strengths has the opacity of a cell for its part of the trials of the fullest cell, in steps of 1/1023.
const strengths = (most: number): Uint8Array =>
  Uint8Array.from({ length: 1025 }, (_, i) =>
    i === 0 ? 0 : 70 + (185 * Math.log1p((i / 1023) * most)) / Math.log1p(most),
  )

export interface Layer {
  rows: Int32Array
  hue?: [number, number, number] // if categories color the trials
}

// pictureOf draws layers, of which fill makes the densities. A cell has the mean color of its trials, so no hue covers another.
export function pictureOf(layers: Layer[], fill: (rows: Int32Array) => Density): HTMLCanvasElement {
  if (!layers[0]?.hue) return fill(layers[0]!.rows).picture()
  let [width, height] = [0, 0]
  let sums: Float32Array[] = [] // of red, green, blue and the trials, for each cell
  for (const { rows, hue } of layers) {
    const d = fill(rows)
    const cells = d.sums()
    ;[width, height] = [d.width, d.height]
    if (sums.length === 0) sums = Array.from({ length: 4 }, () => new Float32Array(cells.length))
    const parts = [...hue!, 1]
    for (let k = 0; k < cells.length; k++) {
      const n = (cells[k]! / unit) | 0
      if (n > 0) for (let i = 0; i < 4; i++) sums[i]![k]! += n * parts[i]!
    }
  }
  const { canvas, pen, image, pixels } = sheet(width, height)
  const [red, green, blue, trials] = sums as [Float32Array, Float32Array, Float32Array, Float32Array]
  const most = trials.reduce((a, b) => Math.max(a, b), 1)
  const strength = strengths(most)
  for (let k = 0; k < trials.length; k++) {
    const n = trials[k]!
    pixels[k] =
      n === 0
        ? 0
        : ((blue[k]! / n) << 16) |
          ((green[k]! / n) << 8) |
          (red[k]! / n) |
          (strength[((n * 1023) / most + 1) | 0]! << 24)
  }
  pen.putImageData(image, 0, 0)
  return canvas
}
