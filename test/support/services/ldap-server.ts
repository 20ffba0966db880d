/** A real OpenLDAP on a loopback port, with people and groups of its own. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reservePort } from '../ports.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

const SLAPD = '/usr/sbin/slapd';

const CONFIG = (folder: string): string => `
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
attributetype ( 1.3.6.1.4.1.24552.500.1.1.1.13 NAME 'sshPublicKey' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )
modulepath /usr/lib/ldap
moduleload back_mdb
pidfile ${folder}/pid
TLSCertificateFile ${folder}/public.crt
TLSCertificateKeyFile ${folder}/private.key
database mdb
suffix "dc=example,dc=org"
rootdn "cn=reader,dc=example,dc=org"
rootpw reader-secret
directory ${folder}/data
`;

const person = (name: string, password: string): string => `
dn: UID=${name},ou=People,dc=example,dc=org
objectClass: inetOrgPerson
uid: ${name}
cn: ${name}
sn: ${name}
mail: ${name}@example.org
userPassword: ${password}
`;

const group = (name: string, ...members: string[]): string => `
dn: cn=${name},ou=groups,dc=example,dc=org
objectClass: groupOfNames
cn: ${name}
${members.map((member) => `member: UID=${member},ou=People,dc=example,dc=org`).join('\n')}
`;

const ENTRIES = `
dn: dc=example,dc=org
objectClass: dcObject
objectClass: organization
dc: example
o: Example

dn: ou=People,dc=example,dc=org
objectClass: organizationalUnit
ou: People

dn: ou=groups,dc=example,dc=org
objectClass: organizationalUnit
ou: groups
${person('ada', 'ada-secret')}${person('eve', 'eve-secret')}${person('zoë', 'zoë-secret')}${group('readers', 'ada', 'zoë')}${group('others', 'eve')}`;

export class LdapServer extends ServiceProcess {
  private constructor(
    port: number,
    readonly tlsPort: number,
  ) {
    super('ldap', port);
    mkdirSync(join(this.folder, 'data'));
    writeFileSync(join(this.folder, 'slapd.conf'), CONFIG(this.folder));
    writeFileSync(join(this.folder, 'public.crt'), one.cert);
    writeFileSync(join(this.folder, 'private.key'), one.key);
    execFileSync(SLAPD, ['-T', 'add', '-f', join(this.folder, 'slapd.conf')], { input: ENTRIES });
  }

  static async start(): Promise<LdapServer> {
    const server = new LdapServer(await reservePort(), await reservePort());
    await server.listen();
    return server;
  }

  protected get command(): ServiceCommand {
    const urls = `ldap://127.0.0.1:${this.port} ldaps://127.0.0.1:${this.tlsPort}`;
    return { program: SLAPD, args: ['-h', urls, '-f', join(this.folder, 'slapd.conf'), '-d', '0'] };
  }

  /** The settings as environment variables of a server. */
  environment(changed: Readonly<Record<string, string>> = {}): Record<string, string> {
    const settings = Object.entries({ ...this.settings, ...changed });
    return Object.fromEntries(settings.map(([key, value]) => [`MINIO_IDENTITY_LDAP_${key.toUpperCase()}`, value]));
  }

  /** Settings of `identity_ldap` for it. */
  get settings(): Readonly<Record<string, string>> {
    return {
      server_addr: `127.0.0.1:${this.port}`,
      server_insecure: 'on',
      lookup_bind_dn: 'cn=reader,dc=example,dc=org',
      lookup_bind_password: 'reader-secret',
      user_dn_search_base_dn: 'ou=people,dc=example,dc=org',
      user_dn_search_filter: '(uid=%s)',
      user_dn_attributes: 'mail',
      group_search_base_dn: 'ou=groups,dc=example,dc=org',
      group_search_filter: '(&(objectClass=groupOfNames)(member=%d))',
    };
  }
}
