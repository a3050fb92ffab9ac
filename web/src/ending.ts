// When swath exits, as at the end of a run, it waits while the page loads the final state. After that, requests wait until the next
// swath process serves the same address, so that the page keeps what it shows.

let pending = 0 // requests
let next: { served: Promise<void>; tell(): void } | null = null

// hurried is set while the page loads the final state. No request may wait for a timer then, because a hidden tab's timers hardly run.
export let hurried = false

// isOffline reports whether swath has exited.
export const isOffline = (): boolean => next !== null

// request runs a request that reads, as soon as there is a server.
export async function request<T>(send: () => Promise<T>): Promise<T> {
  if (next) await next.served
  pending++
  try {
    return await send()
  } finally {
    pending--
  }
}

// pause lets components react to the latest answer. A visible page needs some frames for that.
const pause = () =>
  new Promise((done) => {
    if (!document.hidden) return void setTimeout(done, 100)
    const { port1, port2 } = new MessageChannel()
    port1.onmessage = done
    port2.postMessage(null)
  })

// loadFinalState calls reload, and waits for all requests that follow from it.
export async function loadFinalState(reload: () => void): Promise<void> {
  hurried = true
  dispatchEvent(new Event('hurry'))
  reload()
  for (let quiet = 0; quiet < 2; quiet = pending ? 0 : quiet + 1) await pause()
  hurried = false
}

export function setOffline(offline: boolean): void {
  if (offline === isOffline()) return
  next?.tell()
  let tell = () => {}
  next = offline
    ? {
        served: new Promise((served) => {
          tell = served
        }),
        tell: () => tell(),
      }
    : null
}
