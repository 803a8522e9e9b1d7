// What the charts of docs/performance.md share. The files in bench/results have the format of `npm run bench -- --json`.
import { readdirSync, readFileSync } from 'node:fs';

export const margin = 16;
export const colors = { good: '#4c9be0', bad: '#f0a04b', text: '#1f2328', grid: '#d8dee4' };

/** Returns the results of all files by name. */
export function readResults() {
  const folder = new URL('../bench/results/', import.meta.url);
  const results = readdirSync(folder).flatMap(
    (file) => JSON.parse(readFileSync(new URL(file, folder), 'utf8')).results,
  );
  return new Map(results.map((result) => [result.name, result]));
}

export function text(x, y, content, attributes = 'text-anchor="start"') {
  return `<text x="${x}" y="${y}" ${attributes}>${content}</text>`;
}

export function chart({ width, height, title, subtitle }, elements) {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" ` +
      `font-family="Helvetica, Arial, sans-serif" font-size="13" fill="${colors.text}">`,
    '<!-- Generated from bench/results by `npm run docs`. -->',
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    text(margin, 26, title, 'font-size="16" font-weight="bold"'),
    text(margin, 46, subtitle),
    ...elements,
    '</svg>\n',
  ].join('\n');
}
