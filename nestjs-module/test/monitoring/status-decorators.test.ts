/** The status page with the application's own decorators. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { runInThisContext } from 'node:vm';
import {
  applyDecorators,
  type CanActivate,
  type DynamicModule,
  type ExecutionContext,
  Header,
  type INestApplication,
  SetMetadata,
  type Type,
  UseGuards,
} from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
  LeaderElectionModule,
  LeaderStatusModule,
  type LeaderStatusOptions,
} from '@interrex/nestjs';
import { uniqueName } from '../support.js';

const Public = () => SetMetadata('public', true);
const onClass: ClassDecorator = (target) => Reflect.defineMetadata('public', true, target);
const onMethod: MethodDecorator = (_target, _key, { value }) =>
  Reflect.defineMetadata('public', true, value as object);

class OperatorsOnly implements CanActivate {
  canActivate(context: ExecutionContext): boolean {
    const request = context.switchToHttp().getRequest<{ headers: Record<string, string> }>();
    return request.headers['authorization'] === 'operator';
  }
}

/** A global guard that admits nobody, unless both the class and the handler are public. */
const bearer: CanActivate = {
  canActivate: (context) =>
    [context.getClass(), context.getHandler()].every((it) => Reflect.getMetadata('public', it)),
};

const pageWith = (decorators: unknown, guards: LeaderStatusOptions['guards'] = [OperatorsOnly]) =>
  LeaderStatusModule.forRoot({ path: 'ops/leader', guards, decorators: decorators as [] });

describe('the decorators of LeaderStatusModule', () => {
  let app: INestApplication | undefined;
  afterEach(async () => {
    await app?.close();
    app = undefined;
  });

  async function serve(page: DynamicModule) {
    const imports = [LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' }), page];
    const options = { logger: false, forceCloseConnections: true } as const;
    app = await NestFactory.create({ module: class {}, imports }, options);
    await app.useGlobalGuards(bearer).listen(0, '127.0.0.1');
    const url = `${await app.getUrl()}/ops/leader`;
    return (authorization: string, accept = 'text/html') =>
      fetch(url, { headers: { authorization, accept } });
  }

  async function assertOnlyOperators(page: DynamicModule) {
    const ask = await serve(page);
    for (const accept of ['text/html', 'text/event-stream', 'application/json']) {
      assert.equal((await ask('operator', accept)).status, 200, accept);
      assert.equal((await ask('stranger', accept)).status, 403, accept);
    }
  }

  it('open the page to operators alone, as the manual shows', async () => {
    const manual = path.join(__dirname, '../../../docs/operating/status.md');
    const [, example] = /```ts\n(LeaderStatusModule[^`]*)```/.exec(readFileSync(manual, 'utf8'))!;
    const make = runInThisContext(
      `(LeaderStatusModule, Public, OperatorsOnly) => { return ${example} }`,
    );
    await assertOnlyOperators(make(LeaderStatusModule, Public, OperatorsOnly));
  });

  it('are needed behind a global guard', async () => {
    assert.equal((await (await serve(pageWith([])))('operator')).status, 403);
  });

  it('may be for a class only', () => assertOnlyOperators(pageWith([onClass])));
  it('may be for a method only', () => assertOnlyOperators(pageWith([onMethod])));

  it('may replace the class or the method', async () => {
    let calls = 0;
    const subclass = (base: Type) => class extends base {};
    const wrap = (_target: object, _key: string, { value }: PropertyDescriptor) => ({
      value(...given: unknown[]) {
        calls++;
        return Reflect.apply(value, this, given);
      },
    });
    await assertOnlyOperators(pageWith([Public(), subclass, wrap]));
    assert.equal(calls, 3);
  });

  it('may add the only guard', () =>
    assertOnlyOperators(pageWith([Public(), UseGuards(OperatorsOnly)], [])));

  it('add guards that run once each, after its own', async () => {
    const ran: string[] = [];
    const guard = (name: string) => ({ canActivate: () => ran.push(name) > 0 });
    // On the class, this one fails halfway.
    const composed = applyDecorators(UseGuards(guard('b')), Header('x-a', 'b'), Public());
    const ask = await serve(pageWith([UseGuards(guard('a')), composed], [guard('own')]));
    assert.equal((await ask('anyone')).headers.get('x-a'), 'b');
    assert.deepEqual(ran, ['own', 'a', 'b']);
  });

  it('are refused with the remedy if they are no decorators', () => {
    for (const [decorators, message] of [
      [Public(), /decorators is .*: it must be an array/],
      [[Public(), undefined], /decorators\[1\] is undefined: it must be a decorator/],
      [[Public], /decorators\[0\] returned a function.*as in Public\(\)/],
      [[UseGuards], /as in UseGuards\(\)/],
      [[OperatorsOnly], /decorators\[0\] works neither.*OperatorsOnly.*put guards in guards/],
      [[UseGuards({} as CanActivate)], /Invalid guard/],
    ] as const)
      assert.throws(() => pageWith(decorators), { code: 'CONFIG', message });
  });
});
