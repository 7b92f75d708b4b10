// The Node.js program of docs/start/production-programs.md without Interrex: its queue, and a job scheduler with a worker for the nightly
// job. BullMQ has no counterpart of the feed.

import { Queue, Worker } from 'bullmq';

const connection = { url: process.env.REDIS_URL };
const nightly = new Queue('nightly', { connection });
await nightly.upsertJobScheduler('nightly', { pattern: '0 3 * * *', tz: 'UTC' });
await new Worker('nightly', async () => {}, { connection }).waitUntilReady();
// The harness waits for this job, as it does for the feed's first.
await new Queue('invoices', { connection }).add('invoice', {}, { jobId: 'first' });
