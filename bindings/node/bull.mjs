import bull from './bull.js';

export const { feedQueue, claim, during, origin, resourceOf } = bull;
