/** The changelog and the workflow that the release procedure in CONTRIBUTING.md relies on. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { RELEASE_NODE_VERSION } from '../../packaging/project.js';
import { VERSION } from '../../src/server/main/version.js';

const root = join(import.meta.dirname, '../..');

it('the changelog has a dated section for this version, and every upgrade starts with notes for operators', () => {
  const sections = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').split(/^## /m).slice(1);
  const released = sections.filter((section) => !section.startsWith('Unreleased\n'));
  expect(released[0]?.split(' - ', 1)).toEqual([VERSION]);
  for (const section of released.slice(0, -1))
    expect(section).toMatch(
      /^[\d.]+ - \d{4}-\d\d-\d\d\n\n(?:### Security\n(?:(?!### ).*\n)+)?### Before you upgrade\n/,
    );
});

it('the image and the workflow use the exact version of Node.js in .node-version', () => {
  expect(RELEASE_NODE_VERSION).toMatch(/^\d+\.\d+\.\d+$/);
  const dockerfile = readFileSync(join(root, 'deploy/Dockerfile'), 'utf8');
  expect(dockerfile.match(/(?<=^FROM node:)[^-\s]+/gm)).toEqual([RELEASE_NODE_VERSION]);
  const workflow = readFileSync(join(root, '.github/workflows/ci.yaml'), 'utf8');
  expect(workflow).not.toMatch(/node-version:|nodejs\.org\/dist\/(?!.*\.node-version)/);
});

it('the workflow has a job for each suite of .ci/run', () => {
  const commands =
    readFileSync(join(root, '.ci/run'), 'utf8').match(
      /(?<=^(?:step|start) [\w -]*)npm (?:test|run (?:lint|test:)).*/gm,
    ) ?? [];
  const workflow = readFileSync(join(root, '.github/workflows/ci.yaml'), 'utf8');
  const jobs = workflow.match(/(?<=^ {12}run: .*)npm .*/gm) ?? [];
  expect(jobs).toContain('npm test');
  expect(jobs.toSorted()).toEqual(commands.toSorted());
});

it('the GitHub workflow passes actionlint', { tags: ['system'] }, () => {
  const actionlint = join(root, 'node_modules/.cache/test-linters/bin/actionlint');
  const { status, stdout, error } = spawnSync(actionlint, ['.github/workflows/ci.yaml'], {
    cwd: root,
    encoding: 'utf8',
  });
  expect({ status, stdout, error }).toEqual({ status: 0, stdout: '', error: undefined });
});
