/** The website configuration in the JSON form of the AWS CLI. */
import { isRecord, shortened } from '../base/index.js';
import { contradictory, element, wrap, type XmlElement } from '../encoding/index.js';
import { parseWebsite, type Website } from './website.js';

/** Throws what parseWebsite throws. */
export function websiteFromJson(json: unknown): Website {
  return parseWebsite(Buffer.from(xmlOf('WebsiteConfiguration', json)));
}

export function websiteJson({ name, text, children }: XmlElement): unknown {
  if (name === 'RoutingRules') return children.map(websiteJson);
  return children.length === 0 ? text : Object.fromEntries(children.map((one) => [one.name, websiteJson(one)]));
}

function xmlOf(name: string, value: unknown): string {
  if (!/^[A-Za-z]+$/.test(name)) throw contradictory(`${JSON.stringify(shortened(name))} is not a known member.`);
  if (name === 'RoutingRules') {
    if (!Array.isArray(value)) throw contradictory('RoutingRules must be a list.');
    return wrap(name, value.map((rule) => xmlOf('RoutingRule', rule)).join(''));
  }
  if (typeof value === 'string' || typeof value === 'number') return element(name, value);
  if (!isRecord(value)) throw contradictory(`${name} cannot be ${shortened(JSON.stringify(value))}.`);
  const members = Object.entries(value).map((member) => xmlOf(...member));
  return wrap(name, members.join(''));
}
