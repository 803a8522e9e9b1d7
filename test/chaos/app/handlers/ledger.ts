// The files that stand in for the application's database.
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

type Table = 'payments' | 'handled' | 'subscriptions';

export const variable = (name: string): string => process.env[`FLOTILLA_${name}`] ?? assert.fail(name);
const fileOf = (table: Table): string => join(variable('SCRATCH_DIR'), table);

export function rowsOf(table: Table): readonly string[] {
  return existsSync(fileOf(table)) ? readFileSync(fileOf(table), 'utf8').split('\n').slice(0, -1) : [];
}

export function insert(table: Table, row: string): void {
  appendFileSync(fileOf(table), `${row}\n`);
}
