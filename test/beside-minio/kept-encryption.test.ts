import { testKeptEncryption } from '../support/backups/kept-encryption.js';
import { MINIO } from './servers.js';

testKeptEncryption(MINIO);
