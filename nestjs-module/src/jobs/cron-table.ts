/** The scheduled jobs of one election on this instance, by name. Each is announced again when the leader changes. */
import type { Election } from 'interrex';
import { ofElection, ScheduleTable } from 'interrex/internal';
import type { LedgerJob } from './cron-job.js';
import { shared } from '../common/shared.js';

const tables = shared('job-tables', () => new WeakMap<Election, JobTable>());

export class JobTable extends ScheduleTable<LedgerJob> {
  private constructor(election: Election) {
    super(election);
    let wasStopped = false;
    election.on('role', () => {
      const { isStarted } = ofElection(election);
      if (wasStopped && isStarted) for (const { ticks } of this.jobs.values()) ticks.rejoin();
      wasStopped = !isStarted;
    });
    election.on('elected', () => this.leaderChanged());
    election.on('leader', (leader) => {
      if (leader !== null && leader.id !== election.id) this.leaderChanged();
    });
  }

  static of(election: Election): JobTable {
    if (!tables.has(election)) tables.set(election, new JobTable(election));
    return tables.get(election)!;
  }
}

/** Two classes may have one name, and one class two configurations: each has a job of its own. */
export function freeName(wanted: string, taken: ReadonlyMap<string, unknown>): string {
  let name = wanted;
  for (let count = 2; taken.has(name); count++) name = `${wanted} #${count}`;
  return name;
}
