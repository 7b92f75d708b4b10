// The type names and shapes that the package raftq exports are those of interrex/compat/raftq.
import {
  Raftq,
  RaftRole,
  type RaftDataBody,
  type RaftDataResponseBody,
  type RaftLogBody,
  type RaftMessageType,
  type RaftNode,
  type RaftNodeId,
  type RaftPersistAgent,
  type RaftPersistentData,
  type RaftqOptions,
  type RaftServerCrashedBody,
  type RaftServiceStartedBody,
  type RaftUpdateDataBody,
  type RaftVoteRequestBody,
  type RaftVoteResponseBody,
} from 'interrex/compat/raftq';
import { exactly } from './exact.js';

const records = new Map<RaftNodeId, RaftPersistentData>([[1, { term: 2, votedFor: 1, data: {} }]]);
const persistAgent: RaftPersistAgent = {
  persist: async ({ id }, record) => void records.set(id, record),
  restore: async ({ id }) => records.get(id),
};
const times = { heartbeat: 50, minimumElectionTime: 200, maximumElectionTime: 400 };
const options: RaftqOptions = { ...times, persistAgent };
const raft = new Raftq(options);
const node: RaftNode = { id: 1 };

raft.subscribe('roleChanged', (role) => exactly<RaftRole>()(role, true));
raft.subscribe('ackNode', (other) => exactly<RaftNode>()(other, true));
raft.subscribe('dataReceived', (message) => exactly<RaftDataBody>()(message, true));
raft.subscribe('voteRequest', ({ candidate }) => exactly<RaftNode>()(candidate, true));
raft.subscribe('voteRequest', (message: RaftVoteRequestBody) => message.term);
raft.subscribe('voteResponseReceived', (message: RaftVoteResponseBody) => message.granted);
raft.subscribe('dataResponse', (message: RaftDataResponseBody) => message.success);
raft.subscribe('serviceCrashed', (message: RaftServerCrashedBody) => message.reason);
raft.subscribe('log', (line: RaftLogBody) => line.message);
void raft.dispatch('serviceStarted', { node } satisfies RaftServiceStartedBody);
void ({ node, time: 1 } satisfies RaftUpdateDataBody);
void (RaftRole.LEADER satisfies RaftMessageType['roleChanged']);
raft.clean('log', 'roleChanged');
raft.clear();
