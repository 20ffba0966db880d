/** Runs all checks against a server, within one deadline. It changes nothing. */
import { errorMessage } from '../../shared/base/index.js';
import {
  ConnectionError,
  isS3Error,
  loadAdmin,
  loadTiers,
  type Admin,
  type ServerInfo,
} from '../../shared/client/index.js';
import { fromMedian, type ClockOffset } from '../../shared/health/status/checks/clocks.js';
import { loadCluster } from '../operations/index.js';
import { checkCredentials, checkPublicBuckets } from './checks/access.js';
import { checkFileSystems } from './checks/file-systems.js';
import { checkJobs } from './checks/jobs.js';
import { checkNodeLoss, checkSharedDisks } from './checks/layout.js';
import { checkPermissions } from './checks/permissions.js';
import { checkPolicies, checkPolicyEvaluation } from './checks/policies.js';
import { checkProvisioning } from './checks/provisioning.js';
import { checkDecryption, checkTiers } from './checks/services.js';
import { checkCertificate, checkClocks, checkState, startingFinding } from './checks/state.js';
import { CHECKS, shell, type Check, type Finding, type Severity } from './finding.js';
import { IncompleteCheck, orNone, probe } from './requests.js';

export interface ExamineOptions {
  readonly timeoutMs: number;
  readonly ignored: readonly Check[];
  readonly signal: AbortSignal;
}

const ORDER: readonly Severity[] = ['critical', 'unknown', 'warning'];
/** The server's clock is read from the Date header, which has whole seconds, so an offset can be wrong by this much. */
const DATE_RESOLUTION_MS = 1000;
/**
 * The time limit for the `info` admin call to a server that is starting. It is short, because a starting mts only keeps
 * admin requests waiting and then rejects them.
 */
const STARTING_INFO_MS = 2000;

/** The findings, most severe first. Throws if the server is unreachable or rejects the credentials. */
export async function examine(admin: Admin, options: ExamineOptions): Promise<Finding[]> {
  const deadline = AbortSignal.timeout(options.timeoutMs);
  const findings = await new Examination(admin, options, deadline).run();
  return findings
    .filter(({ check, severity }) => !options.ignored.includes(check) || severity === 'unknown')
    .sort(
      (a, b) =>
        ORDER.indexOf(a.severity) - ORDER.indexOf(b.severity) || CHECKS.indexOf(a.check) - CHECKS.indexOf(b.check),
    );
}

class Examination {
  readonly #alias: string;
  readonly #signal: AbortSignal;

  constructor(
    private readonly admin: Admin,
    private readonly options: ExamineOptions,
    private readonly deadline: AbortSignal,
  ) {
    this.#alias = admin.s3.alias.name;
    this.#signal = AbortSignal.any([deadline, options.signal]);
  }

  async run(): Promise<Finding[]> {
    const { s3 } = this.admin;
    let connection;
    try {
      connection = await this.#connection();
    } catch (error) {
      if (!(error instanceof ConnectionError && error.code === 'CERT_HAS_EXPIRED')) throw error;
      if (this.options.ignored.includes('certificate')) throw error;
      return checkCertificate(s3.alias.url, undefined);
    }
    if (connection.isStarting && !this.options.ignored.includes('nodes'))
      return [...connection.findings, ...(await this.#starting())];
    const rest = await Promise.all([
      this.#cluster(),
      this.#attempt('tiers', () => this.#tiers()),
      this.#attempt('kms', () => checkDecryption(s3, this.#signal)),
      this.#attempt('credentials', () => checkCredentials(s3, this.#signal)),
      this.#attempt('public-buckets', () => checkPublicBuckets(s3, this.#signal)),
      this.#attempt('policies', () => checkPolicies(s3, this.#signal)),
      this.#attempt('permissions', () => checkPermissions(s3, this.#signal)),
      this.#attempt('provisioning', () => checkProvisioning(s3, this.#signal)),
      this.#attempt('jobs', async () => checkJobs(new (await loadAdmin()).JobsClient(s3), this.#alias, this.#signal)),
    ]);
    const findings = rest.flat();
    // If the alias points at a node, both the connection and that node report the same certificate. Show it once.
    const isRepeated = ({ check, subject }: Finding): boolean =>
      check === 'certificate' && findings.some((other) => other.check === check && other.subject === subject);
    return [...connection.findings.filter((finding) => !isRepeated(finding)), ...findings];
  }

  async #connection(): Promise<{ findings: Finding[]; isStarting: boolean }> {
    const { s3 } = this.admin;
    const {
      offsetMs = 0,
      durationMs,
      certificateExpiresMs,
      isStarting,
    } = await probe(s3, this.#signal).catch((error: unknown) => {
      throw this.deadline.aborted ? new Error(`${s3.alias.url} ${this.#lateness}`) : error;
    });
    const subject = new URL(s3.alias.url).host;
    const findings = [
      ...(certificateExpiresMs === undefined ? [] : checkCertificate(s3.alias.url, certificateExpiresMs)),
      ...checkClocks([{ subject, reference: 'this machine', offsetMs, errorMs: durationMs + DATE_RESOLUTION_MS }]),
    ];
    return { findings, isStarting };
  }

