// A reverse proxy may show the dashboard under a URL prefix. Paths in this program leave the prefix out, until they
// reach the browser.

const urlPrefix = new URL('.', import.meta.url).pathname.slice(0, -1)

// withUrlPrefix returns the address of a path of the dashboard.
export const withUrlPrefix = (path: string): string => urlPrefix + path

// currentPath is the path of the page that is shown.
export const currentPath = (): string => location.pathname.slice(urlPrefix.length)
