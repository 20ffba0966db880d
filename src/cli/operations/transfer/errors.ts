/** The failures of a transfer that are not those of a request or a system call. */

/** Nothing was committed, and the transfer may succeed if it opens its source again and starts over. */
export class Repeatable extends Error {
  override readonly name: string = 'Repeatable';
}

/** The source has changed since the transfer opened it. */
export class SourceChanged extends Repeatable {
  override readonly name = 'SourceChanged';

  constructor(source: string) {
    super(`\`${source}\` changed while it was being read. Run the command again when it is no longer being modified.`);
  }
}

/** The data does not have the length or the digest that its source states. */
export class Mismatch extends Repeatable {
  override readonly name = 'Mismatch';

  constructor(source: string, problem: string) {
    super(`The data received for \`${source}\` ${problem}. Check for a proxy that alters responses.`);
  }
}

/** The target must not be overwritten, and was created after the transfer began. */
export class TargetExists extends Error {
  override readonly name = 'TargetExists';

  constructor(target: string) {
    super(`\`${target}\` exists.`);
  }
}

/** The copy lacks a property that it must keep, such as its lock, its encryption, or the tags of a moved object. */
export class Unprotected extends Error {
  override readonly name = 'Unprotected';

  constructor(
    target: string,
    property: string,
    reason: string,
    remedy = 'A plain `mts cp` copies the object without it.',
  ) {
    super(`The copy \`${target}\` does not keep the ${property}: ${reason}. ${remedy}`);
  }
}
