// The colors of the drawings. They differ in lightness, so that color-blind users and readers of gray prints can tell
// them apart.

type Rgb = [red: number, green: number, blue: number]

export interface Colors {
  paper: string
  ink: string
  quiet: string // texts of axes
  line: string // grids and frames
  faint: string // backgrounds, and cells without a trial
  accent: string // the trial under the pointer, and selected trials
  muted: string // trials that are not among the best
  running: string
  diverged: string
  failed: string
  ramp: Rgb[] // from the worst to the best
  series: string[] // for a few trials side by side: the colors of Okabe and Ito
}

const light: Colors = {
  paper: '#ffffff',
  ink: '#1b1d1f',
  quiet: '#5d6266',
  line: '#e3e5e7',
  faint: '#e9ebed',
  accent: '#d1490c',
  muted: '#a6adb4',
  running: '#4686ac',
  diverged: '#c2410c',
  failed: '#b3300c',
  ramp: [
    [135, 142, 148],
    [106, 141, 164],
    [62, 117, 158],
    [22, 82, 130],
    [9, 38, 78],
  ],
  series: ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#8a6d00', '#2e8fc4', '#4d4d4d', '#7a3db8'],
}

const dark: Colors = {
  paper: '#181b1d',
  ink: '#e6e8ea',
  quiet: '#9aa1a7',
  line: '#303438',
  faint: '#26292c',
  accent: '#ff9d5c',
  muted: '#5a6168',
  running: '#4b93bb',
  diverged: '#ff9d5c',
  failed: '#ff9075',
  ramp: [
    [104, 110, 118],
    [88, 122, 146],
    [72, 148, 186],
    [116, 192, 226],
    [214, 240, 252],
  ],
  series: ['#56b4e9', '#e69f00', '#2fbf94', '#e39cc6', '#f0e442', '#4a90d9', '#c9c9c9', '#b48ae0'],
}

const prefersDark = matchMedia('(prefers-color-scheme: dark)')

export type Theme = 'auto' | 'light' | 'dark'

export const theme = {
  get chosen(): Theme {
    return (localStorage.getItem('theme') as Theme | null) ?? 'auto'
  },
  choose(t: Theme): void {
    localStorage.setItem('theme', t)
    this.apply()
  },
  apply(): void {
    const isDark = this.chosen === 'dark' || (this.chosen === 'auto' && prefersDark.matches)
    document.documentElement.dataset['theme'] = isDark ? 'dark' : 'light'
    colors = isDark ? dark : light
    dispatchEvent(new Event('theme'))
  },
}

export let colors: Colors = light
prefersDark.addEventListener('change', () => theme.apply())

// withLightColors runs draw with the light colors, for files that are saved.
export function withLightColors(draw: () => void): void {
  const now = colors
  colors = light
  try {
    draw()
  } finally {
    colors = now
  }
}

// rampColorAt is the color at a position on the ramp, from 0 for the worst to 1 for the best.
export function rampColorAt(fractionTowardBest: number): Rgb {
  const at = Math.min(1, Math.max(0, fractionTowardBest)) * (colors.ramp.length - 1)
  const i = Math.min(Math.floor(at), colors.ramp.length - 2)
  const mix = (k: 0 | 1 | 2) =>
    Math.round(colors.ramp[i]![k] + (at - i) * (colors.ramp[i + 1]![k] - colors.ramp[i]![k]))
  return [mix(0), mix(1), mix(2)]
}

// categoryColor is the color of a category. The colors are of one weight, so that none seems better than another.
export function categoryColor(categoryIndex: number): Rgb {
  const hex = parseInt((colors.series[categoryIndex] ?? colors.quiet).slice(1), 16)
  return [hex >> 16, (hex >> 8) & 255, hex & 255]
}

// contrastingTextColor is the color for text on a color: black or white, whichever has more contrast.
export function contrastingTextColor(background: Rgb): string {
  const [r, g, b] = background.map((v) => (v <= 10 ? v / 3294.6 : ((v / 255 + 0.055) / 1.055) ** 2.4)) as Rgb
  return 0.2126 * r + 0.7152 * g + 0.0722 * b > 0.179 ? '#000000' : '#ffffff'
}

export const cssColor = ([r, g, b]: Rgb): string => `rgb(${r},${g},${b})`

// rampCssColors returns count colors of the ramp as CSS strings. Making a string for each of thousands of lines would
// take too long.
export function rampCssColors(count = 64): string[] {
  return Array.from({ length: count }, (_, i) => cssColor(rampColorAt(i / (count - 1))))
}
