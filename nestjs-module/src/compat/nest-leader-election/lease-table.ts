/**
 * What is called `leader_lease` in the database, seen through the DataSource: our view, made where there is nothing;
 * or a table of the old package, which shows whether an old instance leads. That table is only read.
 */
import type { Logger } from '@nestjs/common';
import type { DataSource } from 'typeorm';
import type { Settings } from './config.js';
import { kindSql, seenSql, viewSql } from './sql.js';

const text = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** The old package wrote the name without quotes: the server took its capitals for small letters. */
const asItWas = (schema: string) => schema.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

export class LeaseTable {
  private stopped = false;
  /** By schema: until when a table of the old package said that its lock is held, when last seen. */
  private readonly until: Map<string, string | undefined>;

  constructor(
    private readonly dataSource: DataSource,
    private readonly settings: Settings,
    private readonly logger: Logger,
  ) {
    const places = [settings.schema, asItWas(settings.schema)];
    this.until = new Map(places.map((place) => [place, undefined]));
  }

  /** The ledger must be there. */
  async open(): Promise<void> {
    if (this.settings.createTable) await this.make();
  }

  close(): void {
    this.stopped = true;
  }

  /** Describes an old instance that holds the lock. One that renews too seldom is seen by its renewals alone. */
  async look(): Promise<string | undefined> {
    for (const [schema, until] of this.until) {
      const seen = await this.seen(schema);
      if (seen === undefined) continue;
      this.until.set(schema, seen.until);
      if (seen.alive || (until ?? seen.until) !== seen.until) {
        return this.describe(schema, seen.leader_id);
      }
    }
    return undefined;
  }

  private async make(): Promise<void> {
    const { schema } = this.settings;
    try {
      await this.dataSource.query(viewSql(schema));
    } catch (error) {
      if (this.stopped) return;
      this.logger.warn(
        `the view ${schema}.leader_lease could not be created, which affects only monitoring: ${text(error)}`,
      );
    }
  }

  private async seen(schema: string) {
    type Seen = { leader_id: string; until: string; alive: boolean };
    // Asked each time: once the table is dropped, the view of that name would show our own leader.
    const [found] = await this.dataSource.query<{ is_table: boolean }[]>(kindSql(), [schema]);
    if (found?.is_table === false) this.until.delete(schema); // the view keeps old instances out
    if (!found?.is_table) return undefined;
    const [seen] = await this.dataSource.query<Seen[]>(seenSql(schema), [this.settings.lockId]);
    return seen;
  }

  private describe(place: string, holder: string): string {
    const { schema, lockId } = this.settings;
    const meant =
      place === schema
        ? ''
        : `. The old instances use the schema ${place}, because they never quote it: schema: '${place}' selects it here`;
    return `lock ${lockId} in the table ${place}.leader_lease is in use by '${holder}', an instance of nest-leader-election${meant}`;
  }
}
