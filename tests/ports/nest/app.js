'use strict';
// A Nest application whose leader feeds a fenced queue: app.js REDIS-URL ELECTION-URL NAME CONTROL-PORT
// It reports and takes orders on a socket, because Wine cannot give Node.js a pipe from Linux.

require('reflect-metadata');
const net = require('node:net');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { BullModule, InjectQueue } = require('@nestjs/bullmq');
const { Injectable, Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { InjectElection, LeaderElectionModule, WhileLeader } = require('@interrex/nestjs');

const [redisUrl, url, name, port] = process.argv.slice(2);
const control = net.connect({ port: Number(port), host: '127.0.0.1', noDelay: true });
const report = (event, more) => control.write(`${JSON.stringify({ event, ...more })}\n`);

class Producer {
  constructor(queue, election) {
    this.queue = election.fence(queue);
  }

  add(term) {
    return this.queue.add('invoice', { platform: process.platform, term: Number(term) });
  }

  async produce(leadership) {
    report('elected');
    await this.add(leadership.term);
    report('added', { term: Number(leadership.term) });
    while (leadership.check() && !leadership.draining.aborted) {
      await this.add(leadership.term);
      await sleep(20);
    }
  }

  onApplicationShutdown(signal) {
    return new Promise((resolve) => {
      control.write(`${JSON.stringify({ event: 'shutdown', signal })}\n`, resolve);
    });
  }
}
InjectQueue(name)(Producer, undefined, 0);
InjectElection()(Producer, undefined, 1);
const produce = Object.getOwnPropertyDescriptor(Producer.prototype, 'produce');
WhileLeader()(Producer.prototype, 'produce', produce);
Injectable()(Producer);

class Application {}
Module({
  imports: [
    BullModule.forRoot({ connection: { url: redisUrl } }),
    LeaderElectionModule.forRoot({ name, url, candidate: true, waitForStart: true }),
    BullModule.registerQueue({ name }),
  ],
  providers: [Producer],
})(Application);

async function main() {
  const application = await NestFactory.createApplicationContext(Application, {
    logger: ['error'],
  });
  application.enableShutdownHooks();
  const producer = application.get(Producer);
  const orders = {
    add: () => producer.add(0).then(() => 'accepted', (error) => error.code), // prettier-ignore
    jobs: async () => (await producer.queue.getWaiting()).map(({ id, data }) => ({ id, ...data })),
  };
  readline
    .createInterface({ input: control })
    .on('line', async (order) => report(order, { result: await orders[order]() }))
    .on('close', () => process.exit(1));
  report('ready', { platform: process.platform, addon: require('interrex').versions.addon });
}

void main();
