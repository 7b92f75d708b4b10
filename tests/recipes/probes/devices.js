'use strict';
// Every tenant's device, for examples/mqtt-gateway: prints each command that it receives, and sends it back as an event.

const { connect } = require('mqtt');

const client = connect(process.argv[2], { clientId: 'devices', reconnectPeriod: 0 });
client.on('close', () => process.exit(1)); // it would miss commands
client.on('message', (topic, body) => {
  const tenant = topic.split('/')[1];
  console.log(tenant, body.toString());
  client.publish(`tenants/${tenant}/events`, body, { qos: 1 });
});
client.subscribeAsync('tenants/+/commands', { qos: 1 }).then(() => console.error('subscribed'));
