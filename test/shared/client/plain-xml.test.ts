import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parsePlainXml } from '../../../src/shared/client/plain-xml.js';
import { parseXmlText } from '../../../src/shared/encoding/index.js';

const LIMITS = { depth: 4, elements: Infinity, textLength: Infinity };
const PIECES = [
  ...['a', ' ', '\n', '\r', '\t', '\u0001', 'é', '😀', '\uffff', '>', ']]>', '"', '&', '&amp;', '&amp;lt;', '&#34;'],
  ...['&quot;', '&#39;', '&#x41;', '&nbsp;', '<', '<A>', '</A>', '<B/>', '<x:A>', '<!-- -->', '<![CDATA[<]]>'],
];
const text = fc.array(fc.constantFrom(...PIECES), { maxLength: 3 }).map((pieces) => pieces.join(''));
const { element } = fc.letrec<{ element: string }>((tie) => ({
  element: fc
    .tuple(
      fc.constantFrom('A', 'B', 'Key'),
      fc.constantFrom('', '', '', ' xmlns="http://example.com/doc/2006-03-01/"', ' a="b"'),
      fc.oneof(
        { maxDepth: 5 },
        text,
        fc.array(tie('element'), { maxLength: 2 }).map((all) => all.join('')),
      ),
    )
    .map(([name, attribute, content]) => `<${name}${attribute}>${content}</${name}>`),
}));

it('the fast XML parser builds the same tree as the full parser, and accepts nothing that it rejects', () => {
  let accepted = 0;
  const prolog = fc.constantFrom('', '<?xml version="1.0" encoding="UTF-8"?>\n', ' ', '<?xml?>');
  const rest = fc.oneof(fc.constant(''), fc.constant(''), text);
  fc.assert(
    fc.property(prolog, element, rest, fc.nat(), (before, root, after, cut) => {
      const whole = before + root + after;
      for (const source of [whole, whole.slice(0, cut % whole.length)]) {
        const tree = parsePlainXml(source, LIMITS.depth);
        if (tree === undefined) continue;
        accepted += 1;
        expect(tree).toEqual(parseXmlText(source, LIMITS));
      }
    }),
    { numRuns: 3000 },
  );
  expect(accepted).toBeGreaterThan(300);
});
