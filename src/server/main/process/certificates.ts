/** Reloads the server's certificate when its files change, as MinIO does, or immediately on SIGHUP. */
import { errorMessage, scheduleByTimers, UsageError, type Log } from '../../../shared/base/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import { certificateFault, isSameCertificate, type Certificate } from '../../../shared/net/index.js';
import type { OpenServer } from '../server.js';

/** The polling interval for renewed certificates. */
const LOOK_MS = 10_000;

interface CertificateOptions {
  /** The certificate directory. */
  readonly folder: string;
  /** The certificate in use. */
  readonly certificate: Certificate;
  readonly load: () => Promise<Certificate | undefined>;
  readonly log: Log;
}

/** Starts watching and returns the function that stops it. Open connections are unaffected. */
export function followCertificate(
  server: Pick<OpenServer, 'setCertificate'>,
  { folder, certificate, load, log }: CertificateOptions,
): () => void {
  let served = certificate;
  let failure = { message: '', count: 0 };
  warnOfFaults(certificate, folder, log);
  const look = async (isAsked: boolean): Promise<void> => {
    try {
      const found = await load();
      if (found !== undefined && (isAsked || !isSameCertificate(found, served))) {
        server.setCertificate(found);
        served = found;
        log.info(`the certificate in ${folder} was reloaded`);
        warnOfFaults(found, folder, log);
      }
      failure = { message: '', count: 0 };
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const { message } = error;
      failure = { message, count: failure.message === message ? failure.count + 1 : 1 };
      // When polling, report an error only the second time in a row, because the certificate and the key mismatch
      // briefly while their files are being replaced.
      if (isAsked || failure.count === 2) log.error(`the previous certificate remains in use: ${message}`);
    }
  };
  const onHangUp = (): void => void look(true);
  const loop = new PeriodicTask(
    scheduleByTimers,
    LOOK_MS,
    () => look(false),
    (error) => log.error(`reloading the certificate in ${folder} failed`, { reason: errorMessage(error) }),
  );
  loop.start({ isDelayed: true });
  process.on('SIGHUP', onHangUp);
  return () => {
    void loop.close();
    process.off('SIGHUP', onHangUp);
  };
}

function warnOfFaults(certificate: Certificate, folder: string, log: Log): void {
  const fault = certificateFault(certificate, Date.now());
  if (fault !== undefined)
    log.warn(`the certificate in ${folder} ${fault}: clients will reject it. Replace public.crt and private.key`);
  for (const reason of certificate.unused ?? []) log.warn(reason);
}
