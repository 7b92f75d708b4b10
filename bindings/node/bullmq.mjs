import bullmq from './bullmq.js';

export const { feedQueue, claim, during, origin, resourceOf } = bullmq;
