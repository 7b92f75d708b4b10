/**
 * What of an election appears in Nest's log: its own elections, defeats and recoveries as log, trouble
 * as warning or error, all else as debug. An outage is one line, as the election tells it once, and its
 * end another.
 */
import type { Logger } from '@nestjs/common';
import type { Assignment, Election, Partitions } from 'interrex';
import { isLoggedAttempt, logAttempts, loggedError, logTextOf, ofGroup } from 'interrex/internal';
import type { Partition } from '../partitions/group.js';

/** The end of the line that logs an election; empty for the first leader. */
export function whomItReplaced(election: Election, term: number): string {
  const began = election.successions().find((one) => one.term === term);
  return began && began.reason !== 'first' ? `: it ${began.text}` : '';
}

/** Returns true if it has logged the warning itself. */
type Intercept = (warning: Error) => boolean;

export function logElection(
  election: Election,
  name: string,
  logger: Logger,
  intercept?: Intercept,
): void {
  election.on('elected', ({ term }) =>
    logger.log(
      `${name}: this instance is now the leader (term ${term})${whomItReplaced(election, term)}`,
    ),
  );
  election.on('defeated', ({ term, reason }) =>
    logger.log(`${name}: this instance is no longer the leader (term ${term}, ${reason})`),
  );
  election.on('leader', (leader) =>
    logger.debug(
      leader === null
        ? `${name}: no leader is known`
        : `${name}: ${leader.label} leads (term ${leader.term})`,
    ),
  );
  election.on('role', (role, previous) => logger.debug(`${name}: ${previous} becomes ${role}`));
  logTrouble(election, name, logger, intercept);
}

/** A rebalance may move hundreds of partitions, so each is only a line of debug. */
export function logGroup(group: Partitions<Partition>, name: string, logger: Logger): void {
  const log = ({ partition }: Assignment) => logger.debug(`${name}: owns partition ${partition}`);
  ofGroup(group).logAssignments(log);
  group.on('revoked', ({ partition, reason }) =>
    logger.debug(`${name}: no longer owns partition ${partition} (${reason})`),
  );
  logTrouble(group as unknown as Troubled, name, logger);
}

/** The application's own error goes to the logger as an object, and the library's as text. */
function loggedEvent(where: string, error: Error & { story?: string }): Error | string {
  return error.story === undefined
    ? `${where}: ${logTextOf(error)}`
    : loggedError(`${where}: ${error.story}`, error.cause);
}

type Troubled = Pick<Election, 'on' | 'connected'>;

function logTrouble(election: Troubled, name: string, logger: Logger, intercept?: Intercept): void {
  let away = false;
  election.on('error', (error) => {
    away ||= !election.connected;
    logger.error(loggedEvent(name, error));
  });
  election.on('warning', (warning) => {
    if (isLoggedAttempt(warning) || intercept?.(warning)) return;
    logger.warn(`${name}: ${logTextOf(warning)}`);
  });
  logAttempts(election, (story, error) => logger.error(loggedError(`${name}: ${story}`, error)));
  election.on('connected', (connected) => {
    if (connected && away) logger.log(`${name}: the backend is reachable again`);
    away &&= !connected;
  });
}
