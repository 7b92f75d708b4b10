/**
 * Notices a startup hook that asks whether it leads. The answer is no on every instance, so the work behind it never runs.
 * Only the stack tells such a hook from a timer or a request that comes during the boot, and will ask again.
 */
import { Logger } from '@nestjs/common';
import { LOG_CONTEXT } from '../common/constants.js';

const HOOK_FRAME = /^\s*at (?:async )?((?:\S+\.)?(?:onModuleInit|onApplicationBootstrap)) /m;
/** A scheduler of the package itself, set up by a hook, asks again once elected. */
const OWN_FRAME = /[\\/]bindings[\\/]node[\\/]/;

/** Returns whether it has warned. */
export function warnIfInStartupHook(election: string): boolean {
  const stack = String(new Error().stack);
  const hook = HOOK_FRAME.exec(stack)?.[1];
  if (hook === undefined || OWN_FRAME.test(stack)) return false;
  new Logger(LOG_CONTEXT).warn(
    `${election}: ${hook} calls isLeader(), which is false on every instance, because elections start after the ` +
      'startup hooks. Move leader work to an @OnElected, @WhileLeader or @LeaderPoll method.',
  );
  return true;
}
