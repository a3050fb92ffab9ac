// copyText puts a text on the clipboard. Browsers offer navigator.clipboard only to HTTPS and localhost, but allow the
// command "copy" on every page.
export function copyText(text: string): void {
  const focused = document.activeElement as HTMLElement | null
  const field = document.createElement('textarea')
  field.value = text
  field.style.cssText = 'position: fixed; opacity: 0'
  document.body.append(field)
  field.select()
  document.execCommand('copy')
  field.remove()
  focused?.focus()
}
