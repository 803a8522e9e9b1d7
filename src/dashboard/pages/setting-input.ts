import { markup, type Markup } from './markup.ts';
import { isQuota, type Setting } from '../../model/setting-table.ts';
import { fieldName } from '../read/setting-fields.ts';

export function choice(name: string, values: readonly string[], chosen: string): Markup {
  const options = values.map(
    (value) => markup`<option${value === chosen && markup` selected`}>${value}</option>`,
  );
  return markup`<select name="${name}">${options}</select>`;
}

/** Renders the form control for a setting. `attributes` apply unless the control is a list of choices. */
export function settingInput<T>(setting: Setting<T>, text: string, attributes: Markup): Markup {
  const name = fieldName(setting);
  if (setting.kind === 'choice') return choice(name, setting.choices, text);
  if (setting.kind === 'count')
    return markup`<input name="${name}" type="number" min="1" max="${setting.max}" value="${text}" ${attributes}>`;
  if (setting.kind === 'limit' && !isQuota(setting))
    return markup`<input name="${name}" type="number" min="0" value="${text}" ${attributes}>`;
  return markup`<input name="${name}" value="${text}" ${attributes} spellcheck="false">`;
}
