/** A second submission within this time is the second half of a double click. */
const doubleClickMs = 1000;

/** Keeps a double click or a reload from repeating a change, which could replace a secret key before the user has copied it. */
export function submitChangesOnce(): void {
  const submittedAtMs = new WeakMap<HTMLFormElement, number>();
  document.addEventListener('submit', (event) => {
    const { target: form, timeStamp } = event;
    if (!(form instanceof HTMLFormElement) || form.method !== 'post') return;
    if (timeStamp - (submittedAtMs.get(form) ?? -Infinity) < doubleClickMs) event.preventDefault();
    else submittedAtMs.set(form, timeStamp);
  });
  const next = document.querySelector<HTMLAnchorElement>('a[data-on-reload]');
  if (next !== null) history.replaceState(null, '', next.href);
}
