/**
 * The options of `@fxdigital/nestjs-leader-election`, turned into those of an election. Which values will do is the core's
 * to judge; but for `prefix`, all say where the Redis server is.
 */
import { ConfigurableModuleBuilder, Module } from '@nestjs/common';
import { type ElectionOptions, type Json, InterrexError, type RedisOptions } from 'interrex';
import { asName } from '../../common/settings.js';

export type LeaderElectionOptions<Text = never> = RedisOptions<Text> & {
  /** Instances with the same server, `db` and prefix elect one leader. */
  prefix: string;
  /** False: take part without ever leading. Default true. */
  candidate?: boolean | Text | undefined;
};

/** What a class named by `useClass` or `useExisting` implements. */
export interface LeaderElectionOptionsFactory {
  createLeaderElectionOptions():
    LeaderElectionOptions<string> | Promise<LeaderElectionOptions<string>>;
}

/** What the application gave. */
export const GIVEN = Symbol('interrex:fxdigital:given');

const { ConfigurableModuleClass } = new ConfigurableModuleBuilder<LeaderElectionOptions<string>>({
  optionsInjectionToken: GIVEN,
})
  .setClassMethodName('forRoot')
  .setFactoryMethodName('createLeaderElectionOptions')
  .build();

@Module({ exports: [GIVEN] })
export class GivenOptions extends ConfigurableModuleClass {}

/** The package and its forks replace a silent leader after about this time. */
const LEASE_MS = 2000;

export function electionOptions(
  given: LeaderElectionOptions<string>,
): ElectionOptions<Json, string> {
  const { prefix, candidate = true, ...redis } = given ?? {};
  if (typeof prefix !== 'string') {
    throw new InterrexError(
      `prefix is ${String(prefix)}: it must be a string, the same for all instances that elect one leader`,
      'CONFIG',
    );
  }
  return { redis, candidate, timeout: LEASE_MS, name: `nestjs-leader-election:${asName(prefix)}` };
}
