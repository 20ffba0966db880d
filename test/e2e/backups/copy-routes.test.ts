/** @module-tag long */
import { testCopyRoutes } from '../../support/backups/copy-routes.js';

testCopyRoutes();
