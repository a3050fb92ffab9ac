// A Pen has the methods of a canvas that the views use. SvgPen has the same methods and writes an SVG. So the same code
// draws a view on the screen and saves it as SVG.

export type Pen = Pick<
  CanvasRenderingContext2D,
  | 'fillStyle'
  | 'strokeStyle'
  | 'lineWidth'
  | 'globalAlpha'
  | 'font'
  | 'textAlign'
  | 'textBaseline'
  | 'lineJoin'
  | 'beginPath'
  | 'moveTo'
  | 'lineTo'
  | 'closePath'
  | 'rect'
  | 'arc'
  | 'stroke'
  | 'fill'
  | 'fillRect'
  | 'strokeRect'
  | 'fillText'
  | 'save'
  | 'restore'
  | 'translate'
  | 'rotate'
  | 'clip'
  | 'setLineDash'
> & { drawImage(image: HTMLCanvasElement | HTMLImageElement, x: number, y: number, w: number, h: number): void }

interface PenState {
  fillStyle: string
  strokeStyle: string
  lineWidth: number
  globalAlpha: number
  font: string
  textAlign: CanvasTextAlign
  textBaseline: CanvasTextBaseline
  lineJoin: CanvasLineJoin
  dash: number[]
  groups: number // open groups that restore has to close
}

