// A candidate that has no jobs, such as an API beside the workers.
import { Election } from 'interrex';

const [name, url] = process.argv.slice(2);
const election = new Election({ name, url, profile: 'fast', links: 'off' });
process.once('SIGTERM', () => election.stop());
await election.start();
