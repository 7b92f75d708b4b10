import type { Election } from '../index.js';

export enum RaftRole {
  CANDIDATE = 1,
  FOLLOWER = 2,
  LEADER = 3,
}

export type RaftNodeId = string | number;

export interface RaftNode {
  id: RaftNodeId;
  /** When it was seen. In `ackNode`, 0 or none means that it has left. */
  time?: number;
}

export interface PersistAgent {
  /** Saves what `restore` must return after a restart. The data is serializable as JSON. */
  persist(node: RaftNode, data: any): Promise<void> | void;
  restore(node: RaftNode): Promise<any> | any;
}

export type RaftPersistentData = {
  term: number;
  /** Null in what this module writes. */
  votedFor: RaftNodeId | null;
  data: any;
  /** Orders the data of one term. Missing in what the package `raftq` wrote. */
  index?: number;
};

export interface RaftPersistAgent {
  persist(node: RaftNode, data: RaftPersistentData): Promise<void>;
  restore(node: RaftNode): Promise<RaftPersistentData | null | undefined>;
}

export interface RaftqOptions extends RaftOptions {
  persistAgent: RaftPersistAgent;
}

/** In milliseconds. */
export interface RaftOptions<Text = never> {
  heartbeat: number | Text;
  minimumElectionTime: number | Text;
  maximumElectionTime: number | Text;
  persistAgent: PersistAgent;
}

/** A message between members. Dispatch it at its destination, as it is or after a JSON round trip. */
export interface RaftMessage {
  destination: RaftNode;
  /** Its sender. */
  node: RaftNode;
  /** How long the message remains useful. */
  timeout: number;
  packet: string;
}

/** The fields that all four messages have. A transport has to carry `packet` too. */
type Addressed = { destination: RaftNode; timeout: number; term: number };

export type RaftVoteRequestBody = Addressed & { candidate: RaftNode };
/** Never sent by this module: a vote travels in the `packet` of another message. */
export type RaftVoteResponseBody = Addressed & { voter: RaftNode; granted: boolean };
/** `data` is `getData()` of the node that calls the listener. It is not enumerable in `syncData`. */
export type RaftDataBody = Addressed & { node: RaftNode; data: any };
export type RaftDataResponseBody = Addressed & { node: RaftNode; success: boolean };
export type RaftServiceStartedBody = { node: RaftNode };
export type RaftServerCrashedBody = { reason: any };
export type RaftUpdateDataBody = { node: RaftNode; time: number };
export type RaftLogBody = { message: string };

/** The events that a node emits. */
export interface RaftEvents {
  voteRequest: RaftMessage & RaftVoteRequestBody;
  voteResponse: RaftMessage & RaftVoteResponseBody;
  syncData: RaftMessage & RaftDataBody;
  dataResponse: RaftMessage & RaftDataResponseBody;
  log: { message: string };
  roleChanged: RaftRole;
}

/** The events that can be dispatched. */
export interface RaftDispatches {
  serviceStarted: { node: RaftNode };
  serviceCrashed: { reason: string };
  /** Before that node starts, or with the time 0 once it has left. */
  ackNode: RaftNode;
  /** Up to 64 KiB of JSON, by the leader. */
  replicateData: any;
  voteRequestReceived: RaftMessage;
  voteResponseReceived: RaftMessage;
  dataReceived: RaftMessage;
  dataResponseReceived: RaftMessage;
}

/** Every event, with the fields that the package `raftq` declares for it. */
export type RaftMessageType = {
  serviceStarted: RaftServiceStartedBody;
  serviceCrashed: RaftServerCrashedBody;
  ackNode: RaftNode;
  replicateData: any;
  log: RaftLogBody;
  roleChanged: RaftRole;
} & Record<'voteRequest' | 'voteRequestReceived', RaftVoteRequestBody> &
  Record<'voteResponse' | 'voteResponseReceived', RaftVoteResponseBody> &
  Record<'syncData' | 'dataReceived', RaftDataBody> &
  Record<'dataResponse' | 'dataResponseReceived', RaftDataResponseBody>;

export type RaftEventType = keyof RaftEvents | keyof RaftDispatches;

/** The `Raftq` of the package `raftq`, implemented with an election over the application's own transport. */
export class Raftq {
  constructor(options: RaftOptions<string>);

  /** Resolves when the node and the event's listeners have handled it. */
  dispatch(type: RaftEventType, message: any): Promise<void>;
  /** Returns a function that removes the listener. */
  subscribe<T extends keyof RaftEvents>(
    type: T,
    listener: (message: RaftEvents[T]) => unknown,
  ): () => void;
  subscribe<T extends keyof RaftDispatches>(
    type: T,
    listener: (message: RaftMessageType[T]) => unknown,
  ): () => void;
  subscribe(type: RaftEventType, listener: (message: any) => unknown): () => void;
  /** Removes the application's listeners of these events, or of all events if none is named. */
  clean(...types: RaftEventType[]): void;
  /** Removes all of the application's listeners. */
  clear(): void;

  /** The id of the known leader. */
  getLeader(): RaftNodeId | null;
  /** Never `LEADER` once this node has lost leadership. */
  getRole(): RaftRole;
  getNode(): RaftNode;
  /** The other nodes. */
  getFollowers(): RaftNode[];
  /** The newest data that was replicated or restored; `{}` after `serviceStarted` if there is none. */
  getData(): any;
  /** Gives up leadership, persists and leaves permanently. */
  destroy(): Promise<void>;

  /** The underlying election, once the service has started. */
  get election(): Election<any, any, any> | null;
}

export default Raftq;