const formatCoordinate = (v: number): string => String(Math.round(v * 100) / 100)
const escapeXml = (s: string): string =>
  s.replace(/[&<>"]/g, (c) => ({ '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' })[c]!)

export class SvgPen {
  fillStyle = '#000'
  strokeStyle = '#000'
  lineWidth = 1
  globalAlpha = 1
  font = '12px sans-serif'
  textAlign: CanvasTextAlign = 'start'
  textBaseline: CanvasTextBaseline = 'alphabetic'
  lineJoin: CanvasLineJoin = 'miter'
  private dash: number[] = []
  private groups = 0
  private path = ''
  private out: string[] = []
  private stack: PenState[] = []
  private clips = 0

  constructor(
    private width: number,
    private height: number,
  ) {}

  beginPath(): void {
    this.path = ''
  }
  moveTo(x: number, y: number): void {
    this.path += `M${formatCoordinate(x)} ${formatCoordinate(y)}`
  }
  lineTo(x: number, y: number): void {
    this.path += `${this.path ? 'L' : 'M'}${formatCoordinate(x)} ${formatCoordinate(y)}`
  }
  closePath(): void {
    this.path += 'Z'
  }
  rect(x: number, y: number, w: number, h: number): void {
    this.path += `M${formatCoordinate(x)} ${formatCoordinate(y)}h${formatCoordinate(w)}v${formatCoordinate(h)}h${formatCoordinate(-w)}Z`
  }
  // arc always draws a whole circle: the views need no other arcs.
  arc(x: number, y: number, r: number): void {
    this.path += `M${formatCoordinate(x - r)} ${formatCoordinate(y)}a${formatCoordinate(r)} ${formatCoordinate(r)} 0 1 0 ${formatCoordinate(2 * r)} 0a${formatCoordinate(r)} ${formatCoordinate(r)} 0 1 0 ${formatCoordinate(-2 * r)} 0`
  }
  stroke(): void {
    const dash = this.dash.length ? ` stroke-dasharray="${this.dash.join(' ')}"` : ''
    this.add(
      `<path d="${this.path}" fill="none" stroke="${this.strokeStyle}" stroke-width="${formatCoordinate(this.lineWidth)}" stroke-linejoin="${this.lineJoin}"${dash}${this.opacityAttribute()}/>`,
    )
  }
  fill(): void {
    this.add(`<path d="${this.path}" fill="${this.fillStyle}"${this.opacityAttribute()}/>`)
  }
  fillRect(x: number, y: number, w: number, h: number): void {
    this.add(
      `<rect x="${formatCoordinate(x)}" y="${formatCoordinate(y)}" width="${formatCoordinate(w)}" height="${formatCoordinate(h)}" fill="${this.fillStyle}"${this.opacityAttribute()}/>`,
    )
  }
  strokeRect(x: number, y: number, w: number, h: number): void {
    this.add(
      `<rect x="${formatCoordinate(x)}" y="${formatCoordinate(y)}" width="${formatCoordinate(w)}" height="${formatCoordinate(h)}" fill="none" stroke="${this.strokeStyle}" stroke-width="${formatCoordinate(this.lineWidth)}"${this.opacityAttribute()}/>`,
    )
  }
  fillText(text: string, x: number, y: number): void {
    const anchor = { start: 'start', left: 'start', center: 'middle', end: 'end', right: 'end' }[this.textAlign]
    const size = Number(/([\d.]+)px/.exec(this.font)?.[1] ?? 12)
    const down = { middle: 0.35, top: 0.8, hanging: 0.8, alphabetic: 0, bottom: -0.2, ideographic: -0.2 }[
      this.textBaseline
    ]
    const weight = /\b(600|bold)\b/.test(this.font) ? ' font-weight="600"' : ''
    this.add(
      `<text x="${formatCoordinate(x)}" y="${formatCoordinate(y + down * size)}" font-size="${size}"${weight} text-anchor="${anchor}" fill="${this.fillStyle}"${this.opacityAttribute()}>${escapeXml(text)}</text>`,
    )
  }
  drawImage(image: HTMLCanvasElement | HTMLImageElement, x: number, y: number, w: number, h: number): void {
    let source = image instanceof HTMLCanvasElement ? image.toDataURL() : ''
    if (image instanceof HTMLImageElement) {
      const copy = document.createElement('canvas')
      copy.width = image.naturalWidth
      copy.height = image.naturalHeight
      copy.getContext('2d')!.drawImage(image, 0, 0)
      source = copy.toDataURL()
    }
    this.add(
      `<image x="${formatCoordinate(x)}" y="${formatCoordinate(y)}" width="${formatCoordinate(w)}" height="${formatCoordinate(h)}" preserveAspectRatio="none" href="${source}"/>`,
    )
  }
  setLineDash(dash: number[]): void {
    this.dash = dash
  }
  save(): void {
    const { fillStyle, strokeStyle, lineWidth, globalAlpha, font, textAlign, textBaseline, lineJoin, dash, groups } =
      this
    this.stack.push({
      fillStyle,
      strokeStyle,
      lineWidth,
      globalAlpha,
      font,
      textAlign,
      textBaseline,
      lineJoin,
      dash,
      groups,
    })
    this.groups = 0
  }
  restore(): void {
    this.out.push('</g>'.repeat(this.groups))
    Object.assign(this, this.stack.pop())
  }
  translate(x: number, y: number): void {
    this.openGroup(`transform="translate(${formatCoordinate(x)} ${formatCoordinate(y)})"`)
  }
  rotate(angle: number): void {
    this.openGroup(`transform="rotate(${formatCoordinate((angle * 180) / Math.PI)})"`)
  }
  clip(): void {
    const id = `clip${this.clips++}`
    this.add(`<clipPath id="${id}"><path d="${this.path}"/></clipPath>`)
    this.openGroup(`clip-path="url(#${id})"`)
  }
  private openGroup(attributes: string): void {
    this.out.push(`<g ${attributes}>`)
    this.groups++
  }
  private opacityAttribute(): string {
    return this.globalAlpha === 1 ? '' : ` opacity="${formatCoordinate(this.globalAlpha)}"`
  }
  private add(element: string): void {
    this.out.push(element)
  }

  toString(): string {
    return (
      `<svg xmlns="http://www.w3.org/2000/svg" width="${this.width}" height="${this.height}" viewBox="0 0 ${this.width} ${this.height}" ` +
      `font-family="Helvetica, Arial, sans-serif">\n${this.out.join('\n')}\n</svg>\n`
    )
  }
}
