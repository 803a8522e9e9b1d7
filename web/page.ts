/*
 * Runs on every dashboard page. It applies live updates, handles the copy buttons, and converts timestamps to local time. The
 * pages also work without it, but do not update.
 */
import { enhanceCharts } from './charts.ts';
import { submitChangesOnce } from './forms.ts';
import { morphChildren } from './morph.ts';

const main = document.querySelector('main');
const state = document.querySelector('#live');
const commands = document.querySelector('.commands');
const retryMs = 5000;

let isLive = main?.hasAttribute('data-live') === true;
let source: EventSource | undefined;
/** An update that arrived while text was selected. */
let waiting: string | undefined;
let isPaused = false;
let lastEventAt = new Date();

function localTimes(root: ParentNode): void {
  for (const time of root.querySelectorAll('time')) {
    const at = new Date(time.dateTime);
    const isToday = at.toDateString() === new Date().toDateString();
    time.textContent = isToday ? at.toLocaleTimeString() : at.toLocaleString();
    time.title = time.dateTime;
  }
}

function isSelecting(): boolean {
  const selection = getSelection();
  return selection !== null && !selection.isCollapsed && main?.contains(selection.anchorNode) === true;
}

/** Defers the update while text is selected, because it would clear a selection that the user is about to copy. */
function show(markup: string): void {
  waiting = isSelecting() ? markup : undefined;
  if (main === null || waiting !== undefined) return;
  const next = new DOMParser().parseFromString(`<main>${markup}</main>`, 'text/html').querySelector('main');
  if (next === null) return;
  localTimes(next);
  enhanceCharts(next);
  const focused = document.activeElement;
  morphChildren(main, next);
  if (focused instanceof HTMLElement && focused.isConnected && focused !== document.activeElement)
    focused.focus({ preventScroll: true });
}

function showStatus(kind: 'on' | 'off' | 'paused' | '', text: string): void {
  if (state === null) return;
  if (state.textContent !== text) state.textContent = text;
  state.className = kind;
  main?.classList.toggle('stale', kind === 'off');
}

function markLive(): void {
  lastEventAt = new Date();
  showStatus('on', 'Live');
}

function watch(): void {
  source?.close();
  source = new EventSource(location.href);
  source.addEventListener('page', (event: MessageEvent<string>) => {
    markLive();
    show(String(JSON.parse(event.data)));
  });
  // The title and commands change when a regular page replaces an error page.
  source.addEventListener('title', (event: MessageEvent<string>) => {
    document.title = String(JSON.parse(event.data));
  });
  source.addEventListener('commands', (event: MessageEvent<string>) => {
    const next = new DOMParser().parseFromString(String(JSON.parse(event.data)), 'text/html').body;
    if (commands !== null) morphChildren(commands, next);
  });
  source.addEventListener('same', markLive);
  source.addEventListener('final', () => {
    isLive = false;
    source?.close();
    showStatus('', '');
  });
  source.addEventListener('leave', () => location.reload());
  source.addEventListener('error', () => {
    showStatus('off', `Disconnected since ${lastEventAt.toLocaleTimeString()}`);
    if (source?.readyState === EventSource.CLOSED) setTimeout(resume, retryMs);
  });
}

/** Stops live updates while the page is hidden, so that it puts no load on the cluster. */
function resume(): void {
  if (!isLive || isPaused) return;
  if (document.visibilityState === 'visible') watch();
  else source?.close();
}

/** Pauses or resumes the updates of a page that has a pause button, such as the live tail. */
function setPaused(paused: boolean): void {
  const button = document.querySelector('[data-pause]');
  if (button === null || paused === isPaused) return;
  isPaused = paused;
  waiting = undefined;
  button.textContent = paused ? 'Resume' : 'Pause';
  showStatus('paused', paused ? 'Paused' : 'Resuming');
  if (paused) source?.close();
  else resume();
}

async function copy(button: HTMLElement, text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // The clipboard API is unavailable without TLS, so select the text for the user to copy manually.
    const code = button.previousElementSibling;
    if (code !== null) getSelection()?.selectAllChildren(code);
    return;
  }
  const label = button.textContent;
  button.textContent = 'Copied';
  setTimeout(() => (button.textContent = label), 1500);
}

document.addEventListener('click', ({ target }) => {
  const button = target instanceof Element ? target.closest<HTMLElement>('[data-copy]') : null;
  const text = button?.dataset['copy'];
  if (button !== null && text !== undefined) void copy(button, text);
});
document.addEventListener('click', ({ target }) => {
  if (!(target instanceof Element)) return;
  if (target.closest('[data-pause]') !== null) setPaused(!isPaused);
  // Expanding a message pauses the live tail, because new messages would push it off the page.
  else if (target.closest('details:not([open]) > summary') !== null) setPaused(true);
});
document.addEventListener('selectionchange', () => {
  if (waiting !== undefined && !isSelecting()) show(waiting);
});
document.addEventListener('visibilitychange', resume);
localTimes(document);
enhanceCharts(document);
submitChangesOnce();
resume();
