/** Real nginx with a given site. `/etc/nginx/tls` stands for a directory with a certificate for 127.0.0.1. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { ServiceProcess, type ServiceCommand } from './service-process.js';
import { reservePort } from '../ports.js';
import { one } from '../fixtures/test-certificates.js';

export class Nginx extends ServiceProcess {
  protected readonly command: ServiceCommand = {
    program: existsSync('/usr/sbin/nginx') ? '/usr/sbin/nginx' : 'nginx',
    args: ['-p', this.folder, '-c', 'nginx.conf', '-e', 'stderr'],
  };

  /** @param port one of those that the site listens on */
  static async start(port: number, site: string): Promise<Nginx> {
    const nginx = new Nginx('nginx', port);
    const { folder } = nginx;
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
    const http = `access_log off; ${temporary.join(' ')}\n${site.replaceAll('/etc/nginx/tls', folder)}`;
    writeFileSync(join(folder, 'nginx.conf'), `daemon off; master_process off; pid pid; events {} http { ${http} }`);
    writeFileSync(join(folder, 'public.crt'), one.cert);
    writeFileSync(join(folder, 'private.key'), one.key);
    await nginx.listen();
    return nginx;
  }
}

/** deploy/nginx-tls.conf without TLS. It replaces the Server header. */
export async function behindNginx(upstream: number): Promise<Nginx> {
  const port = await reservePort();
  const site = readFileSync(join(import.meta.dirname, '../../../deploy/nginx-tls.conf'), 'utf8');
  return Nginx.start(port, site.replace('443 ssl', `127.0.0.1:${port}`).replace(':9000', `:${upstream}`));
}
