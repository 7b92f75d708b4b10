'use strict';
// The status page: who leads, as one member sees it. It only reads.

const { statusPageWith } = require('./monitoring/status-page.js');

/** A handler `(request, response)`: it answers with the page, and the page's EventSource with what changes. */
function statusPage(election, { details } = {}) {
  return statusPageWith(election, () => [], details);
}

module.exports = { statusPage };
