import { several } from '../../model/figures.ts';
import { consumeStarts, defaultGroupSettings, groupLimits } from '../../model/groups.ts';
import { fieldsOf, type SettingsPlan } from '../read/group-settings.ts';
import type { Page } from './layout.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { command } from './shell.ts';
import { table } from './table.ts';

const labels = [
  ['maxAttempts', 'Delivery attempts'],
  ['retry', 'Retry delays'],
  ['consumeFrom', 'Start position on a new topic'],
  ['deadLetterRetention', 'Dead-letter retention'],
  ['idleExpiry', 'Idle expiry'],
] as const;

/** Renders the form for a consumer group's settings. Once it is submitted, the page also previews the change. */
export function groupSettingsPage(plan: SettingsPlan): Page {
  const { group, after, fault, notice } = plan;
  const path = `/groups/${encodeURIComponent(group)}`;
  return {
    title: `Settings of ${group}`,
    commands: [
      command`flotilla group set ${group} --max-attempts ${after.maxAttempts} --retry ${after.retry} --consume-from ${after.consumeFrom} --dead-letter-retention ${after.deadLetterRetention} --idle-expiry ${after.idleExpiry}`,
    ],
    isLive: false,
    main: markup`<p class="path"><a href="${path}">${group}</a></p><h1>Settings of ${group}</h1>
${notice !== undefined && markup`<p class="fault">${notice}</p>`}
${fault === undefined ? preview(plan, path) : markup`<p class="fault" role="alert">These settings are invalid: ${fault}.</p>`}
${settingsForm(plan, path)}`,
  };
}

function preview({ group, before, after, isPreview }: SettingsPlan, path: string): Content {
  if (!isPreview) return undefined;
  const changed = labels.filter(([name]) => before[name] !== after[name]);
  if (changed.length === 0) return markup`<p class="effect">Nothing would change.</p>`;
  const rows = table(changed, {
    id: ([name]) => name,
    columns: [
      { header: 'Setting', value: ([, label]) => label, wraps: true },
      { header: 'Current', value: ([name]) => before[name], wraps: true },
      { header: 'New', value: ([name]) => after[name], wraps: true },
    ],
  });
  // Submit only the changed fields, so that a concurrent change to another setting is not overwritten.
  const fields = changed.map(([name]) => markup`<input type="hidden" name="${name}" value="${after[name]}">`);
  const isLowered = Number(after.maxAttempts) < Number(before.maxAttempts);
  return markup`<section><p class="effect">${several(changed.length, 'setting')} would change.</p>${rows}
<p class="next move">A message that is waiting for a retry keeps its current delay.${
    isLowered &&
    ` If it has used ${several(Number(after.maxAttempts), 'attempt')}, it then becomes a dead letter.`
  }</p>
<form method="post" action="${path}/change" class="line">${fields}<button>Change ${group}</button> <a href="${path}">Cancel</a></form></section>`;
}

function settingsForm({ after, isPreview }: SettingsPlan, path: string): Markup {
  const starts = consumeStarts.map(
    (start) => markup`<option${start === after.consumeFrom && markup` selected`}>${start}</option>`,
  );
  const defaults = new URLSearchParams(fieldsOf(defaultGroupSettings));
  return markup`<form action="${path}/change" class="fields narrow">
<label>Delivery attempts <small>1 to ${groupLimits.attempts}. After the last attempt, the message becomes a dead letter.</small>
<input name="maxAttempts" type="number" min="1" max="${groupLimits.attempts}" value="${after.maxAttempts}" required></label>
<label>Retry delays <small>A list such as 1s,5s,10s, whose last delay repeats, or a backoff such as 5s..2h*2. At most 12h each.</small>
<input name="retry" value="${after.retry}" required spellcheck="false"></label>
<label>Start position on a new topic <select name="consumeFrom">${starts}</select></label>
<label>Dead-letter retention <small>A duration such as 90d, forever, or default (30d). Older dead letters are deleted.</small>
<input name="deadLetterRetention" value="${after.deadLetterRetention}" required spellcheck="false"></label>
<label>Idle expiry <small>A duration such as 7d, never, or default (the broker's setting). After this long without a consumer on a topic, the group loses its offsets and its backlog there.</small>
<input name="idleExpiry" value="${after.idleExpiry}" required spellcheck="false"></label>
<p><button${isPreview && markup` class="outlined"`}>Preview</button> <a href="${path}/change?${defaults.toString()}">Preview the defaults</a></p></form>`;
}
