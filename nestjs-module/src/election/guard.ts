/**
 * `LeaderGuard`: a request that only the leader may serve. It asks once, when the request comes; that the work after it
 * is leader work, which a shutdown awaits, is for `@LeaderOnly` to see to.
 */
import {
  type CanActivate,
  type ExecutionContext,
  Inject,
  Injectable,
  mixin,
  type OnModuleInit,
  Optional,
  ServiceUnavailableException,
  type Type,
} from '@nestjs/common';
import { HttpAdapterHost, ModuleRef } from '@nestjs/core';
import type { Election } from 'interrex';
import { ofElection } from 'interrex/internal';
import { FAIL_OVER_SECONDS } from '../common/constants.js';
import { microservices } from '../common/microservices.js';
import { electionIn } from '../supervision/leader-only.js';

/** What a refused caller gets: the body of an HTTP answer, or the error of a microservice's. */
interface Refusal {
  statusCode: 503;
  error: 'Service Unavailable';
  message: string;
  /** The leader's id, since its label names a host; null if no leader is known. */
  leader: string | null;
}

/**
 * A guard for `@UseGuards`: where this instance does not lead, an HTTP request is answered with 503, the leader's id
 * and `Retry-After`, and a microservice's message with an `RpcException` that says the same.
 *
 * @param name - the election's name; that of `forRoot` if absent
 */
export function LeaderGuard(name?: string): Type<CanActivate> {
  @Injectable()
  class Guard implements CanActivate, OnModuleInit {
    constructor(
      @Optional() @Inject(ModuleRef) private readonly module: ModuleRef | undefined,
      @Optional() @Inject(HttpAdapterHost) private readonly host: HttpAdapterHost | undefined,
    ) {}

    /** A guard without an election fails the boot, and not the first request. */
    onModuleInit(): void {
      ofElection(this.election()).use.note();
    }

    async canActivate(context: ExecutionContext): Promise<boolean> {
      const election = this.election();
      if (election.isLeader()) return true;
      const refusal = refusalOf(election);
      if (context.getType() === 'rpc') {
        const { RpcException } = await microservices();
        throw new RpcException(refusal);
      }
      if (context.getType() === 'http') {
        const response: unknown = context.switchToHttp().getResponse();
        this.host?.httpAdapter.setHeader(response, 'Retry-After', String(FAIL_OVER_SECONDS));
      }
      throw new ServiceUnavailableException(refusal);
    }

    private election(): Election {
      return electionIn(this.module, 'LeaderGuard', name);
    }
  }
  return mixin(Guard);
}

function refusalOf(election: Election): Refusal {
  const leader = election.leader?.id ?? null;
  const { name } = election.toJSON();
  return {
    statusCode: 503,
    error: 'Service Unavailable',
    message:
      leader === null
        ? `Only the leader of ${name} serves this, and no leader is known`
        : `Only the leader of ${name} serves this, which is ${leader}`,
    leader,
  };
}
