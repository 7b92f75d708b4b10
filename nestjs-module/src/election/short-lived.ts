/**
 * Keeps a process that boots the application's root module for a short time from the servers' work. Nothing tells a script from
 * a worker, so an application without a server has to say which it is. The REPL is no candidate, and a test is warned.
 */
import { Logger } from '@nestjs/common';
import type { ModulesContainer } from '@nestjs/core';
import type { ElectionOptions, Json } from 'interrex';
import { microservices } from '../common/microservices.js';
import { asText, booleanOf, configError } from '../common/settings.js';

type Options = Pick<ElectionOptions<Json, string>, 'candidate' | 'hidden'> & {
  name: string;
  url?: unknown;
};

type Tool = 'test' | 'REPL' | 'command';

const hasModule = (modules: ModulesContainer, wanted: string) =>
  [...modules.values()].some(({ name }) => name === wanted);

/** None of these tools has an API that says it is running. If a name changes, its process is an ordinary application. */
function toolOf(modules: ModulesContainer): Tool | undefined {
  const logger = new Logger().localInstance?.constructor?.name;
  if (logger === 'TestingLogger') return 'test';
  if (logger === 'ReplLogger') return 'REPL';
  return hasModule(modules, 'CommandRunnerModule') ? 'command' : undefined;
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

/** Nest 10 and early releases of 11 do not show it, so there any application that has the package may be one. */
async function mayBeMicroservice(modules: ModulesContainer): Promise<boolean> {
  if (typeof modules.getRpcTargetRegistry !== 'function')
    return microservices().then(Boolean, () => false);
  let hasServer = false;
  const targets = modules.getRpcTargetRegistry().subscribe(() => (hasServer = true));
  targets.unsubscribe();
  return hasServer;
}

/** The value of INTERREX_CANDIDATE; undefined if it is unset or empty. */
export const candidateVariable = (): boolean | undefined =>
  booleanOf('INTERREX_CANDIDATE', asText(process.env.INTERREX_CANDIDATE) || undefined);

export class ShortLived {
  private readonly tool: Tool | undefined;
  /** The elections and groups that have not said whether they are candidates, each with whether it has leader work. */
  private readonly undeclared = new Map<string, () => boolean>();

  constructor(private readonly modules: ModulesContainer | undefined) {
    this.tool = modules && toolOf(modules);
  }

  /** The options with which an election or a group is opened. */
  adapt<Given extends Options>(options: Given, hasWork: () => boolean): Given {
    const variable = candidateVariable();
    // False wins over the option, because a script may boot a worker's module.
    if (variable === false) return { ...options, candidate: false };
    if (!mayTakeWork(options)) return options;
    // A REPL is often opened in a worker's container, which has the variable.
    if (this.tool === 'REPL') return { ...options, candidate: false };
    if (variable) return { ...options, candidate: true };
    this.undeclared.set(`'${options.name}'`, hasWork);
    return options;
  }

  /** For an application without an HTTP adapter. */
  async hasNoServer(): Promise<boolean> {
    // A test may have replaced its logger.
    if (!this.modules || this.tool === 'test' || hasModule(this.modules, 'RootTestModule'))
      return false;
    return this.tool !== undefined || !(await mayBeMicroservice(this.modules));
  }

  /** For an application without a server. */
  refuseUndeclared(): void {
    const names = [...this.undeclared].filter(([, hasWork]) => hasWork()).map(([name]) => name);
    if (names.length === 0) return;
    throw configError(
      `This application has no server, and has leader work in ${names.join(', ')}. If it is a script, which must not take that ` +
        'work, run it with INTERREX_CANDIDATE=false. If it is a worker, run it with INTERREX_CANDIDATE=true. Each can also ' +
        'pass the option candidate from its own entry point.',
    );
  }

  /** A process warning, because tests turn Nest's warnings off. */
  warn(): void {
    if (this.tool !== 'test' || this.undeclared.size === 0) return;
    process.emitWarning(
      `This test is a candidate in ${[...this.undeclared.keys()].join(', ')}, so it can take your servers' work and abort it ` +
        'when it exits. Pass its builder to LeaderElectionTestingModule.override() with { leads: false }, or set ' +
        'candidate: true if it is meant to do that work.',
      { type: 'InterrexError', code: 'CONFIG' },
    );
    this.undeclared.clear();
  }
}
