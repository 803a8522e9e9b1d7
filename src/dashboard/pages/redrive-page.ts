import type { Redriven } from '../../client/admin/admin.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { several } from '../../model/figures.ts';
import type { Page } from './layout.ts';
import { markup, type Markup } from './markup.ts';
import { noResponse } from './problem-page.ts';
import { command } from './shell.ts';

/**
 * Previews a redrive of dead letters, with a button to run it.
 * @param plan the preview, or the error that prevented it
 */
export function redrivePage(group: string, plan: Redriven | FlotillaError): Page {
  const path = `/groups/${encodeURIComponent(group)}`;
  const isUnknown = plan instanceof FlotillaError && plan.isPassing;
  return {
    title: `Dead letters of ${group}`,
    commands: [command`flotilla dlq redrive ${group} --dry-run`],
    isLive: isUnknown,
    isMiss: isUnknown,
    main: markup`<p class="path"><a href="${path}">${group}</a></p><h1>Dead letters of ${group}</h1>
${plan instanceof FlotillaError ? noResponse(plan, 'The change cannot be previewed') : effect(path, plan)}`,
  };
}

function effect(path: string, { moved, skipped, problem, missing }: Redriven): Markup {
  return markup`<p class="effect">${several(moved, 'message')} would be redriven to the original topics and delivered again.</p>
${skipped > 0 && markup`<p class="fault">${several(skipped, 'message')} cannot be redriven${problem !== undefined && `: ${problem}`}.</p>`}
${missing.length > 0 && markup`<p class="fault">Broker group ${missing.join(', ')} has no leader, so its dead letters are not redriven.</p>`}
${
  moved > 0 &&
  markup`<form method="post" class="line"><button>Redrive</button> <a href="${path}">Cancel</a></form>`
}`;
}
