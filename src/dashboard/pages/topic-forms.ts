import { formatPeriod } from '../../config/units.ts';
import { count, several } from '../../model/figures.ts';
import {
  backlogPolicies,
  canBecome,
  permissions,
  topicIndexes,
  topicQueuesMax,
  topicTypes,
  type TopicConfig,
  type TopicRetention,
} from '../../model/topics.ts';
import type { NewTopic, TopicDetails, TopicPlan } from '../model.ts';
import type { Page } from './layout.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { command } from './shell.ts';
import { table } from './table.ts';
import { known, missingPart } from './words.ts';

/**
 * The form value that means "keep the topic's current setting". It needs no special handling, because it is not a valid choice
 * for any setting and the dashboard ignores invalid choices.
 */
const unchanged = 'unchanged';

function choice(name: string, values: readonly string[], chosen: string): Markup {
  const options = values.map(
    (value) => markup`<option${value === chosen && markup` selected`}>${value}</option>`,
  );
  return markup`<select name="${name}">${options}</select>`;
}

/** Renders the form for creating a topic. Submitting the form opens a preview. */
export function createForm(): Markup {
  return markup`<details id="create"><summary>Create a topic</summary><form action="/topics" class="line">
<label>Name <input name="create" required maxlength="255" pattern="[%\\|a-zA-Z0-9_\\-]+" title="letters, digits, % | - _" spellcheck="false"></label>
<label>Type ${choice('type', topicTypes, 'NORMAL')}</label>
<label>Queues <input name="queues" type="number" min="1" max="${topicQueuesMax}" value="8"></label>
<button>Preview</button></form></details>`;
}

/** Previews a new topic, with a button to create it. */
export function createPage({ name, type, queues }: NewTopic): Page {
  const fields = { name, type, queues };
  return {
    title: `Create ${name}`,
    commands: [command`flotilla topic create ${name} --type ${type} --queues ${String(queues)}`],
    isLive: false,
    main: markup`<p class="path"><a href="/topics">Topics</a></p><h1>Create ${name}</h1>
<p class="effect">This creates a ${type} topic with ${several(queues, 'queue')}.</p>
<p class="next">${canBecomeMixed(type) ? 'The type can later be changed only to MIXED' : 'The type cannot be changed later'}, and queues cannot be removed.</p>
<form method="post" action="/topics" class="line">${hidden(fields)}<button>Create ${name}</button> <a href="/topics">Cancel</a></form>`,
  };
}

function canBecomeMixed(type: TopicConfig['type']): boolean {
  return type !== 'MIXED' && canBecome(type, 'MIXED');
}

function hidden(fields: Readonly<Record<string, string | number>>): Content {
  return Object.entries(fields).map(
    ([field, value]) => markup`<input type="hidden" name="${field}" value="${value}">`,
  );
}

/** Returns the settings as form fields, with defaults filled in. */
function fieldsOf(
  config: TopicConfig,
): Required<
  Omit<TopicConfig, 'name' | 'type' | 'placement' | 'readQueues' | 'autoDeleteMs' | keyof TopicRetention>
> {
  const { queues, permission, unconsumed = 'keep', maxSendRate = 0, maxSendBytes = 0, index = 'on' } = config;
  return { queues, permission, unconsumed, maxSendRate, maxSendBytes, index };
}

function retentionFields(
  config: TopicRetention,
): Required<Omit<TopicRetention, 'retentionMs'>> & { readonly retention: string } {
  const { retentionMs, maxBacklogBytes = 0, maxBacklogMessages = 0, backlogPolicy = 'refuse' } = config;
  return { retention: formatPeriod(retentionMs), maxBacklogBytes, maxBacklogMessages, backlogPolicy };
}

function retentionInputs(settings: TopicRetention | undefined): Markup {
  const fields = settings && retentionFields(settings);
  return markup`<label>Retention (such as 400d, forever or default) <input name="retention" value="${fields?.retention}" placeholder="${unchanged}" spellcheck="false"></label>
<label>Max backlog bytes (0 = unlimited) <input name="maxBacklogBytes" type="number" min="0" value="${fields?.maxBacklogBytes}" placeholder="${unchanged}"></label>
<label>Max backlog messages (0 = unlimited) <input name="maxBacklogMessages" type="number" min="0" value="${fields?.maxBacklogMessages}" placeholder="${unchanged}"></label>
<label>At the backlog limit ${choice('backlogPolicy', [unchanged, ...backlogPolicies], fields?.backlogPolicy ?? unchanged)}</label>`;
}

/**
 * Renders the form for changing a topic, with a link to delete the topic. Both actions first open a preview. If no leader
 * reported the topic's settings, each field with an unknown value is preset to "unchanged".
 */
export function changeForm({ config, settings }: TopicDetails): Markup {
  const { name, type, queues, permission } = settings ?? config;
  const {
    unconsumed = unchanged,
    maxSendRate,
    maxSendBytes,
    index = unchanged,
  } = settings === undefined ? {} : fieldsOf(settings);
  const path = `/topics/${encodeURIComponent(name)}`;
  return markup`<section id="change"><details><summary>Change or delete this topic</summary><form action="${path}/change" class="line">
${canBecomeMixed(type) && markup`<label>Type ${choice('type', [type, 'MIXED'], type)}</label>`}
<label>Queues <input name="queues" type="number" min="${queues}" max="${topicQueuesMax}" value="${queues}"></label>
<label>Permission ${choice('permission', permissions, permission)}</label>
${retentionInputs(settings)}
<label>Unconsumed messages past retention ${choice('unconsumed', [unchanged, 'keep', 'drop'], unconsumed)}</label>
<label>Max messages per second (0 = unlimited) <input name="maxSendRate" type="number" min="0" value="${maxSendRate}" placeholder="${unchanged}"></label>
<label>Max bytes per second (0 = unlimited) <input name="maxSendBytes" type="number" min="0" value="${maxSendBytes}" placeholder="${unchanged}"></label>
<label>Message index ${choice('index', [unchanged, ...topicIndexes], index)}</label>
<button>Preview</button> <a href="${path}/delete">Delete this topic</a></form></details></section>`;
}

