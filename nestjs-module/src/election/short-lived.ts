/**
 * Recognizes the tools that boot an application's root module for a short time, and keeps them from the servers' work. The REPL
 * is no candidate. A worker can be a command too, so that stays one. The option `candidate` replaces all that is decided here.
 */
import { Logger } from '@nestjs/common';
import type { ModulesContainer } from '@nestjs/core';
import type { Election, ElectionOptions, Json } from 'interrex';
import { asText, booleanOf } from '../common/settings.js';

type Options = Pick<ElectionOptions<Json, string>, 'candidate' | 'hidden' | 'priority'> & {
  name: string;
  url?: unknown;
};

const BELOW_DEFAULT_PRIORITY = -1;
const TEST = 'test';
const REPL = 'REPL';

/** None of these tools has an API that says it is running. If a name changes, its process is an ordinary candidate. */
function toolOf(modules: ModulesContainer): string | undefined {
  const logger = new Logger().localInstance?.constructor?.name;
  if (logger === 'TestingLogger') return TEST;
  if (logger === 'ReplLogger') return REPL;
  const isCommand = [...modules.values()].some(({ name }) => name === 'CommandRunnerModule');
  return isCommand ? 'nest-commander command' : undefined;
}

function isInMemory(options: Options): boolean {
  const url = 'redis' in options ? '' : (options.url ?? process.env.INTERREX_URL);
  return /^memory:/i.test(String(asText(url)));
}

/** Whether it would compete with other processes without having said so. */
function mayTakeWork(options: Options): boolean {
  const isDeclared = options.candidate !== undefined || booleanOf('hidden', options.hidden);
  return !isDeclared && !isInMemory(options);
}

export class ShortLived {
  private readonly tool: string | undefined;
  /** The elections and groups that the next warning names. */
  private readonly names: string[] = [];

  constructor(modules: ModulesContainer | undefined) {
    this.tool = modules && toolOf(modules);
  }

  /** The options with which an election or a group is opened. */
  adapt<Given extends Options>(options: Given): Given {
    return this.tool === REPL && mayTakeWork(options) ? { ...options, candidate: false } : options;
  }

  /** @param election - absent for a group, which has no priorities */
  opened(options: Options, election?: Election): void {
    if (this.tool === undefined || this.tool === REPL || !mayTakeWork(options)) return;
    this.names.push(`'${options.name}'`);
    // A test may rely on the order in which its members are elected.
    if (this.tool === TEST || options.priority !== undefined) return;
    // It is refused if `meta` leaves no room for it, and the warning still applies.
    election?.setPriority(BELOW_DEFAULT_PRIORITY).catch(() => {});
  }

  /** A process warning, because nest-commander and tests turn Nest's warnings off. */
  warn(): void {
    if (this.names.length === 0) return;
    const remedy =
      this.tool === TEST
        ? 'Pass its builder to LeaderElectionTestingModule.override() with { leads: false }'
        : 'Set candidate: false in this process';
    process.emitWarning(
      `This ${this.tool} is a candidate in ${this.names.splice(0).join(', ')}, so it can take your servers' work and ` +
        `abort it when it exits. ${remedy}, or set candidate: true if it is meant to do that work.`,
      { type: 'InterrexError', code: 'CONFIG' },
    );
  }
}
