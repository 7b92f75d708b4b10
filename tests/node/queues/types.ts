/** What is fenced keeps the type that it had, in each version of each library. */
import Bull from 'bull';
import { type ConnectionOptions as Connection5, FlowProducer, Queue as Queue5 } from 'bullmq-5';
import { type ConnectionOptions as Connection6, type Job, Queue as Queue6 } from 'bullmq-6';
import { Election, type Leadership, type Partitions } from 'interrex';
import type * as bull from 'interrex/bull';
import { claim, during, origin, resourceOf, type Origin } from 'interrex/bullmq';
import type { TestElection } from 'interrex/testing';
import { type Cluster, Redis, type RedisOptions } from 'ioredis';

interface Invoice {
  customer: number;
}

const election = new Election<{ zone: string }>({ name: 'billing', url: 'memory:' });
const slot = (_name: string, { customer }: Invoice) => customer;

/** Whatever a queue is connected by, an election is, too. */
export function elect(
  ...connections: (RedisOptions | Redis | Cluster | Bull.QueueOptions | Connection5 | Connection6)[]
): Election[] {
  return connections.map((redis) => new Election({ name: 'billing', redis }));
}
elect({ host: 'localhost', maxRetriesPerRequest: null }, new Redis());

export const five: Queue5<Invoice> = election.fence(new Queue5<Invoice>('work'), { slot });
export const six: Queue6<Invoice> = election.fence(new Queue6<Invoice>('work'));
export const flows: FlowProducer = election.fence(new FlowProducer());
export const four: Bull.Queue<Invoice> = election.fence(new Bull<Invoice>('work'));
export const ofPartition = (group: Partitions): Queue6<Invoice> => group.election(0).fence(six);
export const ofDouble = (double: TestElection): Queue6<Invoice> => double.fence(six);

export async function use(leadership: Leadership, job: Job<Invoice>): Promise<void> {
  await claim(six);
  const added: Job<Invoice> = await during(leadership, () => six.add('invoice', { customer: 7 }));
  // @ts-expect-error: the queue still knows its data
  await six.add('invoice', { customer: 'seven' });
  const from: Origin | null = origin(job);
  console.log(added.id, from?.term, resourceOf(six));
}

export const chunked: Queue6 = election.fence(new Queue6('work'), { chunk: 1000 });
export const addedOf = (error: bull.BulkError<Job<Invoice>>): Job<Invoice>[] => error.added;

// @ts-expect-error: a chunk is a number of jobs
election.fence(six, { chunk: true });
// @ts-expect-error: not a queue
election.fence({});
