// The types of Partitions, its test double and the options of a preference.
import { Election, Partitions, type Leadership } from 'interrex';
import { statusPage } from 'interrex/status';
import { TestPartitions } from 'interrex/testing';

const numbered = new Partitions({ name: 'imports', url: 'memory:', partitions: 64, weight: 2 });
numbered.owned() satisfies number[];
numbered.on('assigned', ({ partition, leadership }) => partition + leadership.term);
numbered.on('error', ({ message, partition }) => `${message} ${partition}`);
statusPage(numbered);
// @ts-expect-error: its partitions are numbers
numbered.owns('eu');

const named = new Partitions({ name: 'regions', partitions: ['eu', 'us'] });
named.run((partition, leadership) => [partition satisfies 'eu' | 'us', leadership.draining]);
named.run((_, leadership) => leadership.publish({ offset: 1 }).then(() => leadership.progress()), {
  progressTimeout: 30_000,
});
// @ts-expect-error: there is no such partition
named.election('asia');

const checkpoints = new Partitions<number, { offset: number }>({ name: 'a', partitions: '8' });
checkpoints.election(0).value?.offset satisfies number | undefined;
// @ts-expect-error: a group has no priority
new Partitions({ name: 'a', partitions: 1, priority: 1 });
// @ts-expect-error: partitions is required
new Partitions({ name: 'a' });

const double = new TestPartitions({ partitions: ['eu'] });
double.assign('eu') satisfies Promise<Leadership>;
double.revoke('eu', 'cut-off');

const election = new Election({ name: 'a', priority: 1, preempt: true, successor: 'newest' });
election.setPriority(2) satisfies Promise<void>;
election.setEligible(false) satisfies Promise<void>;
