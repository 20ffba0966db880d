import { invalidData } from '../errors.js';

/** Significant digits, as in the S3 Select reference. */
const PRECISION = 38;
const PRECISION_LIMIT = 10n ** BigInt(PRECISION);
/** Limits the exponent. Aligning two operands multiplies one by a power of ten, which would otherwise get huge. */
const EXPONENT_MAX = 1000;
const SYNTAX = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;

const tenTo = (power: number): bigint => 10n ** BigInt(power);
const abs = (value: bigint): bigint => (value < 0n ? -value : value);

/** An exact base-10 number: `coefficient * 10 ** exponent`. */
export class Decimal {
  constructor(
    private readonly coefficient: bigint,
    private readonly exponent: number,
  ) {
    if (Math.abs(exponent) > EXPONENT_MAX) invalidData(`A decimal exponent is out of range (at most ${EXPONENT_MAX})`);
  }

  static parse(text: string): Decimal | undefined {
    const [, sign = '', whole = '', fraction = '', exponent = '0'] = SYNTAX.exec(text) ?? [];
    const digits = whole + fraction;
    if (digits === '' || digits.length > EXPONENT_MAX) return undefined;
    return new Decimal(BigInt(sign + digits), Number(exponent) - fraction.length);
  }

  get isZero(): boolean {
    return this.coefficient === 0n;
  }

  plus(other: Decimal): Decimal {
    const [a, b, exponent] = this.#aligned(other);
    return rounded(a + b, exponent);
  }

  minus(other: Decimal): Decimal {
    const [a, b, exponent] = this.#aligned(other);
    return rounded(a - b, exponent);
  }

  times(other: Decimal): Decimal {
    return rounded(this.coefficient * other.coefficient, this.exponent + other.exponent);
  }

  dividedBy(other: Decimal): Decimal {
    const extra = PRECISION + 1 + String(abs(other.coefficient)).length;
    return rounded((this.coefficient * tenTo(extra)) / other.coefficient, this.exponent - other.exponent - extra);
  }

  remainder(other: Decimal): Decimal {
    const [a, b, exponent] = this.#aligned(other);
    return rounded(a % b, exponent);
  }

  compare(other: Decimal): number {
    const [a, b] = this.#aligned(other);
    return a === b ? 0 : a < b ? -1 : 1;
  }

  truncated(): bigint {
    return this.exponent >= 0 ? this.coefficient * tenTo(this.exponent) : this.coefficient / tenTo(-this.exponent);
  }

  toNumber(): number {
    return Number(`${this.coefficient}e${this.exponent}`);
  }

  /** Formats the number without an exponent, and without trailing zeros in the fraction. */
  toString(): string {
    if (this.exponent >= 0) return String(this.truncated());
    const digits = String(abs(this.coefficient)).padStart(1 - this.exponent, '0');
    const fraction = digits.slice(this.exponent).replace(/0+$/, '');
    return `${this.coefficient < 0n ? '-' : ''}${digits.slice(0, this.exponent)}${fraction === '' ? '' : '.'}${fraction}`;
  }

  #aligned(other: Decimal): readonly [bigint, bigint, exponent: number] {
    const shift = this.exponent - other.exponent;
    if (shift === 0) return [this.coefficient, other.coefficient, this.exponent];
    return shift > 0
      ? [this.coefficient * tenTo(shift), other.coefficient, other.exponent]
      : [this.coefficient, other.coefficient * tenTo(-shift), this.exponent];
  }
}

/** Rounds to PRECISION significant digits. A half is rounded away from zero. */
function rounded(coefficient: bigint, exponent: number): Decimal {
  if (coefficient === 0n) return new Decimal(0n, 0);
  if (abs(coefficient) < PRECISION_LIMIT) return new Decimal(coefficient, exponent);
  const excess = String(abs(coefficient)).length - PRECISION;
  const unit = tenTo(excess);
  return new Decimal((coefficient + (coefficient < 0n ? -unit : unit) / 2n) / unit, exponent + excess);
}
