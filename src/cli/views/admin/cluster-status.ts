/** `cluster status` as text that begins with the summary and the problems, and as a JSON object. */
import { growingBuckets, isFullSoon, outlookOf } from '../../../shared/health/status/checks/forecast.js';
import { endedProblems } from '../../../shared/health/status/history/recent.js';
import { phrase, phraseText, sentencesText } from '../../../shared/health/status/phrases.js';
import { problemsOf } from '../../../shared/health/status/problems.js';
import { storedData } from '../../../shared/health/status/stored-data.js';
import { caveatsOf, summaryOf } from '../../../shared/health/status/summary.js';
import type { ClusterState, StopDecision } from '../../operations/index.js';
import { formatRoughDuration } from '../output/short-time.js';
import { primarySentence } from '../replication/primary.js';
import { detailSections } from './cluster-details.js';
import { mapLines } from './cluster-map.js';
import { drivesSentence, replicationSentence, usageSentence } from './cluster-summary.js';
import { maintenanceSentences } from './maintenance.js';
import { HEALTH_TONES } from './marks.js';
import { paintOf, paragraph, problemLines, type StatusStyle } from './status-style.js';

/** The height to aim for, so that a terminal of 24 lines also shows the next prompt. */
const SCREEN_LINES = 23;
/** The height of the map (the overview of pools and drives) if the problems overflow the screen anyway. */
const MAP_LINES = 8;
const PROBLEMS_ON_SCREEN = 3;
const NODES_SHOWN = 2;

interface StatusOptions extends StatusStyle {
  /** Lists every node and drive. */
  readonly isComplete: boolean;
  readonly nowMs: number;
}

/** Lines are wrapped only between words, so a long name of a node or drive can make a line exceed `options.width`. */
export function clusterText(state: ClusterState, options: StatusOptions): string {
  const { alias, isComplete, width, nowMs } = options;
  const problems = problemsOf(state, alias, isComplete);
  const head = headLines(state, problems.length > 0, options);
  const listed = (isCompact: boolean): string[] => problems.flatMap((one) => problemLines(one, options, isCompact));
  const notes = noteSentences(state, options).flatMap((sentences) => sentenceLines(sentences, width));
  if (isComplete) return joined([head, listed(false), notes, ...detailSections(state, options, nowMs)]).join('\n');
  const stop = summaryOf(state).level === 'critical' ? '' : stopSentence(state.maintenance, problems.length > 0);
  const foot = [...notes, ...sentenceLines([stop, 'Add --all to list every node and drive.'], width)];
  const spare = (body: string[]): number => SCREEN_LINES - joined([head, body, foot]).length;
  const isLong = problems.length > PROBLEMS_ON_SCREEN;
  const body = listed(!isLong && spare(listed(false)) < 0);
  const map = mapLines(state, Math.max(isLong ? MAP_LINES : 0, spare(body) - 1), options);
  // If there are only a few problems and the text still overflows the screen, the map has already shrunk to nothing.
  // Shorten the closing notes too, to only the caveats: what the summary does not cover, such as versions with reduced
  // redundancy.
  const isCrowded = !isLong && spare(body) < 0;
  const end = isCrowded ? paragraph(sentencesText(caveatsOf(state)), width) : foot;
  return joined([head, body, map, end]).join('\n');
}

const joined = (sections: readonly (readonly string[])[]): string[] =>
  sections.filter((lines) => lines.length > 0).flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]));

/** The sentences share a line only if all of them fit. */
function sentenceLines(sentences: readonly string[], width: number): string[] {
  const shared = paragraph(sentences.join(' '), width);
  return shared.length <= 1 ? shared : sentences.flatMap((sentence) => paragraph(sentence, width));
}

/** The summary at the top. Scripts search for `5 drives online, 1 drive offline`, so that sentence is never wrapped. */
function headLines(state: ClusterState, hasProblems: boolean, style: StatusStyle): string[] {
  const { level, service, tolerance } = summaryOf(state, hasProblems);
  const words = `  ${phraseText(service)}`;
  const first = style.paint.strong(paintOf(HEALTH_TONES[level], style)(level.toUpperCase())) + words;
  const drives = drivesSentence(state);
  return [
    ...(level.length + words.length + drives.length < style.width ? [`${first} ${drives}`] : [first, drives]),
    ...paragraph(phraseText(tolerance), style.width),
  ];
}

function noteSentences(state: ClusterState, { alias, nowMs }: StatusOptions): string[][] {
  const { lost, countedMs } = storedData(state);
  const usage = usageSentence(state);
  const isDated = countedMs !== undefined && state.objects !== undefined;
  const stored = [
    usage && `${usage}${isDated ? `, counted ${formatRoughDuration(nowMs - countedMs)} ago` : ''}.`,
    lost === 0 && state.losses?.countedMs !== undefined ? 'No lost versions are known.' : '',
    state.replication === undefined ? '' : `${replicationSentence(state).replace('r', 'R')}.`,
    state.primarySite === undefined ? '' : primarySentence(state.primarySite),
  ];
  const jobs = (state.moves ?? []).map(
    ({ id, kind, percent }) =>
      `Running: ${kind}${percent === undefined ? '' : `, ${Math.floor(percent)}% done`} (job ${id}).`,
  );
  const ended = endedProblems(state, alias).map((one) => phraseText(one));
  return [ended, stored, forecastNotes(state), caveatsOf(state).map((one) => phraseText(one)), jobs];
}

/** The forecast for the pool that will be full first. Omitted if that is so soon that it is listed as a problem. */
function forecastNotes({ forecast }: ClusterState): string[] {
  const first = forecast?.pools[0];
  if (forecast === undefined || first?.daysLeft === undefined || isFullSoon(first)) return [];
  return [phrase('sentence', { text: outlookOf(first, forecast) }), ...growingBuckets(forecast)].map((one) =>
    phraseText(one),
  );
}

/**
 * Says which nodes can be stopped. The reasons are omitted if the list of problems gives them, or if they differ among
 * the nodes (--all shows them).
 */
function stopSentence(decisions: readonly StopDecision[] | undefined, hasProblems: boolean): string {
  if (decisions === undefined || decisions.length === 0) return '';
  const stoppable = decisions.flatMap(({ canStop, node }) => (canStop ? node : []));
  if (decisions.every(({ obstacles }) => obstacles[0]?.kind === 'unknown'))
    return 'It is unknown whether a node can be stopped.';
  const [sentence = '', ...others] = maintenanceSentences(decisions);
  if (others.length === 0 && (!hasProblems || stoppable.length > 0)) return sentence;
  if (stoppable.length === 0) return 'No node can be stopped now.';
  const more = stoppable.length - NODES_SHOWN;
  const names = `${stoppable.slice(0, NODES_SHOWN).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
  return `Only ${names} can be stopped now${stoppable.length > 1 ? ', one at a time' : ''}.`;
}

/** The status as a JSON object. */
export function clusterObject(state: ClusterState): object {
  const { buckets = null, objects = null, usedByObjectsBytes = null } = state;
  return { status: 'success', ...state, buckets, objects, usedByObjectsBytes };
}
