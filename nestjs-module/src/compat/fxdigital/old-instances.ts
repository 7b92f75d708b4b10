/** Has this instance stand by while instances of the old package run, since they elect a leader of their own. */
import { Inject, Injectable, Logger } from '@nestjs/common';
import type { Election } from 'interrex';
import { Standby, subscribers } from 'interrex/compat/predecessor';
import { asBoolean } from 'interrex/internal';
import { getElectionToken, LOG_CONTEXT } from '../../common/constants.js';
import { electionOptions, GIVEN, type LeaderElectionOptions } from './options.js';

@Injectable()
export class OldInstances {
  constructor(
    @Inject(GIVEN) given: LeaderElectionOptions<string>,
    @Inject(getElectionToken()) election: Election,
  ) {
    const { redis, candidate } = electionOptions(given);
    if (asBoolean(candidate) === false) return;
    // The package has a hyphen there, its forks have none.
    const channels = ['-heartbeat', 'heartbeat'].map(
      (end) => `nestjs-leader-election-${given.prefix}:${end}`,
    );
    const logger = new Logger(LOG_CONTEXT);
    new Standby(election, {
      ...subscribers('@fxdigital/nestjs-leader-election', { redis: redis! }, channels),
      warn: (message) => logger.warn(message),
    }).expect();
  }
}
