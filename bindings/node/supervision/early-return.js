'use strict';
// The warning for supervised work that returns while it could go on. Such work is done, which is right for a task that
// runs once, and must not go unnoticed for a loop whose stream has closed.

const HELD = {
  leadership: 'this instance still leads, and is not called again until the next election',
  partition: 'the partition is still owned, and is not called again until the next assignment',
  key: 'the key is still owned, and is not called again until the key moves',
};

/** The text that follows the work's name. @param {keyof typeof HELD} held */
function earlyReturn(held) {
  return `has returned while ${HELD[held]}. Wait for leadership.draining before returning, or throw to be restarted`;
}

module.exports = { earlyReturn };
