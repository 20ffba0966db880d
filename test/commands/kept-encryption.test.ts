// @module-tag long
import { testKeptEncryption } from '../support/backups/kept-encryption.js';

testKeptEncryption();
