/** Builds the pages of the web console into files that the server hands out. */
import { defineConfig } from 'vite';

export default defineConfig({
  // The public path is known only at run time.
  base: './',
  build: {
    outDir: '../../../dist/src/web/app',
    emptyOutDir: true,
    target: 'es2022',
    // The page takes nothing that is written into it.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
  },
});
