/** What the commands about background jobs share. */
import { argument } from '../command/positionals.js';

export const jobArguments = { target: argument('ALIAS'), id: argument('job ID from `admin jobs list`') };
