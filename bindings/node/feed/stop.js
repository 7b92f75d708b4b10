'use strict';
// The error that stops a feed on every instance until a seek, because a restart could pass over events.

const { InterrexError } = require('../common/error.js');

/** @import { FeedPosition } from './types.js' */

class FeedStop extends InterrexError {
  /**
   * @param {string} message - the cause, to which the feed adds the command that resolves it
   * @param {FeedPosition | null} [resumeAt] - what that command seeks to: null is the beginning, and the default is the stored position
   */
  constructor(message, resumeAt) {
    super(message, 'STATE');
    this.resumeAt = resumeAt;
  }
}

module.exports = { FeedStop };
