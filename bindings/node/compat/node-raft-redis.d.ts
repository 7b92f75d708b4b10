/// <reference types="node" />
import { EventEmitter } from 'node:events';
import type { Election, InterrexError } from '../index.js';

export interface Options<Text = never> {
  /** A server, by host (default `localhost`) and port (default 6379), or by URL. */
  redis: {
    host?: string;
    port?: number;
    url?: string;
    username?: string;
    password?: string;
    db?: number;
  };
  /** Candidates of the same kind on the same server elect one leader. Default: the empty string. */
  kind?: string;
  /** This instance's metadata: any JSON value, up to 3 KiB. */
  meta?: any;
  /** False: join without ever leading. Default true. */
  candidate?: boolean | Text;
}

export type State = 'candidate' | 'leader' | 'follower';

export interface Instance {
  id: string;
  state: State;
  meta: any;
}

export interface Received {
  message: any;
  /** The id of the instance that sent it. */
  from: string;
}

export interface CandidateEvents {
  elected: [];
  /** The new leader, if one is already known. */
  defeated: [leaderId: string | undefined];
  statechange: [state: State];
  message: [received: Received];
  'message:from:leader': [received: Received];
  'message:from:follower': [received: Received];
  error: [error: InterrexError];
}

/** The `Candidate` of the package `node-raft-redis`, implemented with an election of protocol `quorum`. */
export class Candidate extends EventEmitter<CandidateEvents> {
  constructor(options: Options<string>);

  /** Resolves when the first role is known: this instance is the leader, or knows which one is. */
  start(): Promise<void>;
  /** Gives up leadership and leaves. `start()` joins again, with a new `id`. */
  stop(): Promise<void>;
  /** Gives up leadership, if this instance has it. It may be elected again. */
  reelect(): Promise<void>;
  /** The same as {@link reelect}. */
  stepdown(): Promise<void>;

  /**
   * Sends to the followers, excluding this instance. Delivery is at most once; having no recipients is not an error.
   */
  messageFollowers(message: any): Promise<void>;
  messageLeader(message: any): Promise<void>;
  messageTo(to: string, message: any): Promise<void>;
  messageAll(message: any): Promise<void>;

  /** All instances of this kind, this one included. */
  getInstances(): Promise<Instance[]>;
  getLeader(): Promise<Instance | undefined>;
  setMeta(meta: any): Promise<void>;
  getMeta(): any;

  /** 32 hex digits, new at every start; empty before the first. */
  get id(): string;
  /** Never `leader` once this instance has lost leadership, even if events are still pending. */
  get state(): State;
  /** The term of the known leadership; 0 if none is known. */
  get currentTerm(): number;
  get meta(): any;
  /** The underlying election, for fencing tokens, loss reasons and metrics. */
  get election(): Election<any, any, any>;
}

export default Candidate;
