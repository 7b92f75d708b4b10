/** One tenant's MQTT connection. It never reconnects by itself, since the tenant may have another owner by then. */
import { addAbortListener } from 'node:events';
import type { Leadership } from 'interrex';
import { connect, type MqttClient } from 'mqtt';

export class Connection {
  private readonly client: MqttClient;
  /** Rejects when the connection ends. */
  private readonly ended: Promise<never>;
  private handling: Promise<unknown> = Promise.resolve();

  constructor(
    tenant: string,
    private readonly leadership: Leadership,
    onMessage: (body: string) => Promise<unknown>,
  ) {
    leadership.signal.throwIfAborted();
    const client = (this.client = connect(process.env.MQTT_URL ?? 'mqtt://localhost', {
      clientId: tenant, // the broker closes a frozen owner's connection when the next owner connects
      username: `gateway-${process.pid}`, // names the owner in the broker's log
      clean: false, // the broker keeps messages while the tenant moves
      keepalive: 10,
      reconnectPeriod: 0,
    }));
    this.ended = new Promise((_, reject) => {
      client.on('error', reject).on('close', () => reject(new Error('the connection has closed')));
      // A message is acknowledged once it is handled. The next owner gets the others again.
      client.handleMessage = ({ payload }, done) => {
        if (leadership.draining.aborted) return done(leadership.draining.reason);
        this.handling = onMessage(payload.toString()).then(
          () => done(),
          (error: Error) => reject(error),
        );
      };
    });
    this.ended.catch(() => {
      client.stream.destroy();
      // Unacknowledged publishes would wait for a reconnect. This rejects them.
      for (const id of Object.keys(client.outgoing)) client.removeOutgoingMessage(Number(id));
    });
    addAbortListener(leadership.signal, () => client.stream.destroy());
  }

  async subscribe(topic: string): Promise<void> {
    await Promise.race([this.ended, this.client.subscribeAsync(topic, { qos: 1 })]);
  }

  async publish(topic: string, body: string): Promise<void> {
    await this.client.publishAsync(topic, body, { qos: 1 });
  }

  /** Rejects if the connection ends first. */
  async untilDraining(): Promise<void> {
    const drained = new Promise((resolve) => addAbortListener(this.leadership.draining, resolve));
    await Promise.race([this.ended, drained]);
  }

  /** Resolves once the broker has closed its side, so that the next owner cannot overlap. */
  async close(): Promise<void> {
    await this.handling;
    this.client.end();
    await this.ended.catch(() => {});
  }
}
