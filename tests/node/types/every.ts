import type { Election } from 'interrex';

declare const election: Election;
declare const isSafe: boolean;
declare const attempts: number | undefined;
const work = () => {};

election.every('job', 1000, work, { retry: isSafe });
election.every('job', 1000, work, { attempts, retry: true });
election.every('job', 1000, work, { attempts: 3, timeLimit: Infinity });
election.every('job', '0 3 * * *', work, { attempts: 3, retry: true, timeZone: 'UTC' });
// @ts-expect-error: a job says whether it may be repeated
election.every('job', 1000, work);
// @ts-expect-error: no other option says it
election.every('job', 1000, work, { overlap: 'wait', catchUp: true });
// @ts-expect-error: undefined is no answer
election.every('job', 1000, work, { retry: undefined });
// @ts-expect-error: attempts repeats a run
election.every('job', 1000, work, { attempts: 3, retry: false });
