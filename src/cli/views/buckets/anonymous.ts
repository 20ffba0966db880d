import type { Access } from '../../operations/index.js';

/** The name of each access level in rule listings. */
export const ACCESS_RULES = {
  private: 'none',
  download: 'readonly',
  upload: 'writeonly',
  public: 'readwrite',
  custom: 'none',
} as const satisfies Record<Access, string>;
