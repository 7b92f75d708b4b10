import type { ConnectionOptions } from 'node:tls';
import type { Json } from '../index.js';

/**
 * A Redis server, in place of a `redis:` URL: the connection settings of a BullMQ or Bull queue, or an ioredis client,
 * whose options are read. The constructor rejects unsupported settings.
 */
export interface RedisOptions<Text = never> {
  /** Default `localhost`. Present but undefined, null or empty is an error. */
  host?: string | undefined;
  /** Default 6379. */
  port?: number | string | undefined;
  username?: string | null | undefined;
  password?: string | null | undefined;
  /** Default 0. */
  db?: number | string | undefined;
  /** A Unix socket, in place of host and port. */
  path?: string | undefined;
  /** The sentinels that locate the primary, in place of host and port. */
  sentinels?: RedisHost[] | null | undefined;
  /** The primary's name in Sentinel. */
  name?: string | undefined;
  /** The credentials for the sentinels, if they require any. */
  sentinelUsername?: string | null | undefined;
  sentinelPassword?: string | null | undefined;
  /** Some nodes of a Redis Cluster, in place of host and port. In an ioredis client this is a function. */
  nodes?: (RedisHost | string | number)[] | ((role?: any) => unknown) | null | undefined;
  /** `redis://…` or `rediss://…`, which takes precedence over the other fields. */
  url?: string | undefined;
  /** Like the option `tls`: any object, even an empty one, enables TLS. Unsupported fields are rejected by name. */
  tls?: boolean | Text | TlsOptions<Text> | ConnectionOptions | null | undefined;
  /** Does not apply to an election's keys. If it is set, the option `namespace` must be set too. */
  keyPrefix?: string | undefined;
  /** Other ioredis settings (`maxRetriesPerRequest`, `lazyConnect`, …) are ignored. */
  [other: string]: any;
}

/** @inline */
interface RedisHost {
  host?: string | undefined;
  port?: number | string | undefined;
}

/** A certificate or key: PEM text, or the path of a PEM file, which is reread for each connection. @inline */
type Pem = string | Uint8Array | (string | Uint8Array)[];

/** TLS settings, named as in `tls.connect()`. */
export interface TlsOptions<Text = never> {
  /** The CA certificates that verify the server. Default: those that Node.js trusts. */
  ca?: Pem | undefined;
  /** The client certificate and its key, if the server requires one. */
  cert?: Pem | undefined;
  key?: Pem | undefined;
  /** The name in the server's certificate. Default: the host of the URL. */
  servername?: string | undefined;
  /** False: do not verify the server's certificate, and emit a warning. Default true. */
  rejectUnauthorized?: boolean | Text | undefined;
}

/**
 * The options of every backend. With `Text` = `string`, a number or boolean may be a string, such as `'3000'` or
 * `'false'`.
 */
export interface CommonOptions<Meta, Text = never> {
  /** Members with the same backend, namespace and name compete. 1 to 128 printable bytes of UTF-8. */
  name: string;
  /** Prefix of keys, channels and files. Default `interrex`. `$INTERREX_NAMESPACE` replaces that default. */
  namespace?: string | undefined;
  /** The election protocol; `quorum` is available on Redis, etcd and `memory:`. Default `lease`. */
  protocol?: 'lease' | 'quorum' | undefined;
  /**
   * A pair of heartbeat and timeout. `steady` is 1000 and 15,000 ms, and its lease outlives connections and restarts of
   * the store. `fast` is 300 and 1500 ms, `swift` 50 and 250 ms, and `wide` 1000 and 6000 ms. Default `default`. That is `steady` on
   * Redis, PostgreSQL and etcd. It is `fast` elsewhere, and with `takeover` or `protocol: 'quorum'`.
   */
  profile?: 'default' | 'swift' | 'wide' | 'steady' | 'fast' | undefined;
  /** How often a leader renews, in milliseconds. Default 1000. Each profile but `steady` has another. */
  heartbeat?: number | Text | undefined;
  /** How long a leadership lasts without a renewal, in milliseconds; at least three heartbeats. Default 15000. Each profile but `steady` has another. */
  timeout?: number | Text | undefined;
  /**
   * `fast` replaces a leader as soon as its connection ends; `safe` waits for its lease to expire. Either makes
   * `fast` the default profile.
   */
  takeover?: 'fast' | 'safe' | undefined;
  /**
   * How often the first standby checks the leader's presence, in milliseconds (Redis, PostgreSQL). The profile `steady`
   * does not use it. Default 25.
   */
  probe?: number | Text | undefined;
  /**
   * How members detect that the leader's process has ended. `host`: at once on the same machine; `tcp`: on other
   * machines too, but only on Redis and not under the profile `steady`; `off`: only through the backend. Default `host`.
   */
  links?: 'host' | 'tcp' | 'off' | undefined;
  /** With `links: 'tcp'`: the port to listen on; 0: any. Default 0. */
  linksPort?: number | Text | undefined;
  /** This member's display name. Default `host:pid`, in a worker thread `host:pid:w<threadId>`. */
  label?: string | undefined;
  /** This member's metadata, visible to all members: any JSON value, up to 4 KiB. Default null. */
  meta?: Meta | undefined;
  /** False: only observe and exchange messages; never lead, vote or count toward a quorum. Default true. */
  candidate?: boolean | Text | undefined;
  /** Candidates with a higher priority are elected first; an integer within ±1,000,000. Default 0. */
  priority?: number | Text | undefined;
  /** True: the leader drains and hands over to a candidate of higher priority once that is stable. Default false. */
  preempt?: boolean | Text | undefined;
  /** Which candidate of equal priority is elected first; `newest` suits rolling deploys. Default `oldest`. */
  successor?: 'oldest' | 'newest' | undefined;
  /** True: observe without appearing in the member list. Default false. */
  hidden?: boolean | Text | undefined;
  /** True: delete the election when its last member stops. Default false. */
  ephemeral?: boolean | Text | undefined;
  /** How long the event loop may stall before leadership is given up, in milliseconds; 0: no limit. Default 30000. */
  stallLimit?: number | Text | undefined;
  /** How long leader work may continue after leadership is given up, in milliseconds. Default 5000. */
  drainLimit?: number | Text | undefined;
  /** `start()` rejects if this member has not joined by then, in milliseconds; 0: no limit. Default 0. */
  startTimeout?: number | Text | undefined;
  /** The maximum error in any member's clock rate. Default 0.005. */
  drift?: number | Text | undefined;
  /** The maximum number of members. Default 1024. */
  maxMembers?: number | Text | undefined;
  /** False: record a job's failure without the error's message. Default true. */
  storeJobErrors?: boolean | Text | undefined;
  /**
   * False: create nothing in PostgreSQL. `schema()` returns the SQL for the election's table, and `sql.postgres` that for a
   * queue's fence. Default true.
   */
  createTable?: boolean | Text | undefined;
  /** Enables TLS, as `rediss://` does, and holds its settings. Default false. */
  tls?: boolean | Text | TlsOptions<Text> | undefined;
}