  /**
   * The findings for a server that is still starting. The usual checks cannot run yet. A starting MinIO does answer the
   * `info` call, so the problems of its nodes are included.
   */
  async #starting(): Promise<Finding[]> {
    const soon = new AbortController();
    const timer = setTimeout(() => soon.abort(), STARTING_INFO_MS);
    const [{ clusterState }, info] = await Promise.all([
      loadCluster(),
      this.admin.info(AbortSignal.any([this.#signal, soon.signal])).catch(() => undefined),
    ]).finally(() => clearTimeout(timer));
    const findings = info === undefined ? [] : checkState(clusterState({ info, nowMs: Date.now() }), this.#alias);
    const ofNodes = findings.filter(({ check, subject }) => check === 'nodes' && subject !== this.#alias);
    return [startingFinding(this.#alias), ...ofNodes];
  }

  async #cluster(): Promise<Finding[]> {
    const { admin } = this;
    const alias = this.#alias;
    const signal = this.#signal;
    const [{ clusterState }, info, storage, background, clocks] = await Promise.all([
      loadCluster(),
      this.#info(),
      // The next three calls only add detail, so ignore their failures, as `mts cluster status` does. The server may
      // lack a call, or the user's policy may deny it.
      admin.storageInfo(signal).catch(() => undefined),
      admin.backgroundHeal(signal).catch(() => undefined),
      this.#nodeTimes().catch(() => []),
    ]);
    // Without `info`, none of the checks below can run. Its failure is a finding of the check `nodes`; if the user
    // ignores that check, the severity becomes `unknown`, so that the finding is still shown.
    if ('check' in info) return [this.options.ignored.includes('nodes') ? { ...info, severity: 'unknown' } : info];
    const state = clusterState({ info, storage, background, nowMs: Date.now() });
    const drives = [...(info.servers ?? []).flatMap((server) => server.drives ?? []), ...(storage?.Disks ?? [])];
    const hasOffsets = state.nodes.some(({ clockOffsetMs }) => clockOffsetMs !== undefined);
    return [
      ...checkState(state, alias),
      ...(hasOffsets ? [] : checkClocks(clocks)),
      ...checkPolicyEvaluation(info),
      ...checkFileSystems(drives),
      ...checkSharedDisks(state, drives),
      ...checkNodeLoss(state, alias),
    ];
  }

  /** Asks the server which tiers it cannot reach. MinIO lacks this call, and gets no findings. */
  async #tiers(): Promise<Finding[]> {
    const calls = new (await loadTiers()).TierCalls(this.admin.s3);
    const unavailable = await orNone(calls.unavailable(this.options.timeoutMs / 2, this.#signal));
    return checkTiers(unavailable ?? [], this.#alias);
  }

  /** Returns the server information, or a finding if the server is up but cannot provide it. */
  async #info(): Promise<ServerInfo | Finding> {
    try {
      return await this.admin.info(this.#signal);
    } catch (error) {
      if (isS3Error(error, 'RequestTimeTooSkewed')) return this.#unknown('nodes', error);
      if (isS3Error(error, 'XMinioServerNotInitialized')) return startingFinding(this.#alias);
      if (!this.deadline.aborted) throw error;
      return {
        check: 'nodes',
        severity: 'critical',
        subject: this.#alias,
        problem: `the cluster status ${this.#lateness}, which usually means that a node or drive hangs`,
        advice: 'Find the node or drive, with a longer timeout.',
        command: shell`mts doctor --timeout 60 ${this.#alias}`,
      };
    }
  }

  /**
   * Each node's clock offset from the median clock. This is needed for MinIO, which reports no offsets, so they are
   * derived from the timestamp that each node puts on its metrics.
   */
  async #nodeTimes(): Promise<ClockOffset[]> {
    const startedMs = performance.now();
    const times = await this.admin.nodeTimes(this.#signal);
    return fromMedian([...times], performance.now() - startedMs);
  }

  async #attempt(check: Check, work: () => Promise<Finding[]>): Promise<Finding[]> {
    if (this.options.ignored.includes(check)) return [];
    return work().catch((error: unknown) => [
      ...(error instanceof IncompleteCheck ? error.findings : []),
      this.#unknown(check, error),
    ]);
  }

  #unknown(check: Check, error: unknown): Finding {
    const isLate = this.deadline.aborted && !isS3Error(error instanceof IncompleteCheck ? error.cause : error);
    return {
      check,
      severity: 'unknown',
      subject: this.#alias,
      problem: `the check ${isLate ? this.#lateness : `could not run: ${errorMessage(error)}`}`,
      advice: isLate
        ? 'Allow more time.'
        : 'Remove the cause, for example by granting the permission, or skip the check.',
      command: isLate
        ? shell`mts doctor --timeout 60 ${this.#alias}`
        : shell`mts doctor --ignore ${check} ${this.#alias}`,
    };
  }

  get #lateness(): string {
    return `gave no result within ${this.options.timeoutMs / 1000} s`;
  }
}
