/** Builds the web console into the static files that the server serves. */
import { defineConfig } from 'vite';

export default defineConfig({
  // The public path is known only at run time.
  base: './',
  build: {
    outDir: '../../../../dist/src/server/console/app',
    emptyOutDir: true,
    target: 'es2022',
    // The Content-Security-Policy forbids inline content.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
  },
});
