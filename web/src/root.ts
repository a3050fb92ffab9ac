// A reverse proxy may show the dashboard under a URL prefix. Paths in this program leave the prefix out, until they reach the browser.

const root = new URL('.', import.meta.url).pathname.slice(0, -1)

// rooted returns the address of a path of the dashboard.
export const rooted = (path: string): string => root + path

// currentPath is the path of the page that is shown.
export const currentPath = (): string => location.pathname.slice(root.length)
