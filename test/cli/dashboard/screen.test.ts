import { describe, expect, it } from 'vitest';
import { Screen } from '../../../src/cli/dashboard/screen.js';

class Written {
  readonly columns = 80;
  readonly rows = 24;
  text = '';
  write(text: string): void {
    this.text += text;
  }
  take(): string {
    const { text } = this;
    this.text = '';
    return text;
  }
}

describe('the screen', () => {
  it('writes nothing for an unchanged frame, and the whole frame after a resize of the terminal', () => {
    const stream = new Written();
    const screen = new Screen(stream);
    screen.open();
    screen.draw('one\ntwo');
    stream.take();
    screen.draw('one\ntwo');
    expect(stream.take()).toBe('');
    screen.forget();
    screen.draw('one\ntwo');
    expect(stream.take()).toBe('\u001b[2J\u001b[1;1H\u001b[Kone\u001b[2;1H\u001b[Ktwo');
    screen.close();
  });

  it('rewrites only the changed lines, and clears those that a shorter frame lacks', () => {
    const stream = new Written();
    const screen = new Screen(stream);
    screen.open();
    screen.draw('one\ntwo\nthree');
    stream.take();
    screen.draw('one\n2');
    expect(stream.take()).toBe('\u001b[2;1H\u001b[K2\u001b[3;1H\u001b[J');
    screen.close();
  });

  it('restores the terminal once, also when the process exits', () => {
    const stream = new Written();
    const screen = new Screen(stream);
    const before = process.listenerCount('exit');
    screen.open();
    expect(stream.take()).toContain('\u001b[?1049h');
    expect(process.listenerCount('exit')).toBe(before + 1);
    screen.close();
    expect(stream.take()).toMatch(/\[\?25h.*\[\?1049l$/);
    screen.close();
    screen.draw('late');
    expect(stream.take()).toBe('');
    expect(process.listenerCount('exit')).toBe(before);
  });
});