/** Shows the current and new settings, with a button to apply the change. */
export function changePage({ before, after, expiry }: TopicPlan): Page {
  const { name } = before;
  const wanted = { ...fieldsOf(after), ...retentionFields(after), type: after.type };
  const current = retentionFields(before);
  const { type, queues, permission, unconsumed, maxSendRate, maxSendBytes, index } = wanted;
  const isConverted = type !== before.type;
  const rows = [
    ['Type', before.type, type, 'type'],
    ['Queues', count(before.queues), count(queues), 'queues'],
    ['Permission', before.permission, permission, 'permission'],
    ['Unconsumed messages past retention', before.unconsumed ?? 'keep', unconsumed, 'unconsumed'],
    ['Max messages per second', limit(before.maxSendRate), limit(maxSendRate), 'maxSendRate'],
    ['Max bytes per second', limit(before.maxSendBytes), limit(maxSendBytes), 'maxSendBytes'],
    ['Message index', before.index ?? 'on', index, 'index'],
    ['Retention', current.retention, wanted.retention, 'retention'],
    ['Max backlog bytes', limit(current.maxBacklogBytes), limit(wanted.maxBacklogBytes), 'maxBacklogBytes'],
    [
      'Max backlog messages',
      limit(current.maxBacklogMessages),
      limit(wanted.maxBacklogMessages),
      'maxBacklogMessages',
    ],
    ['At the backlog limit', current.backlogPolicy, wanted.backlogPolicy, 'backlogPolicy'],
  ] as const;
  const changed = rows.filter(([, old, now]) => old !== now);
  // Submit only the changed fields, so that a concurrent change to another setting is not overwritten.
  const fields = Object.fromEntries(changed.map(([, , , field]) => [field, wanted[field]]));
  return {
    title: `Change ${name}`,
    commands: [
      ...(isConverted ? [command`flotilla topic update ${name} --type ${type}`] : []),
      command`flotilla topic update ${name} --queues ${String(queues)} --permission ${permission} --unconsumed ${unconsumed} --max-send-rate ${String(maxSendRate)} --max-send-bytes ${String(maxSendBytes)} --index ${index}`,
      ...(Object.keys(current).some((field) => field in fields)
        ? [
            command`flotilla topic update ${name} --retention ${wanted.retention} --max-backlog ${String(wanted.maxBacklogBytes)} --max-backlog-messages ${String(wanted.maxBacklogMessages)} --backlog-policy ${wanted.backlogPolicy}`,
          ]
        : []),
    ],
    isLive: false,
    main: markup`${back(name)}<h1>Change ${name}</h1>
<p class="effect">${changed.length === 0 ? 'Nothing would change.' : `${several(changed.length, 'setting')} would change.`}</p>
${
  changed.length > 0 &&
  markup`${table(changed, {
    id: ([setting]) => setting,
    columns: [
      { header: 'Setting', value: ([setting]) => setting },
      { header: 'Current', value: ([, old]) => old },
      { header: 'New', value: ([, , now]) => now },
    ],
  })}${isConverted && markup`<p class="next">A MIXED topic accepts normal, delayed and transactional messages. The type cannot be changed back.</p>`}${queues > before.queues && markup`<p class="next">Queues cannot be removed later.</p>`}${expiry !== undefined && markup`<p class="fault">With these settings, ${expiry}.</p>`}
<form method="post" class="line">${hidden(fields)}<button>Change ${name}</button> <a href="/topics/${encodeURIComponent(name)}">Cancel</a></form>`
}`,
  };
}

function limit(value: number | undefined): string {
  return value === undefined || value === 0 ? 'unlimited' : count(value);
}

function back(name: string): Markup {
  return markup`<p class="path"><a href="/topics/${encodeURIComponent(name)}">${name}</a></p>`;
}

/** Shows what a deletion would remove, and asks for the topic name as confirmation. */
export function deletePage({ config, settings, silent, traffic, pending = 0 }: TopicDetails): Page {
  const { name } = config;
  const least = silent.length > 0 ? 'at least ' : '';
  const effect = known(traffic, ({ stored, groups }) => {
    const lag = groups.reduce((sum, group) => sum + group.lag, 0);
    const readers = several(groups.length, 'consumer group');
    return `${least}${several(stored, 'stored message')}, and the offsets of ${readers}. Not yet consumed: ${least}${several(lag, 'message')}`;
  });
  const waiting =
    pending > 0 ? ` It also deletes ${least}${several(pending, 'delayed or uncommitted message')}.` : '';
  return {
    title: `Delete ${name}`,
    commands: [command`flotilla topic delete ${name} --dry-run`],
    isLive: false,
    main: markup`${back(name)}<h1>Delete ${name}</h1>${missingPart(silent, 'the figures for this topic are incomplete')}
<p class="effect">This permanently deletes: ${effect}.${waiting}${settings?.index === 'levels' && ' Its MQTT sessions and retained messages are deleted too.'}</p>
<form method="post" class="line"><label>Type the topic name to confirm <input name="name" required autocomplete="off" spellcheck="false"></label>
<button class="danger">Delete permanently</button> <a href="/topics/${encodeURIComponent(name)}">Cancel</a></form>`,
  };
}
