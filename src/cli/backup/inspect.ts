import { resolve } from 'node:path';
import { periodsText, surveyHistory, type HistorySurvey } from '../../commitlog/archive/survey.ts';
import { verifyHistory } from '../../commitlog/archive/verify.ts';
import { expandHome } from '../../config/home-path.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { note, printList, printObject, type OutputOptions } from '../shared/format.ts';
import { Progress } from '../shared/progress.ts';
import { bytes, several } from '../shared/table.ts';
import { chooseGeneration, refuseGeneration, type GenerationChoice } from './choose-generation.ts';
import { isUrl, OpenArchive, type ArchiveOptions } from './open-archive.ts';
import { verifyDirectory } from './verify-directory.ts';

export async function backupStatus(url: string, options: ArchiveOptions & OutputOptions): Promise<void> {
  await using archive = await OpenArchive.open(url, options);
  const surveys: HistorySurvey[] = [];
  {
    using progress = new Progress();
    for (const folder of archive.folders) {
      progress.show(() => `listing ${folder.prefix}`);
      surveys.push(await surveyHistory(folder, archive.signal));
    }
  }
  report(archive, surveys, options);
}

export async function verifyBackup(
  source: string,
  options: GenerationChoice & ArchiveOptions & OutputOptions,
): Promise<void> {
  if (!isUrl(source)) {
    const dir = resolve(expandHome(source));
    const chosen = chooseGeneration(dir, options);
    return printObject(options, { dir, generation: chosen.number, ...verifyDirectory(chosen) }, dir);
  }
  refuseGeneration(options);
  await using archive = await OpenArchive.open(source, options);
  const { signal, folderOf } = archive;
  const surveys: HistorySurvey[] = [];
  {
    using progress = new Progress();
    let checked = 0;
    const onBytes = (more: number): void => {
      checked += more;
      progress.show(() => `checked ${bytes(checked)}`);
    };
    for (const folder of archive.folders) {
      const survey = await surveyHistory(folder, signal);
      const damage = await verifyHistory(folder, { signal, folderOf, onBytes });
      surveys.push({ ...survey, problems: [...new Set([...survey.problems, ...damage])] });
    }
  }
  report(archive, surveys, options);
}

/** @throws FlotillaError CHECK_FAILED if an object is missing or damaged */
function report({ url }: OpenArchive, surveys: readonly HistorySurvey[], options: OutputOptions): void {
  const iso = (ms: number): string => new Date(ms).toISOString();
  const rows = surveys.map(({ id, cluster, group, successor, periods, headIndex, problems, ...survey }) => ({
    cluster,
    group,
    history: id,
    supersededBy: successor ?? null,
    restorable: periods.map(({ fromMs, toMs }) => ({ from: iso(fromMs), to: iso(toMs) })),
    headIndex: headIndex ?? null,
    bytes: survey.bytes,
    problems,
  }));
  const times = new Map(rows.map((row, at) => [row, periodsText(surveys[at]?.periods ?? [])]));
  printList(options, {
    rows,
    columns: [
      { header: 'cluster', cell: ({ cluster }) => cluster },
      { header: 'group', cell: ({ group }) => group },
      { header: 'history', cell: ({ history }) => history },
      { header: 'taken over by cluster', cell: ({ supersededBy }) => supersededBy ?? '-' },
      { header: 'log and bases', align: 'right', cell: (row) => bytes(row.bytes) },
      { header: 'restorable', isProse: true, cell: (row) => times.get(row) ?? '' },
    ],
    name: ({ history }) => history,
  });
  for (const { history, restorable } of rows)
    for (const [at, { from }] of restorable.slice(1).entries())
      note(`warning: the history ${history} has a gap from ${restorable[at]?.to} to ${from}`);
  const problems = rows.flatMap((row) => row.problems);
  for (const problem of problems) note(problem);
  if (problems.length > 0)
    throw new FlotillaError(
      'CHECK_FAILED',
      `the archive at ${url} has ${several(problems.length, 'problem')}`,
      {
        next: 'restore the named objects from a version or a copy of the bucket, and remove any lifecycle rule that expires current objects',
      },
    );
}
