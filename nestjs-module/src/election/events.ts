/**
 * What elections tell, on the application's event bus: where it has `EventEmitterModule`, its `EventEmitter2` emits
 * `interrex.elected` and the like. Nothing of `@nestjs/event-emitter` is loaded for it; the module is known by its name,
 * or in a minified build by a method of one of its providers.
 */
import { clearInterval, setInterval } from 'node:timers'; // not the fake timers of an application's test
import type { DiscoveryService } from '@nestjs/core';
import type { Election } from 'interrex';
import { LEADER_EVENTS, ofElection } from 'interrex/internal';
import { EVENTS, type Handlers } from '../supervision/handlers.js';

interface EventBus {
  emit(event: string, ...values: unknown[]): boolean;
  listeners?(event: string): unknown[];
  listenersAny?(): unknown[];
}

const LOOK_EVERY_MS = 1000;

/** The `EventEmitter2` of the application, if it has one: the one provider of that module that emits. */
export function findEventBus(discovery: DiscoveryService): EventBus | undefined {
  const providers = discovery.getProviders();
  const loader = providers.find(
    ({ token }) =>
      typeof token === 'function' && 'subscribeToEventIfListener' in Object(token.prototype),
  );
  return providers
    .filter(({ host }) => host?.name === 'EventEmitterModule' || (loader && host === loader.host))
    .map(({ instance }) => instance as Partial<EventBus> | undefined)
    .find((instance): instance is EventBus => typeof instance?.emit === 'function');
}

/** A listener on the bus uses the leadership as one on the election does. The bus does not tell when it gets one. */
function watchListeners(bus: EventBus, election: Election): void {
  const { use } = ofElection(election);
  const isHeard = (event: string) => bus.listeners?.(`interrex.${event}`).length !== 0;
  let timer: NodeJS.Timeout | undefined;
  const look = () => {
    if (bus.listenersAny?.().length || LEADER_EVENTS.some(isHeard)) use.note();
    if (use.isNoted) clearInterval(timer);
  };
  election.on('connected', (isConnected) => {
    clearInterval(timer);
    if (isConnected) timer = setInterval(look, LOOK_EVERY_MS).unref();
    look();
  });
}

/** Each event has what the election's own event has, and then the election's name. */
export function tellEventBus(bus: EventBus, election: Election, handlers: Handlers): void {
  const { name } = election.toJSON();
  watchListeners(bus, election);
  for (const event of EVENTS) {
    const call = (argument: unknown) => bus.emit(`interrex.${event}`, argument, name);
    handlers.add(event, { where: `A listener of interrex.${event}`, call });
  }
}
