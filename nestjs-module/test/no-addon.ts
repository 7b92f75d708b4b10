/** Imported first, it leaves this process and its children without an addon. */
import path from 'node:path';

process.env.INTERREX_ADDON = path.join(__dirname, 'missing.node');
