'use strict';
// The real client of KurrentDB, and an imitation of the server's gRPC reads for one stream of links and for `$all`.

const { randomUUID } = require('node:crypto');
const path = require('node:path');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const { KurrentDBClient, eventTypeFilter, streamNameFilter } = require('@kurrent/kurrentdb-client');

const generated = (name) =>
  require(
    path.join(
      require.resolve('@kurrent/kurrentdb-client'),
      '../../generated/kurrentdb/protocols/v1',
      name,
    ),
  );
const { ReadResp } = generated('streams_pb');
const { StreamIdentifier, UUID } = generated('shared_pb');

const STREAM = '$ce-order';
const CREATED = new Date(1_700_000_000_000);
const bytes = (value) => Buffer.from(JSON.stringify(value));
const identifier = (name) => new StreamIdentifier().setStreamName(Buffer.from(name));
const response = (event, link) =>
  new ReadResp().setEvent(
    new ReadResp.ReadEvent().setEvent(event).setLink(link).setCommitPosition('0'),
  );

function record(stream, revision, type, data, metadata = {}, created = CREATED) {
  const event = new ReadResp.ReadEvent.RecordedEvent()
    .setId(new UUID().setString(randomUUID()))
    .setStreamIdentifier(identifier(stream))
    .setStreamRevision(`${revision}`)
    .setData(bytes(data))
    .setCustomMetadata(bytes(metadata));
  event
    .getMetadataMap()
    .set('type', type)
    .set('created', `${created.getTime()}0000`)
    .set('content-type', type === '$>' ? 'application/octet-stream' : 'application/json');
  return event;
}

/** `$all`, after the server's AllReader and AllSubscriptionFiltered. Each record takes 100 bytes. */
class Log {
  events = [];
  subscriptions = new Map();
  /** The commit position from which each subscription began. */
  starts = [];
  window = 32;
  end = 100;
  resizedFrom = Infinity;

  append(values, type = 'Placed', created = CREATED, target = undefined, home = undefined) {
    for (const data of values) {
      const [at, stream] = [this.end, home ?? `${type.toLowerCase()}-${data}`];
      const event = record(stream, 0, type, data, {}, created);
      event.setCommitPosition(`${at}`).setPreparePosition(`${at}`);
      this.events.push({ at, stream, type, event, target });
      this.end += 100;
      for (const send of this.subscriptions.values()) send(this.events.at(-1));
    }
  }

  /** As a projection does for the latest event. */
  link() {
    this.append([''], '$>', CREATED, this.events.at(-1).event);
  }

  /** No subscription survives that. */
  restore(count) {
    this.subscriptions.clear();
    this.end = this.events[count].at;
    this.events.length = count;
  }

  /** Later records begin at other offsets than those of the lost ones. */
  resize() {
    this.resizedFrom = this.end;
    this.end += 37;
  }

  read(call, options) {
    const all = options.getAll();
    const position = all.getPosition();
    const commit = all.hasEnd() ? Infinity : Number(position?.getCommitPosition() ?? 0);
    const prepare = all.hasEnd() ? Infinity : Number(position?.getPreparePosition() ?? 0);
    if (commit % 100 !== this.end % 100 && commit > this.resizedFrom && commit < this.end) {
      const details = 'Unexpected ReadAllResult: InvalidPosition';
      return call.emit('error', { code: grpc.status.UNKNOWN, details });
    }
    const reply = ({ event, target }) =>
      target && options.getResolveLinks() ? response(target, event) : response(event);
    const isAfter = ({ at }) => at > commit || (at === commit && at > prepare);
    if (options.hasSubscription()) {
      this.starts.push(commit);
      return this.#subscribe(call, options.getFilter(), isAfter, reply);
    }
    // Forwards, the position is included. Backwards, it must be at or after the record's end.
    const found = options.getReadDirection()
      ? this.events.filter(({ at }) => !isAfter({ at: at + 100 })).reverse()
      : this.events.filter(({ at }) => at >= commit);
    const visible = found.filter(({ type }) => type !== '$epoch-information');
    for (const entry of visible.slice(0, Number(options.getCount()))) call.write(reply(entry));
    call.end();
  }

