import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineSchema, parseJson, readJson, SchemaError, validate } from '../../../../src/shared/encoding/index.js';

const schema = defineSchema((v) =>
  v.fields({
    Rules: v.oneOrMany(
      v.fields(
        {
          Status: v.oneOf(['Enabled', 'Disabled']),
          Days: v.nullish(v.pipe(v.number(), v.integer(), v.minValue(1))),
          Filter: v.optional(v.fields({ Prefix: v.optional(v.string()) })),
          Tags: v.optional(v.dictionary(v.string(), v.string())),
        },
        { ignoreCase: true },
      ),
    ),
  }),
);

const rule = (members: string): string => `{\n"Rules": [\n{"Status": "Enabled"},\n{\n${members}\n}]}`;

describe('readJson', () => {
  it('returns the validated document', () => {
    expect(
      readJson(schema, '{"Rules": {"status": "Enabled", "Tags": {"constructor": "a", "__proto__": "b"}}}'),
    ).toEqual({
      Rules: [{ Status: 'Enabled', Tags: new Map(Object.entries({ constructor: 'a', ['__proto__']: 'b' })) }],
    });
  });

  it.each([
    ['"Statsu": "Enabled"', 'line 5: Rules[1].Statsu: unknown field; did you mean "Status"?'],
    ['"Colour": 1', 'line 5: Rules[1].Colour: unknown field; expected one of Status, Days, Filter, Tags'],
    ['"Status": "ENABLED"', 'line 5: Rules[1].Status: unknown value "ENABLED"; did you mean "Enabled"?'],
    ['"Days": 1', 'line 4: Rules[1].Status: required field is missing'],
    ['"Status": "Enabled",\n"days": "7"', 'line 6: Rules[1].Days: expected a number, found a string'],
    ['"Status": "Enabled", "Days": 1.5', 'line 5: Rules[1].Days: expected a whole number'],
    ['"Status": "Enabled", "Days": 0', 'line 5: Rules[1].Days: expected a value >=1'],
    ['"Status": "Enabled", "Filter": []', 'line 5: Rules[1].Filter: expected an object, found a list'],
    ['"Status": "Enabled", "Tags": {"a b": 1}', 'line 5: Rules[1].Tags["a b"]: expected a string, found a number'],
    ['"Status": "Enabled",\n"Status": "Disabled"', 'line 6: Rules[1]: duplicate field "Status"'],
    ['"Status": "Enabled",\n"status": "Disabled"', 'line 6: Rules[1].status: duplicate of field Status'],
    ['"Status": "Enabled"\n"Days": 1', 'line 6: invalid JSON: expected ","'],
    ['"Days": NaN', 'line 5: invalid JSON: NaN is not a JSON value'],
    ['```', 'line 5: invalid JSON: remove the Markdown code fence'],
    ['// note', 'line 5: invalid JSON: comments are not allowed'],
  ])('refuses an unknown field, a wrong value or invalid JSON with the line and a hint: %j', (members, message) => {
    expect(() => readJson(schema, rule(members))).toThrow(message);
  });

  it('reads UTF-16 and byte-order marks, and refuses other encodings', () => {
    const text = '\uFEFF{"Rules": []}';
    for (const input of [text, Buffer.from(text), Buffer.from(text, 'utf16le')])
      expect(readJson(schema, input)).toEqual({ Rules: [] });
    expect(() => parseJson(Buffer.from('{\n"a": "é"}', 'latin1'))).toThrow('line 2: the text is not valid UTF-8');
  });

  it('reports no line for a value that was parsed elsewhere', () => {
    expect(() => validate(schema, { Rules: 3 })).toThrow(/^Rules: expected an object, found a number$/);
  });
});

describe('parseJson', () => {
  it('limits the depth', () => {
    expect(() => parseJson('['.repeat(100_000))).toThrow('nested more than 32 levels');
  });

  it('agrees with JSON.parse or throws SchemaError', () => {
    const pieces = fc.constantFrom(...'{}[],:" \n\t\\/-.0 1e\u00a0\u000b\u2028\u0000', 'null', '"a"', '"a":', 'true');
    fc.assert(
      fc.property(fc.string({ unit: pieces, maxLength: 8 }), (text) => {
        let value: unknown;
        try {
          value = parseJson(text);
        } catch (error) {
          return error instanceof SchemaError;
        }
        return JSON.stringify(value) === JSON.stringify(JSON.parse(text));
      }),
      { seed: 1, numRuns: 5000 },
    );
  });
});
