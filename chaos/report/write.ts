import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { htmlOf } from './html/page.ts';
import { junitOf } from './junit.ts';
import { reportContentOf, type JudgedRun, type ReportContent } from './report-content.ts';

/** Writes `report.html` and `junit.xml` to `dir`. Returns their content and the path of the HTML file. */
export async function writeReports(
  dir: string,
  run: JudgedRun,
): Promise<{ readonly content: ReportContent; readonly pageFile: string }> {
  const content = reportContentOf(run);
  const pageFile = join(dir, 'report.html');
  await writeFile(pageFile, htmlOf(content));
  await writeFile(join(dir, 'junit.xml'), junitOf(content));
  return { content, pageFile };
}