  #subscribe(call, filter, isAfter, reply) {
    const rule = filter?.getEventType() ?? filter?.getStreamIdentifier();
    const matches = (text) =>
      rule.getRegex()
        ? new RegExp(rule.getRegex()).test(text)
        : rule.getPrefixList().some((prefix) => text.startsWith(prefix));
    let [count, isLive] = [0, false];
    const send = (entry) => {
      if (!isAfter(entry)) return; // also if the position is beyond the log's end
      if (!filter || matches(filter.hasEventType() ? entry.type : entry.stream))
        call.write(reply(entry));
      if (!filter || ++count % this.window) return;
      // While it catches up, a checkpoint is a page's start, which is no event's position.
      const checkpoint = new ReadResp.Checkpoint()
        .setCommitPosition(`${entry.at}`)
        .setPreparePosition(`${isLive ? entry.at : 0}`);
      call.write(new ReadResp().setCheckpoint(checkpoint));
    };
    this.events.forEach(send);
    isLive = true;
    call.write(new ReadResp().setCaughtUp(new ReadResp.CaughtUp()));
    this.subscriptions.set(
      call.once('close', () => this.subscriptions.delete(call)),
      send,
    );
  }
}

class Imitation {
  all = new Log();
  events = [];
  subscriptions = new Set();
  truncateBefore = 0;
  epoch = -1;
  hasLinks = true;
  isTombstoned = false;
  isSilent = false;

  /** A null type makes a link to a deleted event. */
  append(values, type = 'Placed', created = CREATED) {
    for (const data of values) {
      const revision = this.events.length;
      const link = record(STREAM, revision, '$>', '', { $v: `1:${this.epoch}:1:4` });
      const event = this.hasLinks
        ? response(type ? record(`order-${data}`, 0, type, data, {}, created) : undefined, link)
        : response(record(STREAM, revision, type, data, {}, created));
      this.events.push(event);
      for (const call of this.subscriptions) call.write(event);
    }
  }

  read(call) {
    if (this.isSilent) return;
    if (this.isTombstoned) {
      const metadata = new grpc.Metadata();
      metadata.set('exception', 'stream-deleted');
      metadata.set('stream-name', STREAM);
      call.emit('error', { code: grpc.status.FAILED_PRECONDITION, details: 'deleted', metadata });
      return;
    }
    const options = call.request.getOptions();
    if (options.hasAll()) return this.all.read(call, options);
    const stream = options.getStream();
    const from = (revision) => this.events.slice(Math.max(revision, this.truncateBefore));
    if (options.hasSubscription()) {
      this.subscriptions.add(call.once('close', () => this.subscriptions.delete(call)));
      for (const event of from(stream.hasRevision() ? Number(stream.getRevision()) + 1 : 0))
        call.write(event);
      return;
    }
    const name = Buffer.from(stream.getStreamIdentifier().getStreamName()).toString();
    let replies = [
      new ReadResp().setStreamNotFound(
        new ReadResp.StreamNotFound().setStreamIdentifier(identifier(name)),
      ),
    ];
    if (name === `$$${STREAM}` && this.truncateBefore)
      replies = [response(record(name, 0, '$metadata', { $tb: this.truncateBefore }))];
    if (name === STREAM && this.events.length > 0 && this.truncateBefore < 2 ** 63)
      replies = stream.hasEnd() ? from(0).reverse() : from(Number(stream.getRevision()));
    for (const reply of replies.slice(0, Number(options.getCount()))) call.write(reply);
    call.end();
  }
}

async function startKurrent(t) {
  const [store, server] = [new Imitation(), new grpc.Server()];
  server.addService(generated('streams_grpc_pb').StreamsService, {
    read: (call) => store.read(call),
  });
  const port = await promisify(server.bindAsync).call(
    server,
    '127.0.0.1:0',
    grpc.ServerCredentials.createInsecure(),
  );
  t.after(() => server.forceShutdown());
  return {
    store,
    client: KurrentDBClient.connectionString(`kurrentdb://127.0.0.1:${port}?tls=false`),
  };
}

module.exports = { CREATED, STREAM, eventTypeFilter, startKurrent, streamNameFilter };
