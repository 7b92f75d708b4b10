/**
 * The module's options: those of an `interrex` election, passed on untouched, and three of its own.
 * Their values are not checked or defaulted here: the core does that, and its errors name the option.
 * What is checked is whether they stand where they are read.
 */
import {
  ConfigurableModuleBuilder,
  type FactoryProvider,
  type ModuleMetadata,
} from '@nestjs/common';
import { type ElectionOptions, type Json, InterrexError, type PartitionsOptions } from 'interrex';
import { LEADER_ELECTION_OPTIONS, TIMER_MAX_MS } from '../common/constants.js';
import { asNumber, booleanOf, metaOf } from '../common/settings.js';

/** What `forRoot` takes, and what a `forRootAsync` factory returns. */
export type LeaderElectionOptions<Text = never> = ElectionOptions<Json, Text> & {
  /**
   * The boot waits until the election takes part. Off by default: a store that is down must not
   * keep an application from serving. With it, set `startTimeout` too, so that a boot that can't
   * succeed fails.
   */
  waitForStart?: boolean | Text | undefined;
  /** For how many milliseconds of a shutdown locks stay available, once leader work has drained. Default 30,000. */
  shutdownLimit?: number | Text | undefined;
};

/** What a class named by `useClass` or `useExisting` implements. */
export interface LeaderElectionOptionsFactory {
  createLeaderElectionOptions():
    LeaderElectionOptions<string> | Promise<LeaderElectionOptions<string>>;
}

/** What `forFeature` takes: a further election; options that are not given are those of `forRoot`. */
export type LeaderElectionFeatureOptions<Text = never> = Partial<ElectionOptions<Json, Text>> & {
  name: string;
};

/** What `forPartitions` takes; options that are not given are those of `forRoot`. */
export type LeaderPartitionsOptions = Partial<PartitionsOptions> &
  Pick<PartitionsOptions, 'partitions'> & { name: string };

type Unnamed<Options> = Options extends unknown ? Omit<Options, 'name'> : never;

/** What `forPartitionsAsync` takes. The name stands beside the factory, because it is the injection token. */
export interface LeaderPartitionsAsyncOptions
  extends Pick<ModuleMetadata, 'imports'>, Pick<FactoryProvider, 'inject'> {
  name: string;
  useFactory: (
    ...injected: never[]
  ) => Unnamed<LeaderPartitionsOptions> | Promise<Unnamed<LeaderPartitionsOptions>>;
}

export const { ConfigurableModuleClass, OPTIONS_TYPE, ASYNC_OPTIONS_TYPE } =
  new ConfigurableModuleBuilder<LeaderElectionOptions<string>>({
    optionsInjectionToken: LEADER_ELECTION_OPTIONS,
  })
    .setClassMethodName('forRoot')
    .setFactoryMethodName('createLeaderElectionOptions')
    .setExtras(
      {
        /** Every module may inject the service without importing the module. */
        isGlobal: true as boolean | string | undefined,
      },
      (definition, extras) => ({
        ...definition,
        global: booleanOf('LeaderElectionModule: isGlobal', extras.isGlobal),
      }),
    )
    .build();

const MAKERS = ['useFactory', 'useClass', 'useExisting'];
const BESIDE_MAKERS = ['imports', 'inject', 'provideInjectionTokensFrom', 'isGlobal', ...MAKERS];

/** A string in the place of the options is most likely a URL, which may hold a password. */
const shown = (value: unknown) => (typeof value === 'string' ? 'a string' : String(value));

/** Of `forRoot`, where the options themselves stand. */
export function checkSync(options: unknown): void {
  // Nest 10 serializes the options before an election sees them, and a deep meta would overflow its stack.
  if (typeof options === 'object' && options !== null) return void metaOf(options);
  throw new InterrexError(
    `LeaderElectionModule.forRoot: the options are ${shown(options)}; it takes { name, url, … }`,
    'CONFIG',
  );
}

/** Of `forRootAsync`: whatever else stands beside the factory would be passed over. */
export function checkAsync(options: object): void {
  const keys = Object.keys(options ?? {});
  const stray = keys.find((key) => !BESIDE_MAKERS.includes(key));
  if (stray !== undefined) {
    throw new InterrexError(
      `LeaderElectionModule.forRootAsync: ${stray} is ignored next to the factory: return it from the factory`,
      'CONFIG',
    );
  }
  if (!MAKERS.some((key) => (options as Record<string, unknown>)[key] != null)) {
    throw new InterrexError(
      'LeaderElectionModule.forRootAsync: one of useFactory, useClass or useExisting is required',
      'CONFIG',
    );
  }
}

/** Of what a factory or a class has made. */
export function checkMade(options: LeaderElectionOptions<string> | null | undefined): void {
  if (typeof options !== 'object' || options === null) {
    throw new InterrexError(
      `LeaderElectionModule.forRootAsync: the factory's result is ${shown(options)}: it must return { name, url, … }`,
      'CONFIG',
    );
  }
  if ('isGlobal' in options) {
    throw new InterrexError(
      'LeaderElectionModule.forRootAsync: the factory returned isGlobal, which is too late to apply it: ' +
        'set it next to useFactory, useClass or useExisting',
      'CONFIG',
    );
  }
}

/** Of `forFeature` and `forPartitions`: these are the application's, once. */
export function checkFeature(options: object, method = 'forFeature'): void {
  const stray = ['isGlobal', 'waitForStart', 'shutdownLimit'].find((key) => key in options);
  if (stray === undefined) return;
  throw new InterrexError(
    `LeaderElectionModule.${method}: ${stray} is an option of forRoot, and applies to all elections`,
    'CONFIG',
  );
}

export function checkPartitions(options: unknown, method = 'forPartitions'): void {
  if (typeof (options as { name?: unknown } | null | undefined)?.name !== 'string') {
    throw new InterrexError(`LeaderElectionModule.${method}: name is required`, 'CONFIG');
  }
  checkFeature(options as object, method);
}

export function checkPartitionsAsync(options: LeaderPartitionsAsyncOptions): void {
  checkPartitions(options, 'forPartitionsAsync');
  const beside = ['name', 'imports', 'inject', 'useFactory'];
  const stray = Object.keys(options).find((key) => !beside.includes(key));
  if (stray === undefined && typeof options.useFactory === 'function') return;
  throw new InterrexError(
    'LeaderElectionModule.forPartitionsAsync: ' +
      (typeof options.useFactory === 'function'
        ? `${stray} is ignored next to the factory: return it from the factory`
        : 'useFactory is required'),
    'CONFIG',
  );
}

/** The options of the group `name`, from what its factory returned. */
export function madePartitions(name: string, made: unknown): LeaderPartitionsOptions {
  if (typeof made !== 'object' || made === null || ('name' in made && made.name !== name)) {
    throw new InterrexError(
      `LeaderElectionModule.forPartitionsAsync: the factory of '${name}' must return { partitions, … }, without another name`,
      'CONFIG',
    );
  }
  checkFeature(made, 'forPartitionsAsync');
  return { ...made, name } as LeaderPartitionsOptions;
}

export function shutdownLimitOf({ shutdownLimit }: LeaderElectionOptions<string>): number {
  const limit = asNumber(shutdownLimit) ?? 30_000;
  if (typeof limit === 'number' && limit >= 0) return Math.min(limit, TIMER_MAX_MS);
  throw new InterrexError(
    `LeaderElectionModule: shutdownLimit must be a number of milliseconds, not ${shown(shutdownLimit)}`,
    'CONFIG',
  );
}