/** Credentials for the backend. */
export interface Credentials<Text = never> {
  /** Default: the URL's. */
  username?: string | undefined;
  password: string;
  /** How long they are valid; they are refreshed after three quarters of that. Default 0: at each connect. */
  expiresInMs?: number | Text | undefined;
}

interface Login<Text> {
  /**
   * Supplies credentials that change. It is called before each connect, and before its last result expires. Open
   * connections then continue with the new credentials. If it throws, an `error` with the code `AUTH` is emitted and it
   * is called again.
   */
  credentials?: (() => Credentials<Text> | Promise<Credentials<Text>>) | undefined;
}

/** The background work whose error is passed to `onError`. */
export interface FailedWork {
  /**
   * `job` is one attempt of a scheduled job. `leader` is a poll, a `@WhileLeader` method, or a function of `lead()` that
   * has stalled or lost its leadership. `key` is a key's task, and `keys` their listing. `handler` is a Nest event handler,
   * and `call` the handler of a call whose caller has stopped waiting.
   */
  readonly kind: 'job' | 'feed' | 'leader' | 'partition' | 'key' | 'keys' | 'handler' | 'call';
  /** The name of the job, feed or method, or the partition or key as text. */
  readonly name: string;
  /** The name of the group of partitions that the work belongs to, if any. */
  readonly group?: string;
}

interface ErrorReporting {
  /**
   * Is called once with each error of background work, as it was thrown, in addition to events and logs. It is not
   * awaited, and its own failure is only a process warning.
   */
  onError?: ((error: unknown, work: FailedWork) => unknown) | undefined;
}

interface SignalHandling<Text = never> {
  /**
   * If the application has no listener for SIGTERM or SIGINT, that signal stops the election, and then ends the process. A
   * listener for SIGTERM runs after the leader work has drained, and the member competes no more until its next `start()`.
   * With false, the signals leave this election alone. Default: true.
   *
   * Without a listener, the process ends within two seconds after `drainLimit`, or at a second signal. Outside leader work and locks,
   * calls that this stop ends neither return nor throw. A call that succeeds still returns while any work is unfinished,
   * since that work may need it.
   */
  handleSignals?: boolean | Text | undefined;
}

/** Carries packets between the members of a `host:` election. */
export interface Transport {
  /**
   * Must cause `election.receive(self, bytes)` to be called at `to`. Lost, duplicated and late packets are harmless.
   */
  send(to: string, bytes: Uint8Array): unknown;
  /**
   * Replaces this voter's saved state, and returns or resolves once that is durable. Calls do not overlap. To save to a
   * file, add `&dir=` to the URL instead.
   */
  persist?(state: Uint8Array): unknown;
  /** Returns what `persist` last saved, or nothing. The first `start()` waits for it. */
  restore?(): Uint8Array | null | undefined | Promise<Uint8Array | null | undefined>;
}

interface Carried {
  /** Only for a `url` such as `host:a,b,c?self=a`. */
  transport?: Transport | undefined;
  /** The voters of a `host:` URL that lists none. This process is the URL's `self`, or else its `label`. */
  voters?: readonly string[] | undefined;
}

/**
 * Give `url` or `redis`. With neither, `$INTERREX_URL` must be set. A key that is
 * present but undefined or empty is an error. For a variable that may be missing, `url: process.env.REDIS_URL ?? ''`
 * also compiles under `exactOptionalPropertyTypes`.
 */
export type ElectionOptions<Meta = Json, Text = never> = CommonOptions<Meta, Text> &
  Login<Text> &
  ErrorReporting &
  SignalHandling<Text> &
  Carried &
  ({ url?: string | URL; redis?: never } | { url?: never; redis: RedisOptions<Text> });

/** The location of the table in {@link schema}: the URL's `?schema=` and the option `namespace`. */
export interface SchemaOptions {
  /** Default: the first schema of the search path. The SQL warns if that is `public`, where migration tools drop tables. */
  schema?: string | undefined;
  /** Default `interrex`, which names the table `interrex_ledger`. */
  namespace?: string | undefined;
}
