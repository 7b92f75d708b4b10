// The types of interrex/compat/raftq: what users of that package wrote compiles.
import type { Election } from 'interrex';
import Default, {
  Raftq,
  RaftRole,
  type RaftDataBody,
  type RaftEventType,
  type RaftMessage,
  type RaftNode,
} from 'interrex/compat/raftq';
import { exactly } from './exact.js';

const raft = new Raftq({
  heartbeat: 250,
  minimumElectionTime: 1000,
  maximumElectionTime: 3000,
  persistAgent: {
    async persist(node, data) {
      exactly<RaftNode>()(node, true);
      void data;
    },
    async restore() {
      return undefined;
    },
  },
});
exactly<typeof Raftq>()(Default, true);

const arrivesAs: Partial<Record<RaftEventType, RaftEventType>> = { syncData: 'dataReceived' };
for (const outgoing of Object.keys(arrivesAs) as RaftEventType[]) {
  raft.subscribe(outgoing, async (message) => void message.destination.id);
}
const unsubscribe = raft.subscribe('syncData', (message) =>
  exactly<RaftMessage & RaftDataBody>()(message, true),
);
unsubscribe();
raft.subscribe('log', ({ message }) => exactly<string>()(message, true));
exactly<Promise<void>>()(raft.dispatch('ackNode', { id: 'east', time: 0 }), true);
exactly<RaftRole>()(raft.getRole(), true);
exactly<string | number | null>()(raft.getLeader(), true);
exactly<RaftNode[]>()(raft.getFollowers(), true);
exactly<Election<any, any, any> | null>()(raft.election, true); // eslint-disable-line @typescript-eslint/no-explicit-any
