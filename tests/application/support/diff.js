'use strict';
// Reads the diffs of the manual, whose hunks are separated by `@@`.

/** The old and the new text of each hunk. */
function hunks(diff) {
  const without = (hunk, lines) => hunk.replace(lines, '').replace(/^./gm, '');
  return diff.split('@@\n').map((hunk) => [without(hunk, /^\+.*\n/gm), without(hunk, /^-.*\n/gm)]);
}

module.exports = { hunks };
