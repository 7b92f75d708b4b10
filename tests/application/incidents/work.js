'use strict';

const assert = require('node:assert/strict');

module.exports = {
  async 'work-failing: the supplier refuses the leader'({ begin, supplier }) {
    const incident = await begin('rates');
    const { replica: leader } = await supplier.next('rates');
    supplier.faults.set('rates', ({ replica }) => (replica === leader ? 403 : 200));
    incident.causedAt(Date.now());

    const problem = await incident.named('work-failing', 'Work.rates', 1);
    assert.ok(problem.message.includes(leader), problem.message);
    await incident.remedy(problem);
    await supplier.next('rates');
    await incident.cleared(45);
    supplier.faults.delete('rates');
  },

  async 'partition-idle: one partition fails on every replica'({ begin, supplier }) {
    const isSecond = ({ key }) => key === '1';
    await supplier.next('warehouses', isSecond);
    const incident = await begin('warehouses');
    supplier.faults.set('warehouses', (call) => (isSecond(call) ? 500 : 200));

    const problem = await incident.named('partition-idle', 'warehouses', 30);
    assert.match(await incident.remedy(problem, [0, 1]), /without work/); // 1 while it is passed on
    supplier.faults.delete('warehouses');
    await incident.cleared();
    await supplier.next('warehouses', isSecond);
  },
};
